using Microsoft.Extensions.AI;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A scripted model. It calls each of its tools in a separate turn, and then answers with their results.</summary>
internal sealed class PlanningModel(CallLog log, WaitCase waitCase) : IChatClient
{
    public const string Name = "planning-1";

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var results = messages.SelectMany(message => message.Contents).OfType<FunctionResultContent>().ToList();
        var id = log.Add(waitCase, options?.Tools is null ? "plan" : $"turn-{results.Count + 1}");
        AIContent content = options?.Tools switch
        {
            null => new TextContent(id),
            var tools when results.Count < tools.Count => new FunctionCallContent(
                id,
                tools[results.Count].Name,
                new Dictionary<string, object?> { ["order"] = $"{waitCase}" }
            ),
            _ => new TextContent(string.Join(' ', results.Select(result => $"{result.CallId}={result.Result}"))),
        };
        return Task.FromResult(
            new ChatResponse(new ChatMessage(ChatRole.Assistant, [content]))
            {
                ModelId = Name,
                Usage = new UsageDetails { InputTokenCount = 100, OutputTokenCount = 10 },
            }
        );
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException("The model does not stream.");

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
