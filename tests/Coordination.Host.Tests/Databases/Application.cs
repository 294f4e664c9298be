using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Databases;

/// <summary>
/// A running application. Its agent <c>asker</c> asks a person, the effect of <c>mailer</c> ends in doubt, and that of <c>payer</c> succeeds.
/// The voters of the policy <c>refund</c> disagree.
/// </summary>
public abstract class Application : IAsyncLifetime
{
    protected static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly string[] Voters = ["refund-a", "refund-b", "fraud-desk"];
    private IHost? host;

    /// <summary>The value of <c>--database</c>.</summary>
    public string Database { get; protected set; } = "";

    public IServiceProvider Services => host!.Services;

    public RunClient Runs => Services.GetRequiredService<RunClient>();

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public abstract ValueTask InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        if (host is not null)
        {
            await host.StopAsync();
            host.Dispose();
        }
        await CleanUpAsync();
        GC.SuppressFinalize(this);
    }

    public Task<Guid> SubmitAsync(string agent) => Runs.SubmitAsync(Plan.Named("errand").Step("one", agent, new Answer(false)));

    /// <summary>Submits a run and waits for its question.</summary>
    public async Task<Guid> WaitingAsync(string agent)
    {
        var run = await SubmitAsync(agent);
        await Eventually.Until(async () => (await Runs.GetQuestionsAsync(run, Cancel)).Count == 1, MaxWait, "the question", Cancel);
        return run;
    }

    /// <summary>Submits a run and waits until its ballot needs a person.</summary>
    public async Task<(Guid Run, Guid Ballot)> DisputedAsync()
    {
        var decision = new DecisionPlan
        {
            Policy = "refund",
            Question = "Refund at once?",
            Allow = "refund",
            Others = ["review"],
            Flags = ["fraud"],
        };
        var run = await Runs.SubmitAsync(Plan.Named("refund").Step("one", "payer", new Answer(false), decision: decision));
        var ballots = Services.GetRequiredService<BallotClient>();
        IReadOnlyList<BallotInfo> waiting = [];
        await Eventually.Until(
            async () => (waiting = await ballots.ListAsync("people", run, cancellationToken: Cancel)).Count == 1,
            MaxWait,
            "the ballot",
            Cancel
        );
        return (run, waiting[0].BallotId);
    }

    public Task<RunInfo> EndAsync(Guid run) => Runs.WaitAsync(run, MaxWait, Cancel);

    public async Task<string> EffectKeyAsync(Guid run) => (await JsonAsync($"effects list --run {run}"))[0].GetProperty("key").GetString()!;

    public async Task<JsonElement> JsonAsync(string line) => (await DoAsync($"{line} --json")).Json;

    internal Task<Typed> TypeAsync(string line, string input = "") =>
        Typed.RunAsync([], [.. line.Split(' '), "--database", Database], input, cancellationToken: Cancel);

    /// <summary>Types a command that must succeed.</summary>
    internal async Task<Typed> DoAsync(string line)
    {
        var typed = await TypeAsync(line);
        typed.ExitCode.ShouldBe(ExitCode.Ok, $"{line}: {typed.All}");
        return typed;
    }

    protected abstract Task CleanUpAsync();

    protected async Task StartAsync(Action<CoordinationBuilder> configure, Action<IServiceCollection>? moreAgents = null)
    {
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(coordination =>
        {
            configure(coordination);
            coordination.AddRuns().AddConsensus(Policies);
        });
        builder.Services.AddRunClient();
        builder.Services.AddAgent<Asker>("asker").AddAgent<Mailer>("mailer").AddAgent<Payer>("payer");
        moreAgents?.Invoke(builder.Services);
        foreach (var voter in Voters)
            builder.Services.AddVoter<Voter>(voter);
        host = builder.Build();
        await Services.MigrateFromTemplateAsync(Cancel);
        await host.StartAsync(Cancel);
        await Eventually.Until(async () => (await Runs.GetAgentTypesAsync(Cancel)).Count >= 6, MaxWait, "the agent types", Cancel);
    }

    private static void Policies(ConsensusOptions consensus)
    {
        foreach (var name in Voters)
            consensus.Voters.Add(
                new VoterProfile
                {
                    Name = name,
                    Family = name,
                    ExpertDomains = name == "fraud-desk" ? ["fraud"] : [],
                }
            );
        consensus.Policies.Add(new BallotPolicy { Name = "refund", Voters = [.. Voters] });
    }

    public sealed record Answer(bool Yes);

    private sealed class Voter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For(context.AgentType == "fraud-desk" ? "review" : "refund", 0.9));
    }

    private sealed class Asker : IAgent<Answer, Answer>
    {
        public Task<Answer> ExecuteAsync(Answer input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Answer(context.AskPerson<bool>("ok", "Pay the invoice?")));
    }

    private sealed class Mailer : IAgent<Answer, Answer>
    {
        public Task<Answer> ExecuteAsync(Answer input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect<Answer>("mail", EffectClass.Irreversible, input, (_, _) => throw new IOException("The connection broke."));
    }

    private sealed class Payer : IAgent<Answer, Answer>
    {
        public Task<Answer> ExecuteAsync(Answer input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect("pay", EffectClass.Idempotent, input, (_, _) => Task.FromResult(new Answer(true)));
    }
}
