using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Submissions;

/// <summary>An embedded application without a monitor. Its one agent does what its input says.</summary>
public sealed class LabelledWork : IAsyncLifetime
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private static readonly AgentContract<Job, Job> Contract = new("clerk");
    private static readonly string[] Voters = ["a", "b", "c"];
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-labels-");
    private IHost host = null!;

    public RunClient Runs => Get<RunClient>();

    private string Database => Path.Combine(folder.FullName, "coordination.db");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static PlanBuilder PlanOf(string job) => Plan.Named("job").Step("one", "clerk", new Job(job));

    public async ValueTask InitializeAsync()
    {
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(coordination => coordination.UseInMemory().UseSqlite(Database).AddRuns().AddConsensus(Policies));
        builder.Services.AddRunClient().AddAgent<Clerk>("clerk");
        foreach (var voter in Voters)
            builder.Services.AddVoter<Voter>(voter);
        host = builder.Build();
        await Get<IServiceProvider>().MigrateFromTemplateAsync(Cancel);
        await host.StartAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        folder.Delete(recursive: true);
    }

    internal T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    internal Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync([.. words, "--database", Database]);

    public Task<RunInfo> EndAsync(Guid run) => Runs.WaitAsync(run, MaxWait, Cancel);

    public async Task<Guid[]> FindAsync(string query)
    {
        var typed = await TypeAsync("runs", "list", "--query", query, "--json");
        typed.ExitCode.ShouldBe(0, typed.All);
        return [.. typed.Json.EnumerateArray().Select(run => run.GetProperty("runId").GetGuid())];
    }

    public Task<IReadOnlyList<string>> ReadAsync(string sql) =>
        Get<IUnitOfWorkFactory>().QueryAsync(new Statement(sql), row => row.GetString(0), Cancel);

    public Task ExecuteAsync(string sql) => Get<IUnitOfWorkFactory>().ExecuteAsync(new Statement(sql), Cancel);

    public Task UntilLabelledAsync(Guid run, int labels) =>
        Eventually.Until(
            async () => (await ReadAsync($"SELECT label FROM run_label WHERE lower(run_id) = '{run}'")).Count == labels,
            MaxWait,
            $"{labels} labels",
            Cancel
        );

    private static void Policies(ConsensusOptions consensus)
    {
        foreach (var name in Voters)
            consensus.Voters.Add(new VoterProfile { Name = name, Family = name });
        consensus.Policies.Add(new BallotPolicy { Name = "pay", Voters = [.. Voters] });
    }

    public sealed record Job(string What);

    private sealed class Clerk(RunClient runs) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            switch (input.What)
            {
                case "ask":
                    context.AskPerson<bool>("ok", "Go on?");
                    break;
                case "fail":
                    throw new PermanentFailure("Told to fail.");
                case "lack":
                    context.Missing("the \"rate\"");
                    context.Missing("the date");
                    break;
                case "call-lacking":
                    return await context.CallAsync("rates", Contract, new Job("lack"), cancellationToken);
                case "spawn":
                    await context.CallAsync("child", PlanOf("rest"), cancellationToken);
                    var options = new SubmitOptions
                    {
                        Detached = true,
                        IdempotencyKey = "spawned",
                        Labels = [new("part", "letter")],
                    };
                    return new Job($"{await runs.SubmitAsync(PlanOf("rest"), options, cancellationToken)}");
            }
            return input;
        }
    }

    private sealed class Voter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For("pay", 0.9));
    }
}
