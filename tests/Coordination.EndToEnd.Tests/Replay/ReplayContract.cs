using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests.Messages;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

public abstract class ReplayHost(bool onServers, bool strictReplay) : IAsyncLifetime
{
    internal Listeners Fleet { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Fleet = await Listeners.CreateAsync(onServers, strictReplay: strictReplay);

    public async ValueTask DisposeAsync()
    {
        await Fleet.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>Features in combination, on a real host whose steps are suspended at every wait.</summary>
public abstract partial class ReplayContract
{
    private static readonly TimeSpan Long = Listeners.Long;

    /// <summary>Long enough to suspend the step.</summary>
    private protected static readonly TimeSpan Short = TimeSpan.FromSeconds(1.2);

    private readonly HashSet<string> answered = [];

    private protected ReplayContract(Listeners fleet) => Fleet = fleet;

    private protected Listeners Fleet { get; set; }
    private protected ConcurrentQueue<string> Acts { get; } = new();

    private protected static CancellationToken Token => TestContext.Current.CancellationToken;

    private protected static async Task<string> NextAsync(AgentContext context, string name = "chat") =>
        (await context.ReceiveAsync<string>(name, Long))!.Payload;

    private protected Task<string> ActAsync(AgentContext context, string what, string tool = "act") =>
        context.Effect(new EffectTool(tool, EffectClass.Keyed) { Scope = ["what"] }, new { what }, (_, _) => Task.FromResult(Log(what)));

    private protected string Log(string what)
    {
        Acts.Enqueue(what);
        return what;
    }

    private Task ActsAsync(int count) => Eventually.Until(() => Acts.Count >= count, Listeners.MaxWait, $"{count} acts", Token);

    /// <summary>Sends each message once the step is suspended, so that every message causes a replay.</summary>
    private protected async Task ChatAsync(Guid run, params string[] messages)
    {
        foreach (var message in messages)
        {
            await Fleet.UntilAsync(
                $"step_claim WHERE run_id = @run AND state = 'open' AND owner IS NULL AND expires_at > {Fleet.Units.Dialect.NowPlus("60000")}",
                run
            );
            await Fleet.SendAsync(run, message);
        }
    }

    private protected async Task<OpenQuestion> QuestionAsync(Guid run)
    {
        OpenQuestion? open = null;
        await Eventually.Until(
            async () =>
                (open = (await Fleet.Runs.GetQuestionsAsync(run, Token)).FirstOrDefault(one => !answered.Contains(one.QuestionId)))
                    is not null,
            Listeners.MaxWait,
            "a new question",
            Token
        );
        return open!;
    }

    /// <summary>Answers the next question, and returns its text.</summary>
    private protected async Task<string> AnswerAsync(Guid run, object answer)
    {
        var question = await QuestionAsync(run);
        answered.Add(question.QuestionId);
        await Fleet.Runs.AnswerAsync(run, question.StepId, question.QuestionId, answer, "ann", Token);
        return question.Question;
    }

    private sealed class Model(Func<ChatMessage, AIContent> answer) : IChatClient
    {
        /// <summary>Calls the tool that the prompt's first word names with the second, and answers with the result.</summary>
        public static Model Obedient { get; } =
            new(last =>
                last.Contents is [FunctionResultContent result]
                    ? new TextContent($"{result.Result}")
                    : new FunctionCallContent(
                        $"call_{Guid.NewGuid():N}",
                        last.Text.Split(' ')[0],
                        new Dictionary<string, object?> { ["value"] = last.Text.Split(' ')[^1] }
                    )
            );

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [answer(messages.Last())])));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
