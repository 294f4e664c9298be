using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests.Messages;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

[Trait("tier", "ci")]
public sealed class Strict_replay_in_a_file(EmbeddedStrictHost host) : StrictReplayContract(host.Fleet), IClassFixture<EmbeddedStrictHost>;

[Trait("needs", "servers")]
public sealed class Strict_replay_on_servers(ServedStrictHost host) : StrictReplayContract(host.Fleet), IClassFixture<ServedStrictHost>;

public sealed class EmbeddedStrictHost() : StrictHost(onServers: false);

public sealed class ServedStrictHost() : StrictHost(onServers: true);

public abstract class StrictHost(bool onServers) : IAsyncLifetime
{
    internal Listeners Fleet { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Fleet = await Listeners.CreateAsync(onServers, strictReplay: true);

    public async ValueTask DisposeAsync()
    {
        await Fleet.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>Features in combination, on a real host whose steps are suspended at every wait.</summary>
public abstract partial class StrictReplayContract
{
    private static readonly TimeSpan Long = Listeners.Long;

    /// <summary>Long enough to suspend the step.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(1.2);

    private readonly ConcurrentQueue<string> acts = new();
    private readonly HashSet<string> answered = [];
    private readonly Listeners fleet;

    private protected StrictReplayContract(Listeners fleet) => this.fleet = fleet;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static async Task<string> NextAsync(AgentContext context, string name = "chat") =>
        (await context.ReceiveAsync<string>(name, Long))!.Payload;

    private Task<string> ActAsync(AgentContext context, string what) =>
        context.Effect(new EffectTool("act", EffectClass.Keyed) { Scope = ["what"] }, new { what }, (_, _) => Task.FromResult(Log(what)));

    private string Log(string what)
    {
        acts.Enqueue(what);
        return what;
    }

    private Task ActsAsync(int count) => Eventually.Until(() => acts.Count >= count, Listeners.Patience, $"{count} acts", Token);

    /// <summary>Sends each message once the step is suspended, so that every message causes a replay.</summary>
    private async Task ChatAsync(Guid run, params string[] messages)
    {
        foreach (var message in messages)
        {
            await fleet.UntilAsync(
                $"step_claim WHERE run_id = @run AND state = 'open' AND owner IS NULL AND expires_at > {fleet.Units.Dialect.NowPlus("60000")}",
                run
            );
            await fleet.SendAsync(run, message);
        }
    }

    private async Task<OpenQuestion> QuestionAsync(Guid run)
    {
        OpenQuestion? open = null;
        await Eventually.Until(
            async () =>
                (open = (await fleet.Runs.GetQuestionsAsync(run, Token)).FirstOrDefault(one => !answered.Contains(one.QuestionId)))
                    is not null,
            Listeners.Patience,
            "a new question",
            Token
        );
        return open!;
    }

    /// <summary>Answers the next question, and returns its text.</summary>
    private async Task<string> AnswerAsync(Guid run, object answer)
    {
        var question = await QuestionAsync(run);
        answered.Add(question.QuestionId);
        await fleet.Runs.AnswerAsync(run, question.StepId, question.QuestionId, answer, "ann", Token);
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
                        "call",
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
