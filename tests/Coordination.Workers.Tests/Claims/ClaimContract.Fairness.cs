using Coordination.Persistence;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Workers.Tests;

// The order in which stored claims start.
public abstract partial class ClaimContract
{
    [Theory, Trait("req", "BKP-09")]
    [InlineData("large", null, "small", null, 1)]
    [InlineData("shop", "large", "shop", "small", 8)]
    public async Task Ten_steps_behind_5000_of_another_customer_start_within_40_picks(
        string tenant,
        string? key,
        string otherTenant,
        string? otherKey,
        int slots
    )
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "many", 5_000, tenant, key);
        await StoreAsync(node, "few", 10, otherTenant, otherKey);

        var picks = await PickAsync(node, 40, slots);

        picks.Count(name => name == "few").ShouldBe(10);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task A_tenant_gains_no_turns_by_more_fairness_keys_and_its_keys_share_its_turns()
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "b", 10, "b");
        await StoreAsync(node, "a1", 5, "a", "1");
        await StoreAsync(node, "a2", 5, "a", "2 \"ü\" $.x");
        await StoreAsync(node, "a3", 5, "a", "3");

        (await PickAsync(node, 7)).ShouldBe(["a1", "b", "a2", "b", "a3", "b", "a1"]);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task Lock_holders_start_first_and_then_the_others_by_priority()
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "low", 1, priority: "low");
        await StoreAsync(node, "normal", 2);
        await StoreAsync(node, "high", 3, priority: "high");
        await StoreAsync(node, "locked", 1, priority: "low", token: 7);

        // The fourth pick belongs to the next lower rank.
        (await PickAsync(node, 7)).ShouldBe(["locked", "high", "high", "normal", "high", "normal", "low"]);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task Every_eighth_pick_takes_the_oldest_step_whether_its_priority_is_low_or_its_lease_has_expired()
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "low", 1, priority: "low");
        await StoreAsync(node, "expired", 1);
        await StoreAsync(node, "high", 20, priority: "high");
        await StoreAsync(node, "normal", 3);
        await ChangeAsync(node, "low", $"expires_at = {node.Units.Dialect.NowPlus("-2000")}");
        await ChangeAsync(node, "expired", $"owner = 'dead', epoch = 1, expires_at = {node.Units.Dialect.NowPlus("-1000")}");

        string[] three = ["high", "high", "high"];
        (await PickAsync(node, 16)).ShouldBe([.. three, "normal", .. three, "low", .. three, "normal", .. three, "expired"]);
    }

    [Theory, Trait("req", "BKP-09")]
    [InlineData("high", null, "small", null)]
    [InlineData(null, 7L, "small", null)]
    [InlineData("high", null, "default", "small")]
    public async Task A_backlog_of_a_better_rank_leaves_every_eighth_pick_to_another_customer(
        string? priority,
        long? token,
        string otherTenant,
        string? otherKey
    )
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "many", 100, priority: priority, token: token);
        await StoreAsync(node, "few", 3, otherTenant, otherKey);

        (await PickAsync(node, 24)).Count(name => name == "few").ShouldBe(3);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task The_lower_ranks_rotate_so_that_two_backlogs_do_not_starve_a_third_rank()
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "locked", 50, token: 7);
        await StoreAsync(node, "high", 50, priority: "high");
        await StoreAsync(node, "normal", 50);
        await StoreAsync(node, "low", 1, priority: "low");

        (await PickAsync(node, 32)).Where(name => name != "locked").ShouldBe(["high", "normal", "low", "high"]);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task One_statement_starts_the_steps_of_many_keys_and_only_a_share_of_a_long_lane()
    {
        var node = await NodeAsync("a");
        for (var caller = 10; caller < 50; caller++)
        {
            await StoreAsync(node, "single", 1, key: $"caller-{caller}");
        }

        await StoreAsync(node, "import", 100, key: "import");
        await StoreAsync(node, "report", 100, key: "report");

        var first = await PickAsync(node, 32, slots: 32);
        // On PostgreSQL each statement of a pick is a transaction. On SQLite it has one reading of the clock.
        var statement = node.Units.Dialect.IsSqlite ? "claimed_at" : "CAST(xmin AS text)";
        var statements = await node.Units.QueryAsync(
            new Statement($"SELECT DISTINCT {statement} FROM {node.Units.Dialect.Table("step_claim")} WHERE owner IS NOT NULL"),
            _ => true,
            Token
        );
        var second = await PickAsync(node, 16, slots: 16);

        first.ShouldAllBe(name => name == "single");
        statements.ShouldHaveSingleItem();
        second.Count(name => name == "single").ShouldBe(8);
        second.Count(name => name == "import").ShouldBe(4);
    }

    [Theory, Trait("req", "BKP-09")]
    [InlineData("owner = 'dead', epoch = 1")]
    [InlineData("owner = 'dead', epoch = 2, crashes = 1")]
    [InlineData("needs_contract = 'job.v1'")]
    public async Task A_step_that_has_lost_its_worker_or_needs_this_one_does_not_wait_for_the_end_of_a_backlog(string state)
    {
        var node = await NodeAsync(
            "a",
            options => options.LeaseTtl = TimeSpan.FromSeconds(1.5),
            agent => (agent.Concurrency, agent.Contract) = (1, "job.v1")
        );
        node.Script.Execute = (_, _, token) => Task.Delay(20, token);
        await StoreAsync(node, "many", 200, "large");
        await StoreAsync(node, "quiet", 1, "small");
        var expiry = node.Units.Dialect.NowPlus(
            state.StartsWith("needs", StringComparison.Ordinal) ? $"{WorkerNeeds.IncompatibleMs}" : "1"
        );
        await ChangeAsync(node, "quiet", $"{state}, expires_at = {expiry}");

        await node.StartAsync();

        await Until(() => node.Script.Calls.Contains("quiet"), "the step to start");
        node.Script.Calls.ToList().IndexOf("quiet").ShouldBeLessThan(100);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task A_step_that_is_not_due_takes_no_turn()
    {
        var node = await NodeAsync("a");
        await StoreAsync(node, "asleep", 1, priority: "high");
        await StoreAsync(node, "large", 5, "large");
        await StoreAsync(node, "small", 1, "small");
        await ChangeAsync(node, "asleep", $"epoch = 1, expires_at = {node.Units.Dialect.NowPlus("600000")}");

        (await PickAsync(node, 3)).ShouldBe(["large", "small", "large"]);
        (await node.Get<ClaimStore>().TakeOverAsync(node.Agent, 8, Waiting.Free, Token)).Count.ShouldBe(3);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task A_worker_finds_a_waiting_lane_that_has_none_of_its_slots()
    {
        var node = await NodeAsync("a");
        Lane[] lanes = [new(1, "b", ""), new(2, "a", "1"), new(2, "a", "2"), new(2, "b", "")];
        foreach (var lane in lanes)
        {
            await StoreAsync(node, "due", 3, lane.Tenant, lane.Key is "" ? null : lane.Key, lane.Rank == 1 ? "high" : null);
        }

        await StoreAsync(node, "asleep", 1, "c");
        await ChangeAsync(node, "asleep", $"epoch = 1, expires_at = {node.Units.Dialect.NowPlus("600000")}");

        (await HasOtherAsync(lanes)).ShouldBeFalse();
        foreach (var lane in lanes)
        {
            (await HasOtherAsync(lanes.Except([lane]))).ShouldBeTrue($"{lane}");
        }

        Task<bool> HasOtherAsync(IEnumerable<Lane> here) => node.Get<ClaimStore>().HasOtherLaneAsync(node.Agent, here.ToHashSet(), Token);
    }

    [Fact, Trait("req", "BKP-09")]
    public async Task A_wake_up_during_a_recovery_that_finds_nothing_is_not_lost()
    {
        // Virtual time does not advance, so only wake-ups cause polls.
        var node = await NodeAsync("a", agent: agent => agent.Concurrency = 1, time: new FakeTimeProvider());
        var (slots, claims) = (node.Agent.Slots, node.Get<ClaimStore>());
        slots.TryTake().ShouldBeTrue();
        await StoreAsync(node, "gone", 1);
        await node.StartAsync();
        await Until(() => slots.AreBehind, "the recovery to wait for the slot");
        (await claims.TakeOverAsync(node.Agent, 1, Waiting.Free, Token)).ShouldHaveSingleItem();

        // AreBehind is reset only by a poll that includes this agent type, which must follow the end of the recovery.
        node.Get<EndsHere>().Wake();
        slots.Release();

        await Until(() => !slots.AreBehind, "another poll");
    }

    private static async Task StoreAsync(
        WorkerNode node,
        string name,
        int count,
        string tenant = "default",
        string? key = null,
        string? priority = null,
        long? token = null
    )
    {
        var envelope = node.Get<EnvelopeFactory>().Root(Guid.NewGuid(), tenant);
        await using var work = node.Units.Create();
        for (var i = 0; i < count; i++)
        {
            var command = WorkerNode.Order(name) with { StepId = name, Priority = priority, FairnessKey = key, FencingToken = token };
            var claim = new StepClaim
            {
                Id = Guid.CreateVersion7(),
                Epoch = 1,
                Command = ExecuteCommand.From(command),
                Envelope = envelope,
                ClaimedAt = default,
                AskedAt = 0,
            };
            if (token is null)
            {
                node.Get<ClaimStore>().Insert(work, claim, owned: false);
            }
            else
            {
                new Attempts(node.Units, () => [], TimeProvider.System).LeaveForAnyone(work, command, "worker", envelope);
            }
        }

        await work.CommitAsync(Token);
    }

    private static Task<int> ChangeAsync(WorkerNode node, string name, string set) =>
        node.Units.ExecuteAsync(
            new Statement($"UPDATE {node.Units.Dialect.Table("step_claim")} SET {set} WHERE step_id = '{name}'"),
            Token
        );

    private static async Task<List<string>> PickAsync(WorkerNode node, int picks, int slots = 1)
    {
        List<string> names = [];
        while (names.Count < picks)
        {
            var taken = await node.Get<ClaimStore>().TakeOverAsync(node.Agent, slots, Waiting.Free, Token);
            taken.Count.ShouldBe(slots);
            names.AddRange(taken.Select(claim => claim.Command.StepId));
        }

        return names;
    }
}
