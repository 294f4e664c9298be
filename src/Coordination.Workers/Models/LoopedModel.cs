using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>The model of a <see cref="ToolLoop"/>. It tells the journaled client, through any middleware, that this loop will make the answer's calls.</summary>
internal sealed class LoopedModel(IChatClient inner) : DelegatingChatClient(inner)
{
    private static readonly AsyncLocal<bool> Calling = new();

    /// <summary>Whether the current request comes from a tool loop. It is false in the loop's tools, which may talk to models of their own.</summary>
    public static bool IsCalling => Calling.Value;

    public override Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        // An async method would hide what the replay policy notes in the loop's flow.
        Calling.Value = true;
        try
        {
            return base.GetResponseAsync(messages, options, cancellationToken);
        }
        finally
        {
            Calling.Value = false;
        }
    }

    public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        Calling.Value = true;
        await foreach (var update in base.GetStreamingResponseAsync(messages, options, cancellationToken))
        {
            yield return update;
            // An iterator resumes in its caller's execution context.
            Calling.Value = true;
        }
    }
}
