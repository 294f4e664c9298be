using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// The client on which an application builds its agents. It lies below their middleware and their function invocation, which therefore keep their settings.
/// It shows each request and each answer to the <see cref="DurableTools"/>.
/// </summary>
internal sealed class DurableChatClient(IChatClient journaled, DurableTools tools) : DelegatingChatClient(journaled)
{
    public override async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var offered = tools.Offer(options);
        var response = await base.GetResponseAsync(messages, offered, cancellationToken);
        tools.Expect([.. response.Messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>()], offered);
        return response;
    }

    public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var offered = tools.Offer(options);
        List<FunctionCallContent> calls = [];
        await foreach (var update in base.GetStreamingResponseAsync(messages, offered, cancellationToken))
        {
            calls.AddRange(update.Contents.OfType<FunctionCallContent>());
            yield return update;
        }

        tools.Expect(calls, offered);
    }

    /// <summary>Other attempts use the provider's client too.</summary>
    protected override void Dispose(bool disposing) => base.Dispose(disposing: false);
}
