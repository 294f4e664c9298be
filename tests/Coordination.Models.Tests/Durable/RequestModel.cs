using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Durable;

/// <summary>A request as a provider would see it.</summary>
internal sealed record ModelRequest(IReadOnlyList<ChatMessage> Messages, ChatOptions? Options, bool IsStreamed)
{
    public string Text { get; } =
        string.Join(
            '\n',
            [
                $"{(IsStreamed ? "stream" : "whole")} {Options?.Instructions} {Options?.Temperature} {Options?.AllowMultipleToolCalls}",
                .. (Options?.Tools ?? [])
                    .OfType<AIFunctionDeclaration>()
                    .Select(tool => $"{tool.Name} {tool.Description} {tool.JsonSchema}"),
                .. Messages.SelectMany(LinesOf),
            ]
        );

    public string[] Results =>
        [.. Messages.SelectMany(message => message.Contents).OfType<FunctionResultContent>().Select(one => $"{one.Result}")];

    /// <summary>
    /// A provider gets each result as a message without an author. A sequential workflow passes results on without their calls, which providers refuse. The
    /// engine then adds a stand-in for each call, and that is left out here.
    /// </summary>
    private static IEnumerable<string> LinesOf(ChatMessage message) =>
        message.Role == ChatRole.Tool ? message.Contents.Select(TextOf)
        : message.Contents is [FunctionCallContent { Name: "earlier_call" }] ? []
        : [$"{message.Role} {AuthorOf(message)}: {string.Join(" + ", message.Contents.Select(TextOf))}"];

    /// <summary>A sub-agent's call gets an author only if its run has ended for an approval. The adapter asks without ending it.</summary>
    private static string? AuthorOf(ChatMessage message) => message.AuthorName is ['s', 'u', 'b', ..] ? null : message.AuthorName;

    private static string TextOf(AIContent content) =>
        content switch
        {
            FunctionCallContent call => $"{call.CallId} {call.Name} {JsonSerializer.Serialize(call.Arguments)}",
            FunctionResultContent result => $"{result.CallId} {JsonSerializer.Serialize(result.Result)}",
            _ => $"{content}",
        };
}

/// <summary>A model whose answer is a function of the request.</summary>
internal sealed class RequestModel(Func<ModelRequest, IList<AIContent>> answer) : IChatClient
{
    public ConcurrentQueue<ModelRequest> Requests { get; } = new();

    public static FunctionCallContent Call(string id, string tool, object? arguments = null) =>
        new(id, tool, JsonSerializer.SerializeToElement(arguments ?? new { }).Deserialize<Dictionary<string, object?>>());

    /// <summary>Takes each word of the last user's message as a call, such as <c>seat:23A</c>, and then answers with their results.</summary>
    public static RequestModel Obeying() =>
        new(request =>
        {
            var turn = request.Messages.Reverse().TakeWhile(message => message.Role != ChatRole.User).Count();
            var results = new ModelRequest([.. request.Messages.TakeLast(turn)], null, false).Results;
            var words = request.Messages[^(turn + 1)].Text.Split(' ').Select(word => word.Split(':', 2)).ToList();
            words.RemoveAll(word => request.Options?.Tools?.Any(tool => tool.Name == word[0]) is not true);
            var id = $"{request.Options?.Instructions?[0]}{request.Messages.Count}";
            return words.Skip(results.Length).FirstOrDefault() switch
            {
                [var tool, var query] => [Call(id, tool, new { query })],
                [var tool] => [Call(id, tool)],
                _ => [new TextContent($"[{string.Join('|', results)}]")],
            };
        });

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Task.FromResult(Answer(new([.. messages], options, IsStreamed: false)));

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        foreach (var update in Answer(new([.. messages], options, IsStreamed: true)).ToChatResponseUpdates())
            yield return update;
    }

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() => throw new InvalidOperationException("The application's client was disposed.");

    private ChatResponse Answer(ModelRequest request)
    {
        Requests.Enqueue(request);
        var (contents, id) = (answer(request), Workers.Digest.Of(request.Text));
        return new(new ChatMessage(ChatRole.Assistant, contents) { MessageId = id })
        {
            ResponseId = id,
            FinishReason = contents.OfType<FunctionCallContent>().Any() ? ChatFinishReason.ToolCalls : ChatFinishReason.Stop,
        };
    }
}
