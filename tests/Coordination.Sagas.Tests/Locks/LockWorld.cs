using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Locks;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;
using Coordination.Sagas.Tests.Runs;

namespace Coordination.Sagas.Tests.Locks;

/// <summary>
/// Runs that compete for three names, with child runs, failures, cancellations, forced releases and messages in any order. No deadline ever passes, so a deadlock
/// leaves a run unfinished. Who may work together is derived from the plans and the call tree, not from the lock table.
/// </summary>
internal sealed class LockWorld(int seed, bool losesWakeUps)
{
    private const int MaxRuns = 12;
    private static readonly string[] All = ["a", "b", "c"];
    private static readonly RunLimits Limits = new();
    private readonly Random random = new(seed);
    private readonly MemoryLocks table = new();
    private readonly List<Node> runs = [];
    private readonly List<(Node Run, IRunMessage Message)> messages = [];
    private readonly Dictionary<string, int> increments = All.ToDictionary(name => name, _ => 0, StringComparer.Ordinal);
    private DateTimeOffset now = DateTimeOffset.UnixEpoch;
    private int disturbances = 4;

    /// <summary>The history events that occurred, and further cases that the world is meant to reach.</summary>
    public HashSet<string> Seen { get; } = new(StringComparer.Ordinal);

    public async Task RunAsync()
    {
        for (var roots = 2 + random.Next(3); roots > 0; roots--)
            await StartAsync(caller: null, step: null, isForUndo: false);
        for (var moves = 0; await MoveAsync(); moves++)
        {
            moves.ShouldBeLessThan(5_000);
            CheckExclusion();
        }

        runs.Where(run => run.State.IsActive).ShouldBeEmpty();
        table.Rows.ShouldBeEmpty();
        foreach (var name in All)
            (table.Read([name])[name].Value?.GetInt32() ?? 0).ShouldBe(increments[name]);
    }

    private async Task<bool> MoveAsync()
    {
        now += TimeSpan.FromMilliseconds(1);
        if (disturbances > 0 && random.Next(20) == 0)
        {
            disturbances--;
            await DisturbAsync();
            return true;
        }
        return (random.Next(2) == 0 && await DeliverAnyAsync())
            || await WorkAsync()
            || await DeliverAnyAsync()
            || await RetryAsync()
            || Sweep();
    }

    private async Task DisturbAsync()
    {
        var run = Pick(runs);
        var holds = RunTimers.Of(run.State).Keys.Where(timer => timer.Kind == RunTimerKind.Hold).ToList();
        switch (random.Next(4))
        {
            case 0 when holds.Count > 0:
                await FireAsync(run, Pick(holds));
                break;
            case 1 when table.Rows.Find(row => row.RunId == run.Id && row is { IsGranted: true, IsClosed: false }) is { } held:
                table.Change(row => row == held, row => row with { ReleasedBy = "ana" });
                Wake(run.Id);
                break;
            case 2:
                await DeliverAsync(run, new UndoRun { RunId = run.Id, RequestedBy = "ana" });
                break;
            default:
                await DeliverAsync(
                    run,
                    new CancelRun
                    {
                        RunId = run.Id,
                        RequestedBy = "ana",
                        Force = random.Next(3) == 0,
                    }
                );
                break;
        }
    }

    /// <summary>Without lost wake-ups, only the end of a lock delay may need the sweep.</summary>
    private bool Sweep()
    {
        var hadClosed = table.Rows.RemoveAll(row => row.IsClosed) > 0;
        var due = LockQueue
            .Grantable(table.Rows)
            .Union(table.Rows.Where(row => row.ReleasedBy is not null).Select(row => row.RunId))
            .ToList();
        (due.Count == 0 || hadClosed || losesWakeUps).ShouldBeTrue("a release woke no waiter");
        due.ForEach(Wake);
        if (hadClosed)
            Seen.Add("lock delay");
        return due.Count > 0;
    }

    private void Wake(Guid run)
    {
        if (!losesWakeUps || random.Next(3) > 0)
            messages.Add(
                (
                    runs.Find(one => one.Id == run)!,
                    new RunTimerDue
                    {
                        RunId = run,
                        Kind = LockWake.Kind,
                        Attempt = 0,
                    }
                )
            );
    }

    /// <summary>Two attempts may work under one name only if one's holders are the first of the other's.</summary>
    private void CheckExclusion()
    {
        var working = runs.SelectMany(run =>
                run.State.Steps.Where(RunTimers.IsUnderWay).Select(step => run.Holders(step.Id, step.Status == StepStatus.Compensating))
            )
            .Where(holders => holders.Count > 0)
            .ToList();
        foreach (var (one, other) in working.SelectMany(one => working.Select(other => (one, other))))
        {
            if (one[^1].Names.Intersect(other[^1].Names, StringComparer.Ordinal).Any())
                one.Zip(other).Where(pair => pair.First.Id != pair.Second.Id).ShouldBeEmpty();
        }
    }

    private async Task StartAsync(Node? caller, string? step, bool isForUndo)
    {
        var above = caller?.Holders(step!, isForUndo) ?? [];
        var allowed = above.Count > 0 ? above[^1].Names : All;
        var own = random.Next(4) == 0 ? Some(allowed) : null;
        var plan = Plans.Of([
            .. Enumerable
                .Range(0, 1 + random.Next(3))
                .Select(i =>
                    Plans.Step($"s{i}", i > 0 && random.Next(2) == 0 ? [$"s{i - 1}"] : []) with
                    {
                        // Now and then a step names what its holder does not allow.
                        Locks = random.Next(2) == 0 ? Some(random.Next(20) == 0 ? All : own ?? allowed) : null,
                        Records = random.Next(3) == 0 ? [Pick(own ?? allowed)] : null,
                        Retry = Plans.Attempts(2),
                        Optional = random.Next(6) == 0 ? true : null,
                        Compensation =
                            random.Next(3) > 0 ? new CompensationPlan { AgentType = Plans.Agent, Retry = Plans.Attempts(2) } : null,
                    }
                ),
        ]) with
        {
            Locks = own,
        };
        var run = new Node(runs.Count, caller, step, above);
        runs.Add(run);
        var row = new RunSaga();
        if (caller is not null)
            row.Store(caller.State);
        var known = new RunContext(now, 0.5, Limits)
        {
            Called = [],
            Outer = row.Locks is null ? null : ParentRun.HolderOf(step!, row.Steps, row.Locks),
        };
        await DecideAsync(run, facts => CheckedRules.Start(plan.Submit() with { RunId = run.Id }, facts), known, isWake: false);
    }

    private async Task<bool> WorkAsync()
    {
        var ready = runs.SelectMany(run =>
                run.State.Steps.Where(step => RunTimers.IsUnderWay(step) && IsReady(run, step)).Select(step => (run, step))
            )
            .ToList();
        if (ready.Count == 0)
            return false;
        var (at, one) = Pick(ready);
        var (undo, isStopped) = (one.Status == StepStatus.Compensating, at.Stopped.Contains((one.Id, one.Attempt)));
        if (!isStopped && (undo || at.State.Ending is null) && runs.Count < MaxRuns && random.Next(4) == 0)
        {
            for (var parallel = 1 + random.Next(2); parallel > 0; parallel--)
                await StartAsync(at, one.Id, undo);
            return true;
        }
        var changed = one.Records?.ToDictionary(
            record => record.Key,
            record => JsonSerializer.SerializeToElement((record.Value.Value?.GetInt32() ?? 0) + 1),
            StringComparer.Ordinal
        );
        if (isStopped || random.Next(5) == 0)
        {
            var failureClass = random.Next(2) == 0 ? FailureClass.Transient : FailureClass.Permanent;
            await DeliverAsync(
                at,
                new StepFailed
                {
                    RunId = at.Id,
                    StepId = one.Id,
                    Attempt = one.Attempt,
                    Class = failureClass,
                    Reason = ReasonCode.NonRetryable,
                    IncidentId = "i",
                }
            );
            return true;
        }
        foreach (var name in changed?.Keys.ToList() ?? [])
            increments[name]++;
        await DeliverAsync(
            at,
            undo
                ? new StepCompensated
                {
                    RunId = at.Id,
                    StepId = one.Id,
                    Attempt = one.Attempt,
                    Records = changed,
                }
                : new StepCompleted
                {
                    RunId = at.Id,
                    StepId = one.Id,
                    Attempt = one.Attempt,
                    Output = Plans.Json("1"),
                    Records = changed,
                }
        );
        return true;
    }

    /// <summary>A step waits for its child runs, unless it is stopped.</summary>
    private bool IsReady(Node run, StepState step) =>
        run.Stopped.Contains((step.Id, step.Attempt))
        || runs.TrueForAll(child => child.Caller != run || child.Step != step.Id || child.State.IsTerminal);

    private async Task<bool> DeliverAnyAsync()
    {
        if (messages.Count == 0)
            return false;
        var next = Pick(messages);
        messages.Remove(next);
        await DeliverAsync(next.Run, next.Message);
        return true;
    }

    private async Task<bool> RetryAsync()
    {
        // A deferred compensation postpones itself for as long as another one waits, so the sweep must have its turn too.
        if (random.Next(2) == 0 && Sweep())
            return true;
        var due = runs.SelectMany(run =>
                RunTimers.Of(run.State).Keys.Where(timer => timer.Kind == RunTimerKind.Retry).Select(timer => (run, timer))
            )
            .ToList();
        if (due.Count == 0)
            return false;
        var (at, one) = Pick(due);
        await FireAsync(at, one);
        return true;
    }

    private Task FireAsync(Node run, RunTimer timer) =>
        DeliverAsync(
            run,
            new RunTimerDue
            {
                RunId = run.Id,
                Kind = timer.KindName,
                StepId = timer.StepId,
                Attempt = timer.Attempt,
            }
        );

    private async Task DeliverAsync(Node run, IRunMessage message)
    {
        var before = run.State;
        var known = new RunContext(now, 0.5, Limits)
        {
            IsCompensatedWithParent = run.Caller?.State.Called.Any(one => one.RunId == run.Id && one.IsAsked is true) is true,
            Called = [.. runs.Where(child => child.Caller == run).Select(child => child.AsChild)],
        };
        await DecideAsync(run, facts => CheckedRules.Decide(before, message, facts), known, message is RunTimerDue { Kind: LockWake.Kind });
        if (run.Caller is { } caller && RunDriver.NotifiesCaller(before, run.State, message))
            messages.Add(
                (
                    caller,
                    new RunTimerDue
                    {
                        RunId = caller.Id,
                        Kind = new RunTimer(RunTimerKind.Called).KindName,
                        Attempt = 0,
                    }
                )
            );
    }

    private async Task DecideAsync(Node run, Func<RunContext, Decision> decide, RunContext known, bool isWake)
    {
        var locking = new RunLocking(run.Id, run.State, isWake, names => new(table.Load(run.Id, names)), names => new(table.Read(names)));
        // Some attempts turn out not to have started when they are cancelled.
        known = known with
        {
            Withdrawn = (run.State?.Steps ?? [])
                .Where(step => random.Next(4) == 0 && !runs.Exists(child => child.Caller == run && child.Step == step.Id))
                .Select(step => (step.Id, step.Attempt))
                .ToHashSet(),
        };
        var decision = decide(known);
        while (await locking.ApplyAsync(decision, known) is { } more)
            decision = decide(known = more);
        table.Store(run.Id, locking.Changes);
        run.State = decision.Next;
        locking.Changes.ToWake.ToList().ForEach(Wake);
        foreach (var action in decision.Actions)
            Carry(run, action);
    }

    private void Carry(Node run, RunAction action)
    {
        switch (action)
        {
            case RunAction.Record { Entry: var entry }:
                entry.Sequence.ShouldBe(++run.Entries);
                Seen.Add(
                    $"{entry.Type}{(entry.StepId is null ? " of a run" : "")}{(run.State.Locks?.Outer is null ? "" : " below a holder")}"
                );
                break;
            case RunAction.WriteRecord { Version: var written }:
                table.Write(written.Name, written.Version, written.Value);
                break;
            case RunAction.CancelStep stop:
                run.Stopped.Add((stop.StepId, stop.Attempt));
                break;
            case RunAction.StopChildren stop:
                foreach (
                    var child in runs.Where(one => one.Caller == run && !one.State.IsTerminal && (stop.StepId ?? one.Step) == one.Step)
                )
                    messages.Add(
                        (
                            child,
                            new CancelRun
                            {
                                RunId = child.Id,
                                RequestedBy = "parent",
                                Force = stop.Force,
                            }
                        )
                    );
                break;
            case RunAction.CompensateChild undo:
                messages.Add((runs.Find(one => one.Id == undo.RunId)!, new UndoRun { RunId = undo.RunId, RequestedBy = "parent" }));
                break;
        }
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    private string[] Some(IReadOnlyList<string> names) => [Pick(names), .. random.Next(2) == 0 ? (string[])[Pick(names)] : []];

    private sealed record Holder(string Id, IReadOnlyList<string> Names);

    private sealed class Node(int number, Node? caller, string? step, List<Holder> above)
    {
        public Guid Id { get; } = new($"00000000-0000-4000-8000-{number:D12}");
        public Node? Caller => caller;
        public string? Step => step;
        public RunState State { get; set; } = null!;
        public int Entries { get; set; }
        public HashSet<(string, int)> Stopped { get; } = [];

        public ChildRun AsChild =>
            new(
                Id,
                step!,
                State.EndedAt,
                State.EndedAt is null ? CompensationState.Unfinished : State.Ending?.Standing ?? CompensationState.Done,
                PivotState.Ahead,
                State.HistoryCount
            );

        /// <summary>The holders that the plans declare for an attempt, the outermost first.</summary>
        public List<Holder> Holders(string id, bool undo)
        {
            List<Holder> holders = [.. above, .. State.Plan.Locks is { } own ? (Holder[])[new($"{number}", own)] : []];
            var planned = State.Plan.Steps.First(one => one.Id == id);
            IReadOnlyList<string> names =
                undo && holders.Count > 0 ? holders[^1].Names : [.. planned.Locks ?? [], .. planned.Records ?? []];
            return names.Count == 0 ? holders : [.. holders, new($"{number} {id} {undo}", names)];
        }
    }
}
