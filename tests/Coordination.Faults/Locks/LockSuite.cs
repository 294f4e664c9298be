using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;
using Coordination.Faults.Trees;
using Coordination.Testing;

namespace Coordination.Faults.Locks;

/// <summary>Runs compete for three names on two hosts and two workers, which are killed and frozen.</summary>
public sealed class LockSuite(LockSettings settings, Action<string> tell)
{
    private const int OpenRuns = 8;
    private const string Refusals = "faults.access_log WHERE NOT accepted";
    private static readonly string[] Names = ["account/1", "account/2", "account/3"];
    private static readonly string[] Kinds = ["locks", "records", "run"];
    private static readonly TimeSpan LongestFreeze = TimeSpan.FromSeconds(5);

    private readonly Random draw = new(settings.Seed);
    private readonly Dictionary<string, int> faults = new(StringComparer.Ordinal);
    private readonly long started = TimeProvider.System.GetTimestamp();

    private TimeSpan Elapsed => TimeProvider.System.GetElapsedTime(started);

    public async Task<TreeReport> RunAsync(CancellationToken ct)
    {
        await using var broker = await Broker.UndisturbedAsync(ct);
        await using var fleet = await LockFleet.StartAsync($"locks-seed{settings.Seed}", broker, ct);
        // The first host dies between reading the queues and its commit: once in the short form, and otherwise in every other life.
        Slot[] hosts =
        [
            fleet.Add(
                "host1",
                "host",
                life => life == 1 || (life % 2 == 1 && Elapsed < settings.Duration) ? AtL1(fleet, life).Environment : null
            ),
            fleet.Add("host2", "host"),
        ];
        Slot[] workers = [fleet.Add("worker1", "worker"), fleet.Add("worker2", "worker")];
        await fleet.UntilUpAsync([.. hosts, .. workers], ct);
        tell($"seed {settings.Seed}: the fleet is up after {Elapsed.TotalSeconds:0} s");

        List<Violation> violations = [];
        try
        {
            await FeedAsync(fleet, DisturbAsync(fleet, hosts, workers, ct), ct);
            tell($"seed {settings.Seed}: the faults have ended after {Elapsed.TotalSeconds:0} s");
            await fleet.UntilSettledAsync(ct);
        }
        catch (TimeoutException late)
        {
            violations.Add(new("LCK-09", late.Message));
        }

        var evidence = await LockTarget.ReadAsync(fleet.Store, ct);
        var refused = evidence.Accesses.Count(access => !access.IsAccepted);
        violations.AddRange(LockChecks.Check(evidence));
        if (refused == 0)
            violations.Add(new("reach", "the target has refused no token"));
        faults["kills at L1"] = Directory.GetFiles(fleet.Logs, "*.hit").Length;
        string[] facts =
        [
            $"{evidence.Runs.Count} runs, {evidence.Holds.Count(change => change.IsHeld)} grants, {evidence.Records.Count} versions of records; "
                + $"the target accepted {evidence.Accesses.Count - refused} calls and refused {refused}",
            string.Join(", ", faults.Select(fault => $"{fault.Value} {fault.Key}")),
        ];
        return new TreeReport(violations, facts, Elapsed);
    }

    private CrashLife AtL1(LockFleet fleet, int life) =>
        new("L1", "L1", new Random(settings.Seed + life).Next(10, 30), Path.Combine(fleet.Logs, $"L1-{life}.hit"));

    /// <summary>Keeps runs open until the faults have ended. Each has one name or two, in any order.</summary>
    private async Task FeedAsync(LockFleet fleet, Task disturbing, CancellationToken ct)
    {
        var plans = new Random(settings.Seed);
        while (!disturbing.IsCompleted)
        {
            for (var open = fleet.Submitted - await fleet.EndedAsync(ct); open < OpenRuns; open++)
            {
                string[] names = [.. Names];
                plans.Shuffle(names);
                await fleet.SubmitAsync(settings.HasLocks ? Kinds[fleet.Submitted % Kinds.Length] : "unlocked", names[..plans.Next(1, 3)]);
            }

            await Task.WhenAny(disturbing, Task.Delay(TimeSpan.FromMilliseconds(100), ct));
        }

        await disturbing;
    }

    private async Task DisturbAsync(LockFleet fleet, Slot[] hosts, Slot[] workers, CancellationToken ct)
    {
        do
        {
            await fleet.UntilUpAsync(workers, ct);
            await FreezeHolderAsync(fleet, workers, ct);
            await KillAsync(workers[draw.Next(2)], "kills of workers");
            if (Elapsed < settings.Duration)
            {
                await FreezeAsync(hosts[1].Current, () => Task.Delay(TimeSpan.FromSeconds(2), ct), "freezes of hosts");
                await ProgressAsync();
                await KillAsync(hosts[draw.Next(2)], "kills of hosts");
            }
        } while (Elapsed < settings.Duration);

        if (settings.HasLocks)
            await Eventually.Until(() => AtL1(fleet, 1).HasHappened, LockFleet.MaxWait, "a kill at L1", ct);

        Task KillAsync(Slot slot, string fault)
        {
            if (slot.Current is { IsUp: true } process)
            {
                process.Kill();
                Count(fault);
            }

            return ProgressAsync();
        }

        async Task ProgressAsync()
        {
            var goal = await fleet.EndedAsync(ct) + OpenRuns;
            await Eventually.Until(
                async () => await fleet.EndedAsync(ct) >= goal,
                LockFleet.MaxWait,
                $"further runs to end (see {fleet.Logs})",
                ct
            );
        }
    }

    /// <summary>Freezes a worker between a read and its write until another worker has taken the step over, and repeats that until the target refuses the write.</summary>
    private async Task FreezeHolderAsync(LockFleet fleet, Slot[] workers, CancellationToken ct)
    {
        var before = await fleet.CountAsync(Refusals, ct);
        await Eventually.Until(
            async () =>
            {
                var process = workers[draw.Next(2)].Current;
                var reads = $"""
                    faults.access_log r WHERE process = '{process.Name}' AND accepted AND written IS NULL
                    AND seq > (SELECT max(seq) - 100 FROM faults.access_log)
                    AND NOT EXISTS (SELECT FROM faults.access_log w WHERE w.seq > r.seq AND w.execution = r.execution)
                    """;
                if (await fleet.CountAsync(reads, ct) > 0)
                    await FreezeAsync(process, () => UntilReplacedAsync(reads), "freezes of workers");
                return !settings.HasLocks || await fleet.CountAsync(Refusals, ct) > before;
            },
            LockFleet.MaxWait,
            $"the target to refuse a frozen worker (see {fleet.Logs})",
            ct
        );

        // A worker that is frozen inside a transaction on its claim is not replaced.
        async Task UntilReplacedAsync(string reads)
        {
            var end = Elapsed + LongestFreeze;
            var unreplaced = $"{reads} AND token = (SELECT highest FROM faults.counter c WHERE c.name = r.name)";
            await Eventually.Until(
                async () => Elapsed > end || await fleet.CountAsync(unreplaced, ct) == 0,
                LockFleet.MaxWait,
                "a takeover",
                ct
            );
        }
    }

    private async Task FreezeAsync(NodeProcess process, Func<Task> meanwhile, string fault)
    {
        await process.FreezeAsync();
        await meanwhile();
        await process.ContinueAsync();
        Count(fault);
    }

    private void Count(string fault) => faults[fault] = faults.GetValueOrDefault(fault) + 1;
}
