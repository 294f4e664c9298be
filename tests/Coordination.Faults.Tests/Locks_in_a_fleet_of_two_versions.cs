using Coordination.Faults.Checker;
using Coordination.Faults.Locks;
using Coordination.Faults.Versions;
using Coordination.Testing;

namespace Coordination.Faults.Tests;

/// <summary>A current client submits plans with locks to a fleet that still has processes of 0.2.0, which knows no locks.</summary>
[Collection(Fleets.OneAtATime)]
[Trait("kind", "compatibility"), Trait("long", "versions"), Trait("needs", "servers"), Trait("req", "LCK-01")]
public sealed class Locks_in_a_fleet_of_two_versions(Locks_in_a_fleet_of_two_versions.Released released)
    : IClassFixture<Locks_in_a_fleet_of_two_versions.Released>,
        IAsyncLifetime
{
    private const string Letters = "coordination.dead_letter WHERE settled_at IS NULL";
    private const string Name = "account/1";

    private Broker broker = null!;
    private LockFleet fleet = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        broker = await Broker.UndisturbedAsync(Cancel);
        fleet = await LockFleet.StartAsync("locks-versions", broker, Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await fleet.DisposeAsync();
        await broker.DisposeAsync();
    }

    [Fact]
    public async Task An_old_host_parks_a_locked_plan_and_a_new_host_runs_it_after_a_retry()
    {
        var old = await StartAsync("oldhost", "oldworker");

        await fleet.SubmitAsync("locks", Name);

        (await ParkedAsync(1)).ShouldBe([("run.submit.v2", "UNSUPPORTED_VERSION")]);
        (await fleet.CountAsync("coordination.run", Cancel)).ShouldBe(0);
        await ReplaceAsync(old, "newhost");
        await fleet.RetryDeadLettersAsync();
        (await SettledAsync()).Holds.Select(change => change.IsHeld).ShouldBe([true, false]);
    }

    [Fact]
    public async Task An_old_host_parks_the_result_and_the_hold_limit_of_a_locked_run_and_changes_nothing()
    {
        var host = await StartAsync("newhost", "oldworker");
        var holder = await fleet.SubmitAsync("gated", Name);
        await fleet.UntilAnyAsync($"faults.access_log WHERE run_id = '{holder}'", Cancel);
        var waiter = await fleet.SubmitAsync("locks", Name);
        var overdue = await fleet.SubmitAsync("overdue", "account/2");
        await fleet.UntilAnyAsync($"coordination.lock_request WHERE run_id = '{waiter}'", Cancel);
        await fleet.UntilAnyAsync($"faults.access_log WHERE run_id = '{overdue}'", Cancel);
        await host.StopAsync(Slot.StopsWithin, Cancel);
        var before = await StateAsync();
        var old = await StartAsync("oldhost");

        await fleet.ExecuteAsync($"INSERT INTO faults.open_gate VALUES ('{holder}')", Cancel);

        await fleet.UntilAnyAsync($"{Letters} AND message_type LIKE '%step.completed%'", Cancel);
        await fleet.UntilAnyAsync($"coordination.dead_letter WHERE encode(body, 'escape') LIKE '%\"hold\"%'", Cancel);
        (await ParkedAsync(2)).Select(letter => letter.Reason).Distinct().ShouldBe(["NON_RETRYABLE"]);
        (await StateAsync()).ShouldBe(before);
        (await fleet.CountAsync($"faults.access_log WHERE run_id = '{waiter}'", Cancel)).ShouldBe(0);
        await ReplaceAsync(old, "newhost2");
        await fleet.RetryDeadLettersAsync();
        await SettledAsync();
        (await fleet.CountAsync($"coordination.run WHERE run_id = '{overdue}' AND reason = 'LOCK_TIMEOUT'", Cancel)).ShouldBe(1);

        Task<List<int>> StateAsync() =>
            EvidenceReader.RowsAsync(fleet.Store, "SELECT version FROM coordination.run ORDER BY run_id", row => row.GetInt32(0), Cancel);
    }

    [Fact]
    public async Task Old_workers_obey_locks_and_leave_a_step_with_records_to_a_new_worker()
    {
        await StartAsync("newhost", "oldworker1", "oldworker2");

        var counting = await fleet.SubmitAsync("records", "account/2");
        await SubmitAsync(20, "locks", "run");

        await Eventually.Until(
            async () => await fleet.EndedAsync(Cancel) == 20,
            LockFleet.MaxWait,
            "the runs without records to end",
            Cancel
        );
        await fleet.UntilAnyAsync($"coordination.step_claim WHERE run_id = '{counting}' AND needs_contract IS NOT NULL", Cancel);
        (await fleet.CountAsync($"faults.access_log WHERE run_id = '{counting}'", Cancel)).ShouldBe(0);
        await StartAsync("newworker");
        await SubmitAsync(12, "locks", "records", "run");
        (await SettledAsync()).Records.Count.ShouldBe(5);
    }

    [Fact]
    public async Task Hosts_and_workers_of_both_versions_never_run_a_locked_step_without_its_lock()
    {
        var old = await StartAsync("oldhost", "newhost", "oldworker", "newworker");

        await SubmitAsync(30, "locks", "records", "run");

        await fleet.UntilAnyAsync($"{Letters} AND reason <> 'UNSUPPORTED_VERSION'", Cancel);
        await old.StopAsync(Slot.StopsWithin, Cancel);
        await ParkedAsync(1);
        await fleet.RetryDeadLettersAsync();
        (await SettledAsync()).Holds.Where(change => change.IsHeld).DistinctBy(change => change.RunId).Count().ShouldBe(30);
    }

    /// <summary>Starts processes whose names tell their version and role, and returns the first.</summary>
    private async Task<Slot> StartAsync(params string[] names)
    {
        Slot[] slots =
        [
            .. names.Select(name =>
                fleet.Add(
                    name,
                    name.Contains("host", StringComparison.Ordinal) ? "host" : "worker",
                    program: name.StartsWith("old", StringComparison.Ordinal) ? released.Program : null
                )
            ),
        ];
        await fleet.UntilUpAsync(slots, Cancel);
        return slots[0];
    }

    private async Task ReplaceAsync(Slot slot, string by)
    {
        await slot.StopAsync(Slot.StopsWithin, Cancel);
        await StartAsync(by);
    }

    private async Task SubmitAsync(int runs, params string[] kinds)
    {
        for (var i = 0; i < runs; i++)
            await fleet.SubmitAsync(kinds[i % kinds.Length], Name);
    }

    /// <summary>Waits for dead letters, and prints what an operator sees of them.</summary>
    private async Task<List<(string Type, string Reason)>> ParkedAsync(int atLeast)
    {
        await Eventually.Until(async () => await fleet.CountAsync(Letters, Cancel) >= atLeast, LockFleet.MaxWait, "dead letters", Cancel);
        var letters = await EvidenceReader.RowsAsync(
            fleet.Store,
            $"SELECT message_type, reason, concat_ws(' | ', message_type, reason, attempts, detail, error) FROM {Letters} ORDER BY id",
            row => (Type: row.GetString(0), Reason: row.GetString(1), Shown: row.GetString(2)),
            Cancel
        );
        foreach (var (shown, count) in letters.CountBy(letter => letter.Shown))
            TestContext.Current.TestOutputHelper!.WriteLine($"{count} x {shown}");
        return [.. letters.Select(letter => (letter.Type.Replace("urn:message:", "", StringComparison.Ordinal), letter.Reason))];
    }

    private async Task<LockEvidence> SettledAsync()
    {
        await fleet.UntilSettledAsync(Cancel);
        var evidence = await LockTarget.ReadAsync(fleet.Store, Cancel);
        LockChecks.Check(evidence).ShouldBeEmpty();
        return evidence;
    }

    /// <summary>The node program of 0.2.0 with the agent of the lock suites.</summary>
    public sealed class Released : IAsyncLifetime
    {
        private EarlierVersion version = null!;

        public string Program => version.Program;

        public async ValueTask InitializeAsync() => version = await ReleasedTeller.BuildAsync("0.2.0", Cancel);

        public ValueTask DisposeAsync() => version.DisposeAsync();
    }
}
