using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.LongLoops;

/// <summary>The manual's long loop, with its model and its tools. The model reads the same seven files, runs the tests, and patches after an approval.</summary>
/// <param name="rounds">How many tools the model calls.</param>
/// <param name="patchEvery">Each round whose number is a multiple of this one is a patch.</param>
internal sealed class CodingAgent(int rounds, int patchEvery) : IChatClient
{
    /// <summary>The loop summarizes after so many rounds.</summary>
    public const int Cycle = 65;

    private const string SummaryRequest = "Summarize your work.";

    /// <summary>The rounds that the model has answered, and their negatives for summaries.</summary>
    public ConcurrentQueue<int> Answered { get; } = new();
    public ConcurrentQueue<int> Patches { get; } = new();
    public ConcurrentQueue<string> TestRuns { get; } = new();

    /// <summary>A round in which the model asks for the second cycle's first patch again.</summary>
    public int RepeatsPatchAt { get; init; }

    /// <summary>What the model was told about that patch.</summary>
    public string? ResultOfRepeat { get; private set; }

    public static async Task<string> WorkAsync(string task, IList<AITool> tools, IChatClient model, AgentContext context)
    {
        var loop = context.ToolLoop(model);
        loop.FunctionInvoker = (call, token) =>
        {
            // Return after the calls of each answer.
            call.Terminate = call.FunctionCallIndex == call.FunctionCount - 1;
            return call.Function.InvokeAsync(call.Arguments, token);
        };
        var messages = context.Kept<List<ChatMessage>>("messages", [new(ChatRole.User, task)]);
        while (true)
        {
            var answer = await loop.GetResponseAsync(messages, new ChatOptions { Tools = tools });
            messages.AddMessages(answer);
            if (messages[^1].Role != ChatRole.Tool)
                return answer.Text;
            if (messages.Count > 130)
            {
                var summary = await context.Ask(model, [.. messages, new(ChatRole.User, "Summarize your work.")]);
                messages = [new(ChatRole.User, $"{task}\n\nYour work so far: {summary.Text}")];
                await context.KeepAsync("messages", messages);
            }
        }
    }

    public Task<string> RunAsync(AgentContext context) => WorkAsync("Fix it.", ToolsOf(context), this, context);

    public List<AITool> ToolsOf(AgentContext context) =>
        [
            context.ReadTool((int file) => $"The text of file {file}.", "read"),
            context.Tool(
                AIFunctionFactory.Create(() => TestRuns.Enqueue(EffectScope.Current!.Key), "test"),
                new EffectTool("test", EffectClass.Idempotent) { EveryCall = true }
            ),
            context.Tool(
                AIFunctionFactory.Create((int number) => Patches.Enqueue(number), "patch"),
                new EffectTool("patch", EffectClass.Keyed) { Scope = ["number"] },
                new ToolApproval(() => true)
            ),
        ];

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        List<ChatMessage> prompt = [.. messages];
        var done = (int.TryParse(prompt[0].Text.Split(' ')[^1], out var summarized) ? summarized : 0) + ((prompt.Count - 1) / 2);
        var round = prompt[^1].Text == SummaryRequest ? -done : done + 1;
        Answered.Enqueue(round);
        ResultOfRepeat = round > 1 && done == RepeatsPatchAt ? $"{((FunctionResultContent)prompt[^1].Contents[0]).Result}" : ResultOfRepeat;
        AIContent content =
            round < 0 ? new TextContent($"{done}")
            : round > rounds ? new TextContent("Done.")
            : round == RepeatsPatchAt ? Call("patch", "number", (Cycle / patchEvery + 1) * patchEvery)
            : round % patchEvery == 0 ? Call("patch", "number", round)
            : round % 5 == 1 ? new FunctionCallContent($"call-{round}", "test", new Dictionary<string, object?>())
            : Call("read", "file", round % 7);
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [content])) { FinishReason = ChatFinishReason.Stop });

        FunctionCallContent Call(string tool, string name, int value) =>
            new($"call-{round}", tool, new Dictionary<string, object?> { [name] = value });
    }

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        foreach (var update in (await GetResponseAsync(messages, options, cancellationToken)).ToChatResponseUpdates())
        {
            yield return update;
        }
    }

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
