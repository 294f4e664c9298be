using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>Somebody stops a tool, a model, or all that an owner has: what makes no such call goes on, and the time of the others stands still.</summary>
/// <remarks>A run must come to its stopped call before its deadline of a few seconds, or it expires by right.</remarks>
[Trait("req", "BKP-06"), Trait("req", "REG-01"), Trait("run", "alone")]
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class Calls_that_are_stopped : IAsyncDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(4);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("stops-");

    private static readonly string[] Judges = ["judge-a", "judge-b", "judge-c"];

    public sealed record Job(string Tool);

    /// <summary>Takes one note, and then calls the tool it is told.</summary>
    private sealed class Clerk(ConcurrentBag<string> made) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            foreach (var tool in new[] { "note", job.Tool })
                await context.Effect(tool, EffectClass.Keyed, null, (_, _) => Task.FromResult(MadeBy(context, tool)));
            return job;
        }

        private int MadeBy(AgentContext context, string tool)
        {
            made.Add($"{context.RunId} {tool}");
            return 1;
        }
    }

    private sealed class Caller : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            await context.CallAsync("below", Of("clerk", job.Tool), cancellationToken);
            return job;
        }
    }

    private sealed class Judge : IVoter
    {
        public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            VoteAnswer.For((await context.Ask(new Brain(), [new ChatMessage(ChatRole.User, "Which one?")])).Text);
    }

    /// <summary>A model that says yes.</summary>
    private sealed class Brain : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "yes")));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata("thinkers", null, "brain-1") : null;

        public void Dispose() { }
    }

    private static RunPlan Of(string agent, string tool) => Plan.Named("work").Within(Short).Step("one", agent, new Job(tool)).Build();

    [Fact]
    public Task They_are_held_up_in_a_file() =>
        WorksAsync(builder => builder.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "test.db")));

    [Fact, Trait("needs", "servers")]
    public async Task They_are_held_up_on_servers()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await WorksAsync(builder => builder.UseRabbitMq(broker.ToString()).UsePostgres(database));
    }

    private static async Task WorksAsync(Action<CoordinationBuilder> choose)
    {
        var ct = TestContext.Current.CancellationToken;
        var made = new ConcurrentBag<string>();
        using var host = Build(choose, made);
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);
        await host.StartAsync(ct);
        var (runs, stops) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<StopClient>());
        var units = host.Services.GetRequiredService<IUnitOfWorkFactory>();
        await Eventually.Until(
            async () => (await CountAsync(units, "coord_v1_agent_types", "owner = 'desk' AND tools LIKE '%sign%'")) == 1,
            Soon,
            "the owner to be known",
            ct
        );

        var set = await Task.WhenAll(
            stops.StopAsync(StopTarget.Tool("pay"), "ann", cancellationToken: ct),
            stops.StopAsync(StopTarget.Owner("desk"), "ann", cancellationToken: ct),
            stops.StopAsync(StopTarget.Model("thinkers"), "ann", cancellationToken: ct)
        );
        Guid[] held =
        [
            await runs.SubmitAsync(Of("clerk", "pay"), cancellationToken: ct),
            await runs.SubmitAsync(Of("caller", "pay"), cancellationToken: ct),
            await runs.SubmitAsync(Of("signer", "sign"), cancellationToken: ct),
        ];
        var free = await runs.SubmitAsync(Of("clerk", "mail"), cancellationToken: ct);
        var ballot = await host
            .Services.GetRequiredService<BallotClient>()
            .OpenAsync(
                new BallotRequest
                {
                    Policy = "yes-or-no",
                    Question = "Shall it be done?",
                    Options = [BallotRequest.Option("yes"), BallotRequest.Option("no")],
                    Deadline = Short * 1.5,
                },
                ct
            );

        (await runs.WaitAsync(free, Soon, ct)).Status.ShouldBe("completed", "It makes no call that is stopped.");
        // Their time rings, and is set anew: that of the run, too, that waits for another one.
        var later = units.Dialect.IsEmbedded ? "accepted_at + 10000000" : "accepted_at + interval '10 s'";
        await Eventually.Until(
            async () => await CountAsync(units, "coord_v1_runs", $"status = 'running' AND deadline_at > {later}") == 4,
            Soon,
            "four runs to stand still",
            ct
        );
        var open = units.Dialect.IsEmbedded ? "opened_at + 9000000" : "opened_at + interval '9 s'";
        await Eventually.Until(
            async () => await CountAsync(units, "coord_v1_ballots", $"status = 'voting' AND ends_at > {open}") == 1,
            Soon,
            "the ballot to stand still",
            ct
        );
        made.ShouldNotContain(call => call.EndsWith(" pay", StringComparison.Ordinal) || call.EndsWith(" sign", StringComparison.Ordinal));
        made.ShouldContain($"{held[0]} note", "A stop of a tool lets a step work on until it makes that call.");
        made.ShouldNotContain($"{held[2]} note", "A stop of an owner holds up every call.");

        foreach (var stop in set)
            (await stops.ResumeAsync(stop.Stop.Id, "ann", ct)).ShouldBeTrue();

        foreach (var run in held)
            (await runs.WaitAsync(run, Soon, ct)).Status.ShouldBe("completed");
        await Eventually.Until(
            async () => await CountAsync(units, "coord_v1_ballots", "decided_by = 'votes' AND option = 'yes'") == 1,
            Soon,
            "the voter to be heard",
            ct
        );
        made.Count.ShouldBe(made.Distinct().Count(), "No effect is made again.");
        (await CountAsync(units, "coord_v1_steps", "attempt > 1")).ShouldBe(0);
        var record = await units.QueryAsync(
            new Statement($"SELECT line, hash FROM {units.Dialect.Table("coord_v1_ballot_record")} ORDER BY seq"),
            row => (row.GetString(0), row.GetString(1)),
            ct
        );
        BallotAudit.Faults([.. record]).ShouldBeEmpty($"ballot {ballot} is counted again to the same result");
        await host.StopAsync(ct);
    }

    private static IHost Build(Action<CoordinationBuilder> choose, ConcurrentBag<string> made)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(made);
        builder.Services.AddCoordination(backbone =>
        {
            choose(backbone);
            backbone.AddRuns();
            backbone.AddConsensus(ballots =>
            {
                foreach (var judge in Judges)
                    ballots.Voters.Add(new VoterProfile { Name = judge });
                ballots.Policies.Add(new BallotPolicy { Name = "yes-or-no", Voters = [.. Judges] });
            });
        });
        builder.Services.AddAgent<Clerk>("clerk").AddAgent<Caller>("caller");
        foreach (var judge in Judges)
            builder.Services.AddVoter<Judge>(judge);
        builder.Services.AddAgent<Signer>(
            "signer",
            agent =>
            {
                (agent.Owner, agent.Contact, agent.Purpose) = ("desk", "desk@example.com", "Signs.");
                agent.Tools["sign"] = EffectClass.Keyed;
            }
        );
        return builder.Build();
    }

    /// <summary>The same agent under a name and an owner of its own.</summary>
    private sealed class Signer(ConcurrentBag<string> made) : IAgent<Job, Job>
    {
        private readonly Clerk clerk = new(made);

        public Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) =>
            clerk.ExecuteAsync(job, context, cancellationToken);
    }

    private static async Task<long> CountAsync(IUnitOfWorkFactory units, string view, string condition) =>
        (
            await units.QueryAsync(
                new Statement($"SELECT count(*) FROM {units.Dialect.Table(view)} WHERE {condition}"),
                row => row.GetInt64(0)
            )
        )[0];

    public ValueTask DisposeAsync()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }
}
