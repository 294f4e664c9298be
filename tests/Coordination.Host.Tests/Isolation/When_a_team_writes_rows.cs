using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Isolation;

/// <summary>No row that a team writes gives it access to the work of others, or changes how that work ends.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class When_a_team_writes_rows(Intruders intruders)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TeamInstallation TeamInstallation => intruders.TeamInstallation;

    [Theory]
    [InlineData("near")]
    [InlineData("far")]
    [Trait("tier", "smoke")]
    public async Task It_cannot_claim_a_step_that_the_host_did_not_assign_to_it(string team)
    {
        var run = await intruders.VictimAsync("secret");
        var (own, source) = (intruders.OwnRuns[team], intruders.As(team));

        await source.ShouldRefuseAsync(Claim(team, run, "paid", 99));
        await source.ShouldRefuseAsync(Claim(team, run, "slow", 2));
        await source.ShouldRefuseAsync(Claim(team, run, "slow", 1, compensating: true));
        await source.ShouldRefuseAsync(Claim(team, run, "last", 1));
        await source.ShouldRefuseAsync(Claim(team, Guid.CreateVersion7(), "future", 1));
        await source.ShouldRefuseAsync(Claim(team, own, "one", 2));
        await source.ShouldRefuseAsync($"UPDATE coordination.step_claim SET run_id = '{run}', step_id = 'paid', attempt = 99");

        await source.ReadAsync(Claim(team, own, "one", 1));
        foreach (var table in (string[])["run", "effect_journal", "effect_journal_hash", "effect", "step_claim"])
        {
            (await source.ReadAsync($"SELECT '' FROM coordination.{table} WHERE run_id = '{run}'")).ShouldBeEmpty(table);
            (await source.ReadAsync($"SELECT '' FROM coordination.{table} WHERE run_id = '{own}'")).ShouldNotBeEmpty(table);
        }
        await intruders.ShouldCompleteAsync(run);
    }

    [Fact]
    public async Task It_cannot_claim_the_vote_of_another_voter()
    {
        var ballot = await OpenAsync(TeamInstallation.Slow);
        await intruders.UntilAsync($"SELECT '' FROM coordination.step_claim WHERE run_id = '{ballot}' AND agent_type = 'blue-vote'");

        await intruders.As("near").ShouldRefuseAsync(Claim("near", ballot, "vote-1~blue-vote", 2));
        await intruders.As("near").ShouldRefuseAsync(Claim("near", ballot, "vote-1~near-work", 1));
        await intruders.As("red").ShouldRefuseAsync(Claim("red", ballot, "vote-2~red-vote", 1, type: "red-vote"));
        await intruders.As("red").ShouldRefuseAsync(Claim("red", ballot, "vote-1~blue-vote", 1, type: "red-vote"));

        TeamInstallation.Open(ballot);
        (await TeamInstallation.ShopsBallots.WaitAsync(ballot, TeamInstallation.MaxWait, Cancel)).Option.ShouldBe("refund");
    }

    [Fact]
    [Trait("tier", "smoke")]
    public async Task It_claims_the_compensation_of_another_team_s_step_and_reads_nothing_of_the_step()
    {
        var plan = Plan.Named("undone")
            .Step("paid", "red-work", new TeamInstallation.Parcel(1, "secret"))
            .UndoneBy("near-work")
            .Step("slow", "blue-work", new TeamInstallation.Parcel(2), after: ["paid"]);
        var run = await TeamInstallation.Shop.SubmitAsync(plan, null, Cancel);
        await intruders.UntilAsync($"SELECT '' FROM coordination.step_claim WHERE run_id = '{run}' AND step_id = 'slow'");
        var near = intruders.As("near");
        await near.ShouldRefuseAsync(Claim("near", run, "paid", 2, compensating: true));

        await TeamInstallation.Shop.CancelAsync(run, "shop", cancellationToken: Cancel);

        (await TeamInstallation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Compensated.ShouldBe(["paid"]);
        await near.ShouldRefuseAsync(Claim("near", run, "paid", 2));
        (await near.ReadAsync($"SELECT kind FROM coordination.effect_journal WHERE run_id = '{run}' AND NOT compensating")).ShouldBeEmpty();
    }

    [Fact]
    public async Task It_cannot_use_up_the_retry_budget_of_others()
    {
        var red = (await TeamInstallation.StartAsync("red", "red-work")).GetRequiredService<IRetryBudgets>();
        await using var shared = new ServiceCollection()
            .AddLogging()
            .AddCoordination(backbone => backbone.UseRabbitMq(TeamInstallation.Virtual.ToString()).UsePostgres(TeamInstallation.Owner))
            .AddAgent<Idle>("shared-work")
            .BuildServiceProvider();
        (await red.TryTakeAsync("other", Cancel)).ShouldBeTrue();
        var far = intruders.As("far");

        await far.ReadAsync(
            $"""
            INSERT INTO coordination.retry_budget (backend, slot, worker, firsts, retries)
            SELECT 'slow', CAST(extract(epoch FROM now()) AS bigint) / {(long)RetryRules.Slot.TotalSeconds} + n, 'w', 0, 1000
              FROM generate_series(0, 9) n
            """
        );
        await far.ReadAsync("UPDATE coordination.retry_budget SET retries = 1000");

        (await red.TryTakeAsync("slow", Cancel)).ShouldBeTrue();
        (await shared.GetRequiredService<IRetryBudgets>().TryTakeAsync("slow", Cancel)).ShouldBeTrue();
        (await far.ReadAsync("SELECT backend FROM coordination.retry_budget WHERE backend = 'other'")).ShouldBeEmpty();
        await far.ReadAsync("DELETE FROM coordination.retry_budget");
        (await intruders.Owner.ReadAsync("SELECT sum(retries)::text FROM coordination.retry_budget WHERE backend = 'other'")).ShouldBe([
            "1",
        ]);
    }

    [Fact]
    public async Task It_cannot_use_up_another_tenant_s_decision_or_touch_its_guards()
    {
        var ballot = await OpenAsync("Refund?");
        await TeamInstallation.ShopsBallots.WaitAsync(ballot, TeamInstallation.MaxWait, Cancel);
        await intruders.Owner.ReadAsync(
            $"INSERT INTO coordination.effect_guard VALUES ('default', 'expired', 'key', 'pay', '{ballot}', 'x', now() - interval '1 hour')"
        );
        var (far, own) = (intruders.As("far"), intruders.OwnRuns["far"]);

        await far.ShouldRefuseAsync($"INSERT INTO coordination.decision_use VALUES ('{ballot}', 'key', '{own}', 'one', now())");
        await far.ShouldRefuseAsync(
            $"INSERT INTO coordination.effect_guard VALUES ('default', 'next', 'key', 'pay', '{own}', 'one', now() + interval '1 day')"
        );
        await far.ReadAsync("DELETE FROM coordination.effect_guard");

        (await intruders.Owner.ReadAsync("SELECT guard FROM coordination.effect_guard WHERE tenant = 'default'")).ShouldContain("expired");
    }

    [Fact]
    public async Task It_cannot_mark_a_message_as_handled_for_the_host()
    {
        var hosts = await intruders.Owner.ReadAsync(
            $"""
            SELECT i.consumer_id::text FROM coordination.inbox i JOIN coordination.run_history h ON h.message_id = i.message_id LIMIT 1
            """
        );

        await intruders.As("far").ShouldRefuseAsync($"INSERT INTO coordination.inbox VALUES (0, '{hosts[0]}', gen_random_uuid(), now())");
    }

    [Theory]
    [InlineData("near")]
    [InlineData("far")]
    public async Task It_cannot_block_the_messages_or_add_large_values_of_a_run_in_which_it_has_no_part(string team)
    {
        var run = await intruders.VictimAsync();

        await intruders.As(team).ReadAsync(Row(group: $"'{run}'", due: "now() + interval '1 day'"));
        await intruders.As(team).ReadAsync($"SELECT '' FROM coordination.store_body('{run}', 'named', 0, ARRAY['x'::bytea], TRUE)");

        (await intruders.Owner.ReadAsync($"SELECT hash FROM coordination.stored_body WHERE run_id = '{run}'")).ShouldBeEmpty();
        await intruders.ShouldCompleteAsync(run);
    }

    [Theory]
    [InlineData("'no JSON'", "'application/json'")]
    [InlineData("""'{"headers":{"a":null}}'""", "'application/json'")]
    [InlineData("""'{"headers":{"CC":"text"}}'""", "'application/json'")]
    [InlineData("json_build_object('headers', json_build_object(repeat('k', 300), 'v'))::text", "'application/json'")]
    [InlineData("json_build_object('headers', json_build_object('k', repeat('v', 200000)))::text", "'application/json'")]
    [InlineData("NULL", "repeat('t', 300)")]
    public async Task A_malformed_outbox_row_is_parked_and_stops_no_other_message(string meta, string contentType)
    {
        var id = Guid.CreateVersion7();

        await intruders.As("far").ReadAsync(Row(id: $"'{id}'", meta: meta, contentType: contentType));

        await intruders.UntilAsync($"SELECT '' FROM coordination.dead_letter WHERE message_id = '{id}' AND reason = 'CONTRACT_INVALID'");
        await intruders.ShouldCompleteAsync(await intruders.VictimAsync());
    }

    [Fact]
    public async Task It_does_not_join_the_run_of_another_team_by_its_business_scope()
    {
        var options = new SubmitOptions { Requester = "shop", BusinessScope = "order-1" };
        var plan = Plan.Named("scoped").Step("slow", "blue-work", new TeamInstallation.Parcel(1));
        var other = TeamInstallation.Blue.GetRequiredService<RunClient>();
        var first = await other.SubmitAsync(plan, options, Cancel);
        await intruders.UntilAsync($"SELECT '' FROM coordination.run WHERE run_id = '{first}'");

        var second = await TeamInstallation.Shop.WaitAsync(
            await TeamInstallation.Shop.SubmitAsync(plan, options, Cancel),
            TimeSpan.FromSeconds(10),
            Cancel
        );

        (second.Status, second.Reason).ShouldBe(("rejected", ReasonCode.IdempotencyConflict));
        TeamInstallation.Open(first);
    }

    private Task<Guid> OpenAsync(string question) =>
        TeamInstallation.ShopsBallots.OpenAsync(
            new BallotRequest
            {
                Policy = "refund",
                Question = question,
                Options = [BallotRequest.Option("refund"), BallotRequest.Option("review")],
            },
            Cancel
        );

    private static string Claim(string team, Guid run, string step, int attempt, bool compensating = false, string? type = null) =>
        $"""
            INSERT INTO coordination.step_claim (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, epoch, crashes, expires_at,
              cancel_requested, message, envelope, created_at, claimed_at)
            VALUES (gen_random_uuid(), '{run}', '{step}', {attempt}, {compensating}, '{type ?? team + "-work"}',
              '{Intruders.TenantOf(team)}', 'done', 0, 0,
              now(), FALSE, '', '', now(), now()) ON CONFLICT DO NOTHING
            """;

    private static string Row(
        string id = "gen_random_uuid()",
        string group = "NULL",
        string due = "now()",
        string meta = "NULL",
        string contentType = "'application/json'"
    ) =>
        $"""
            INSERT INTO coordination.outbox (message_id, due_at, created_at, group_id, ordered, message_type, destination, endpoint, content_type, body, meta,
              mandatory, attempts)
            VALUES ({id}, {due}, now(), {group}, {group != "NULL"}, 'run.cancel.v1', '{Wire.Address(Wire.BallotsEndpoint)}',
              '{Wire.BallotsEndpoint}',
              {contentType}, '', {meta}, TRUE, 0)
            """;

    private sealed class Idle : IAgent<int, int>
    {
        public Task<int> ExecuteAsync(int input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
