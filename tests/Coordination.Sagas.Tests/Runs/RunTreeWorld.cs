using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;

namespace Coordination.Sagas.Tests.Runs;

/// <summary>
/// A tree of runs, their workers and the messages between them, driven by numbers. What a run knows of those that its steps have called it reads from their rows, as the
/// driver does.
/// </summary>
internal sealed class RunTreeWorld
{
    private const int MaxLevels = 3;
    private const int MaxRuns = 16;
    private readonly RunLimits limits = new() { UndoFor = TimeSpan.FromHours(2) };
    private readonly Queue<int> choices;
    private readonly List<Node> runs = [];
    private readonly List<(Node Run, IRunMessage Message)> messages = [];
    private readonly List<string> undone = [];
    private DateTimeOffset now = DateTimeOffset.UnixEpoch;

    public RunTreeWorld(IEnumerable<int> choices)
    {
        this.choices = new Queue<int>(choices);
        Start(caller: null, step: null, isCalledToUndo: false);
    }

    /// <summary>Things happen in any order.</summary>
    /// <param name="atMost">So many, unless nothing is left to do before.</param>
    public void Happen(int atMost)
    {
        while (atMost-- > 0 && HappensMore()) { }
    }

    /// <summary>Until nothing is left to do. No deadline passes: nobody may be forgotten.</summary>
    public void LetAllEnd()
    {
        var steps = 0;
        while (HappensMore())
            (++steps).ShouldBeLessThan(10_000);
    }

    private bool HappensMore()
    {
        var next = Next(5);
        if (next == 0 && choices.Count > 0 && !runs[0].State.IsTerminal && Next(4) == 0)
            Deliver(runs[0], new CancelRun { RunId = runs[0].Id, RequestedBy = "person" });
        else if (next > 2 || !DeliverAny())
            return Work() || DeliverAny() || Retry();
        return true;
    }

    /// <summary>No worker answers any more: the runs still tell each other how they stand, and their timers ring.</summary>
    public void LetTimersFire()
    {
        for (var steps = 0; ; steps++)
        {
            // A tree of 16 runs that retry for a week needs over 20,000 steps.
            steps.ShouldBeLessThan(100_000);
            if (DeliverAny())
                continue;
            var due = runs.SelectMany(run => RunTimers.Of(run.State).Select(timer => (Run: run, timer.Key, timer.Value))).ToList();
            if (due.Count == 0)
                break;
            Ring(due.MinBy(timer => timer.Value));
        }
        foreach (var run in runs)
        {
            run.Ends.ShouldBe(1);
            run.State.EndedAt.ShouldNotBeNull().ShouldBeLessThanOrEqualTo(run.State.DeadlineAt.AddSeconds(10));
        }
    }

    /// <summary>All that could be undone is, once; nothing is where there was no way back; and what was called in order to undo something stays.</summary>
    public void Check()
    {
        undone.ShouldBeUnique();
        foreach (var run in runs)
        {
            var state = run.State;
            run.Ends.ShouldBe(1, run.Name);
            state.IsActive.ShouldBeFalse(run.Name);
            if (!IsUndone(run) || IsPastPivot(run))
                undone.ShouldNotContain(work => work.StartsWith(run.Name + "/", StringComparison.Ordinal));
            else
                state.Steps.ShouldAllBe(step => step.Status != StepStatus.Done || !run.CanUndo(step.Id), run.Name);
        }
        CheckOrder();
    }

    /// <summary>What a step had called was undone before any step was that was done before it.</summary>
    private void CheckOrder()
    {
        foreach (var run in runs.Where(run => run is { Caller: not null, IsCalledToUndo: false }))
        {
            var caller = run.Caller!.State;
            var before = caller
                .Steps.Where(step => step.CompletedAs < (caller[run.Step!].CompletedAs ?? int.MaxValue))
                .Select(step => undone.IndexOf($"{run.Caller.Name}/{step.Id}"))
                .Where(index => index >= 0);
            var last = LastUndone(run);
            before.ShouldAllBe(index => last < index, run.Name);
        }
    }

    private int LastUndone(Node run) =>
        runs.Where(called => called.Caller == run && !called.IsCalledToUndo)
            .Select(LastUndone)
            .Append(undone.FindLastIndex(work => work.StartsWith(run.Name + "/", StringComparison.Ordinal)))
            .Max();

    private bool IsUndone(Node run) =>
        run.State.Ending is { Outcome: not (RunStatus.Completed or RunStatus.Partial) }
        || (run is { Caller: { } caller, IsCalledToUndo: false } && IsUndone(caller) && !IsPastPivot(caller));

    private bool IsPastPivot(Node run) =>
        run.State.Plan.Steps.Any(step => step.Pivot is true && run.State[step.Id].Status == StepStatus.Done)
        || runs.Any(called => called.Caller == run && !called.IsCalledToUndo && IsPastPivot(called));

    private int Next(int below) => choices.TryDequeue(out var choice) ? choice % below : below - 1;

    private Node Start(Node? caller, string? step, bool isCalledToUndo)
    {
        var depth = caller is null ? 0 : caller.Depth + 1;
        var steps = 1 + Next(3);
        var pivot = Next(12);
        var plan = new RunPlan
        {
            Name = "any",
            Steps =
            [
                .. Enumerable
                    .Range(0, steps)
                    .Select(i => new PlanStep
                    {
                        Id = $"s{i}",
                        AgentType = Plans.Agent,
                        DependsOn = i > 0 && Next(3) > 0 ? [$"s{i - 1}"] : null,
                        Retry = Plans.Attempts(1),
                        Optional = i != pivot && Next(6) == 0 ? true : null,
                        Pivot = i == pivot ? true : null,
                        // Behind a pivot none is allowed.
                        Compensation =
                            i < pivot && Next(4) > 0 ? new CompensationPlan { AgentType = Plans.Agent, Retry = Plans.Attempts(3) } : null,
                    }),
            ],
        };
        var run = new Node(runs.Count, caller, step, isCalledToUndo, depth);
        runs.Add(run);
        var submission = plan.Submit() with { RunId = run.Id };
        run.Take(CheckedRules.Start(submission, new RunContext(now, 0.5, limits) { Latest = caller?.State.DeadlineAt, Called = [] }));
        run.CallsOf = plan.Steps.ToDictionary(
            one => one.Id,
            _ => depth < MaxLevels && !isCalledToUndo && choices.Count > 0 ? Next(3) : 0,
            StringComparer.Ordinal
        );
        return run;
    }

    /// <summary>A worker does something for one of the steps that it has.</summary>
    private bool Work()
    {
        var ready = runs.SelectMany(run => run.State.Steps.Where(step => IsReady(run, step)).Select(step => (run, step))).ToList();
        if (ready.Count == 0)
            return false;
        var (at, one) = ready[Next(ready.Count)];
        var (id, attempt) = (one.Id, one.Attempt);
        now += TimeSpan.FromMilliseconds(1);
        if (one.Status == StepStatus.Compensating)
        {
            // Some undo by calling a run.
            if (
                at.Depth < MaxLevels
                && runs.Count < MaxRuns
                && Next(4) == 0
                && !runs.Exists(run => run.Caller == at && run.Step == id && run.IsCalledToUndo)
            )
                Start(at, id, isCalledToUndo: true);
            else
                Undo(at, id, attempt);
            return true;
        }
        var calls = CallsOf(at, id);
        if (at.Stopped.Contains((id, attempt)) && (calls.Exists(run => !run.State.IsTerminal) || Next(4) > 0))
            Fail(at, id, attempt, FailureClass.Cancelled);
        else if (CallsMore(at, id))
            Start(at, id, isCalledToUndo: false);
        else if (calls.Exists(run => run.State.Status != RunStatus.Completed) ? Next(3) > 0 : Next(7) == 0)
            Fail(at, id, attempt, FailureClass.Permanent);
        else
            Deliver(
                at,
                new StepCompleted
                {
                    RunId = at.Id,
                    StepId = id,
                    Attempt = attempt,
                    Output = Plans.Json("1"),
                }
            );
        return true;
    }

    /// <summary>A step that calls runs waits for all of them, unless it is stopped.</summary>
    private bool IsReady(Node run, StepState step) =>
        step.Status switch
        {
            StepStatus.Dispatched => run.Stopped.Contains((step.Id, step.Attempt))
                || CallsMore(run, step.Id)
                || CallsOf(run, step.Id).TrueForAll(called => called.State.IsTerminal),
            StepStatus.Compensating => runs.TrueForAll(called =>
                called.Caller != run || called.Step != step.Id || !called.IsCalledToUndo || called.State.IsTerminal
            ),
            _ => false,
        };

    private List<Node> CallsOf(Node run, string step) =>
        runs.FindAll(called => called.Caller == run && called.Step == step && !called.IsCalledToUndo);

    private bool CallsMore(Node run, string step) =>
        run.State.Status == RunStatus.Running && runs.Count < MaxRuns && CallsOf(run, step).Count < run.CallsOf[step];

    private void Undo(Node run, string step, int attempt)
    {
        // With a third failure the others would not wait for it any more.
        if (run.State[step].Failures < 2 && Next(5) == 0)
        {
            Fail(run, step, attempt, FailureClass.Transient);
            return;
        }
        undone.Add($"{run.Name}/{step}");
        Deliver(
            run,
            new StepCompensated
            {
                RunId = run.Id,
                StepId = step,
                Attempt = attempt,
            }
        );
    }

    private void Fail(Node run, string step, int attempt, string failureClass) =>
        Deliver(
            run,
            new StepFailed
            {
                RunId = run.Id,
                StepId = step,
                Attempt = attempt,
                Class = failureClass,
                Reason = ReasonCode.NonRetryable,
                IncidentId = "i",
            }
        );

    private bool DeliverAny()
    {
        if (messages.Count == 0)
            return false;
        var index = Next(messages.Count);
        var (run, message) = messages[index];
        messages.RemoveAt(index);
        Deliver(run, message);
        return true;
    }

    private bool Retry()
    {
        var due = runs.SelectMany(run => RunTimers.Of(run.State).Select(timer => (Run: run, timer.Key, timer.Value)))
            .Where(timer => timer.Key.Kind == RunTimerKind.Retry)
            .ToList();
        if (due.Count == 0)
            return false;
        Ring(due.MinBy(timer => timer.Value));
        return true;
    }

    private void Ring((Node Run, RunTimer Key, DateTimeOffset Value) timer)
    {
        now = timer.Value > now ? timer.Value : now;
        Deliver(
            timer.Run,
            new RunTimerDue
            {
                RunId = timer.Run.Id,
                Kind = timer.Key.KindName,
                StepId = timer.Key.StepId,
                Attempt = timer.Key.Attempt,
            }
        );
    }

    private void Deliver(Node run, IRunMessage message)
    {
        var before = run.State;
        var known = new RunContext(now, 0.5, limits)
        {
            IsCompensatedWithParent = message is UndoRun && run is { Caller.Row.Ending: { } ending } && ChildRows.Asks(ending, run.Id),
        };
        var decision = CheckedRules.Decide(before, message, known);
        if (decision.NeedsChildren)
            decision = CheckedRules.Decide(
                before,
                message,
                known with
                {
                    Called = [.. runs.Where(one => IsCalled(one, run)).Select(Found)],
                }
            );
        run.Take(decision);
        foreach (var action in decision.Actions)
        {
            switch (action)
            {
                case RunAction.StopChildren stop:
                    foreach (
                        var called in runs.Where(one => one.Caller == run && !one.State.IsTerminal && (stop.StepId ?? one.Step) == one.Step)
                    )
                        messages.Add((called, new CancelRun { RunId = called.Id, RequestedBy = run.Name }));
                    break;
                case RunAction.CompensateChild undo:
                    messages.Add((runs.Find(one => one.Id == undo.RunId)!, new UndoRun { RunId = undo.RunId, RequestedBy = run.Name }));
                    break;
            }
        }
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

    private static bool IsCalled(Node run, Node by) => run.Caller == by;

    private ChildRun Found(Node run)
    {
        var own = ChildRows.Of(run.Id, run.Step!, run.State.EndedAt, run.Row.Ending, run.Row.HistoryCount, (run.Row.Plan, run.Row.Steps));
        // Below a run that is being undone are runs that were called for that.
        var below = run.Row.Ending is null ? runs.Where(one => IsCalled(one, run)).Select(one => Found(one).Pivot) : [];
        return own with { Pivot = below.Append(own.Pivot).Max() };
    }

    private sealed class Node(int number, Node? caller, string? step, bool isCalledToUndo, int depth)
    {
        public Guid Id { get; } = new($"00000000-0000-4000-8000-{number:D12}");
        public string Name { get; } = $"run {number}";
        public Node? Caller => caller;
        public string? Step => step;
        public bool IsCalledToUndo => isCalledToUndo;
        public int Depth => depth;
        public RunState State { get; private set; } = null!;
        public RunSaga Row { get; private set; } = null!;

        /// <summary>How many runs each step calls.</summary>
        public Dictionary<string, int> CallsOf { get; set; } = [];
        public HashSet<(string, int)> Stopped { get; } = [];
        public int Ends { get; private set; }

        public bool CanUndo(string id) => State.Plan.Steps.First(one => one.Id == id).Compensation is not null;

        public void Take(Decision decision)
        {
            State = decision.Next;
            Row = new RunSaga { CorrelationId = Id, Status = $"{State.Status}" };
            Row.Store(State);
            Stopped.UnionWith(decision.Actions.OfType<RunAction.CancelStep>().Select(stop => (stop.StepId, stop.Attempt)));
            Ends += decision
                .Actions.OfType<RunAction.Publish>()
                .Count(sent => sent.Message is RunCompleted or RunPartial or RunFailed or RunCancelled or RunExpired);
        }
    }
}
