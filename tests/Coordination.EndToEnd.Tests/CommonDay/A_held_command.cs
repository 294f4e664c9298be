using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.Trees;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>A host holds commands back while it takes their workers for external ones. A command that it forgets waits for minutes.</summary>
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("req", "BKP-01"), Trait("tier", "wide")]
public sealed class A_held_command
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static RunPlan OneStep => Plan.Named("held").Step("one", "echo", new Job("a"), timeout: TimeSpan.FromMinutes(10)).Build();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Is_released_although_its_hold_commits_after_the_worker_is_known(int hosts)
    {
        await using var fleet = await WithFullWindowAsync();
        var client = hosts == 1 ? fleet.Runs : await fleet.AddHostAsync();
        await using var hold = await HeldCommits.OfAsync(fleet.Units, "agent_order", "NEW.sent_at IS NULL");
        var late = await fleet.SubmitAsync(OneStep);
        await hold.ArrivesAsync();

        await AnnounceAsync(fleet, client);
        await hold.LetGoAsync();

        await CompletesAsync(client, late);
    }

    [Fact]
    public async Task Is_released_although_its_hold_commits_after_the_last_reply_of_an_external_worker()
    {
        await using var fleet = await WithFullWindowAsync();
        await using var hold = await HeldCommits.OfAsync(fleet.Units, "agent_order", "NEW.sent_at IS NULL");
        var late = await fleet.SubmitAsync(OneStep);
        await hold.ArrivesAsync();

        await ExecuteAsync(fleet, "DELETE FROM coordination.agent_order");
        await hold.LetGoAsync();

        await CompletesAsync(fleet.Runs, late);
    }

    [Fact]
    public async Task Is_released_by_another_host_than_the_one_that_held_it()
    {
        await using var fleet = await WithFullWindowAsync();
        var run = await fleet.SubmitAsync(OneStep);
        await fleet.UntilAsync(1, "agent_order", "sent_at IS NULL");
        await fleet.StopFirstHostAsync();
        var client = await fleet.AddHostAsync();

        await AnnounceAsync(fleet, client);

        await CompletesAsync(client, run);
    }

    [Fact]
    public async Task Is_released_again_after_a_rollback()
    {
        await using var fleet = await WithFullWindowAsync();
        await ExecuteAsync(
            fleet,
            "CREATE SEQUENCE coordination.releases",
            "CREATE FUNCTION coordination.fail_once() RETURNS trigger LANGUAGE plpgsql AS "
                + "'BEGIN IF nextval(''coordination.releases'') = 1 THEN RAISE serialization_failure; END IF; RETURN NULL; END'",
            "CREATE CONSTRAINT TRIGGER fail_once AFTER UPDATE ON coordination.agent_order INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION coordination.fail_once()"
        );
        var run = await fleet.SubmitAsync(OneStep);
        await fleet.UntilAsync(1, "agent_order", "sent_at IS NULL");

        await AnnounceAsync(fleet, fleet.Runs);

        await CompletesAsync(fleet.Runs, run);
        (await fleet.CountAsync("releases", "last_value = 2")).ShouldBe(1);
    }

    /// <summary>Starts a worker whose use of claims no host learns of before <see cref="AnnounceAsync"/>.</summary>
    private static async Task<Fleet> WithFullWindowAsync()
    {
        var fleet = await Fleet.StartAsync(Token, runs => runs.QueueAllowance = TimeSpan.FromMinutes(2));
        await ExecuteAsync(
            fleet,
            "CREATE FUNCTION coordination.hide() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.claims := FALSE; RETURN NEW; END'",
            "CREATE TRIGGER hide BEFORE INSERT ON coordination.agent_type FOR EACH ROW EXECUTE FUNCTION coordination.hide()",
            "INSERT INTO coordination.agent_order (token, agent_type, time_ms, sent_at, created_at) "
                + "SELECT gen_random_uuid(), 'echo', 600000, now(), now() FROM generate_series(1, 4)"
        );
        await fleet.WorkAsync(services => services.AddAgent<Echo>("echo"), "echo");
        return fleet;
    }

    /// <summary>Records that the worker uses claims, and completes another run of its type.</summary>
    private static async Task AnnounceAsync(Fleet fleet, RunClient client)
    {
        await ExecuteAsync(fleet, "UPDATE coordination.agent_type SET claims = TRUE");
        await CompletesAsync(client, await client.SubmitAsync(OneStep, cancellationToken: Token));
    }

    private static async Task CompletesAsync(RunClient client, Guid run) =>
        (await client.WaitAsync(run, Deadline, Token)).Status.ShouldBe("completed");

    private static async Task ExecuteAsync(Fleet fleet, params string[] statements)
    {
        foreach (var statement in statements)
            await fleet.Units.ExecuteAsync(new Statement(statement), Token);
    }

    public sealed record Job(string Name);

    private sealed class Echo : IAgent<Job, Job>
    {
        public Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(job);
    }
}
