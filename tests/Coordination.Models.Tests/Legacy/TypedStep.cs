using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Legacy;

/// <summary>
/// The step whose journal release 2a51feb6 recorded in <c>2a51feb6.json</c>, on a <see cref="TestAgentContext"/>. It is its own model, which reads
/// a balance, answers null, and then answers with the balance. Editing a prompt or the tool invalidates the file.
/// </summary>
internal sealed class TypedStep : IChatClient
{
    public int Calls { get; private set; }

    public Task<int?> RunAsync(AgentContext context) =>
        context.Ask<int?>(
            context.ToolLoop(this),
            [new(ChatRole.User, "What is the balance?")],
            options: new() { Tools = [context.ReadTool(() => 7, "balance")] }
        );

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Calls++;
        AIContent answer = messages.Count() switch
        {
            1 => new FunctionCallContent("call", "balance"),
            3 => new TextContent("""{"data":null}"""),
            _ => new TextContent("""{"data":7}"""),
        };
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [answer])));
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
