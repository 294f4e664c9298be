using System.Collections.Immutable;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;

namespace Coordination.Sagas.Tests.Runs;

/// <summary>Drives one run by hand: says what happens, keeps state, timers and everything that was decided.</summary>
internal sealed class RunScript
{
    private readonly RunLimits limits;

    public RunScript(RunPlan plan, RunLimits? limits = null, double jitter = 0.5, DateTimeOffset? startAt = null)
    {
        this.limits = limits ?? new RunLimits();
        Jitter = jitter;
        Submission = plan.Submit() with { StartAtUnixMs = startAt?.ToUnixTimeMilliseconds() };
        State = null!;
        Apply(CheckedRules.Start(Submission, Context));
    }

    public SubmitRun Submission { get; }
    public RunState State { get; set; }
    public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;
    public double Jitter { get; set; }
    public Dictionary<RunTimer, DateTimeOffset> Timers { get; } = [];
    public List<RunAction> All { get; } = [];

    /// <summary>Actions of the last decision.</summary>
    public IReadOnlyList<RunAction> Last { get; private set; } = [];
    public string? Refusal { get; private set; }

    public IReadOnlyList<string> Sent => [.. Last.OfType<RunAction.Dispatch>().Select(d => $"{d.StepId}/{d.Attempt}")];
    public IReadOnlyList<string> Undoing => [.. Last.OfType<RunAction.Compensate>().Select(d => $"{d.StepId}/{d.Attempt}")];
    public IReadOnlyList<string> Stopping =>
        [.. Last.OfType<RunAction.CancelStep>().Select(d => $"{d.StepId}/{d.Attempt}{(d.Force ? " force" : "")}")];
    public IReadOnlyList<IRunMessage> Terminal =>
        [
            .. All.OfType<RunAction.Publish>()
                .Select(p => p.Message)
                .Where(m => m is RunCompleted or RunPartial or RunFailed or RunCancelled or RunExpired),
        ];

    /// <summary>Where the attempt stands whose timer fires.</summary>
    public AttemptPoll Poll { get; set; }

    /// <summary>Attempts that nobody has begun.</summary>
    public HashSet<(string, int)> NotBegun { get; } = [];

    /// <summary>The runs that its steps have called, as they stand.</summary>
    public List<ChildRun> Called { get; } = [];

    /// <summary>The run that has called this one has asked it to undo itself.</summary>
    public bool IsCompensatedWithParent { get; set; }

    public bool HasEnforcedBudget { get; set; }

    /// <summary>What the steps' journals say.</summary>
    public Dictionary<JournalKey, StepEffects> Journals { get; } = [];

    private RunTimer? fired;

    private RunContext Context =>
        new(Now, Jitter, limits)
        {
            Poll = Poll,
            HasEnforcedBudget = HasEnforcedBudget,
            Journals = Journals.ToImmutableDictionary(),
            IsCompensatedWithParent = IsCompensatedWithParent,
        };

    public RunScript Receive(IRunMessage message)
    {
        // Called runs ring a timer before its time.
        if (message is RunTimerDue due && RunTimer.Parse(due.Kind) is { } kind)
            fired = new RunTimer(kind, due.StepId, due.Attempt);
        var decision = Decide(message, Context);
        // As the driver: what nobody has begun is taken back, and the decision made again.
        var withdrawn = decision
            .Actions.OfType<RunAction.CancelStep>()
            .Select(s => (s.StepId, s.Attempt))
            .Where(NotBegun.Contains)
            .ToHashSet();
        Apply(withdrawn.Count == 0 ? decision : Decide(message, Context with { Withdrawn = withdrawn }));
        return this;
    }

    private Decision Decide(IRunMessage message, RunContext known) =>
        CheckedRules.Decide(State, message, known) is { NeedsChildren: false } decision
            ? decision
            : CheckedRules.Decide(State, message, known with { Called = [.. Called] });

    public RunScript Complete(string step, string output = "{}", int? attempt = null) =>
        Receive(
            new StepCompleted
            {
                RunId = State.RunId,
                StepId = step,
                Attempt = attempt ?? State[step].Attempt,
                Output = Plans.Json(output),
            }
        );

    public RunScript FailStep(
        string step,
        string failureClass = FailureClass.Permanent,
        int? attempt = null,
        string reason = ReasonCode.NonRetryable
    ) =>
        Receive(
            new StepFailed
            {
                RunId = State.RunId,
                StepId = step,
                Attempt = attempt ?? State[step].Attempt,
                Class = failureClass,
                Reason = reason,
                IncidentId = "i1",
                Compensating = State[step].Status == StepStatus.Compensating ? true : null,
            }
        );

    public RunScript Compensated(string step) =>
        Receive(
            new StepCompensated
            {
                RunId = State.RunId,
                StepId = step,
                Attempt = State[step].Attempt,
            }
        );

    public RunScript Ask(string step, string question, long? deadlineMs = null) =>
        Receive(
            new InputRequired
            {
                RunId = State.RunId,
                StepId = step,
                Attempt = State[step].Attempt,
                QuestionId = question,
                Question = "?",
                DeadlineMs = deadlineMs,
            }
        );

    public RunScript Answer(string step, string question, string answer = "true") =>
        Receive(
            new InputAnswered
            {
                RunId = State.RunId,
                StepId = step,
                QuestionId = question,
                Answer = Plans.Json(answer),
                AnsweredBy = "person",
            }
        );

    public RunScript Cancel(bool force = false) =>
        Receive(
            new CancelRun
            {
                RunId = State.RunId,
                RequestedBy = "person",
                Force = force,
            }
        );

    /// <summary>Moves the clock to the next timer and lets it fire.</summary>
    public RunScript FireNext()
    {
        var (timer, due) = Timers.OrderBy(t => t.Value).ThenBy(t => t.Key.Kind).ThenBy(t => t.Key.StepId, StringComparer.Ordinal).First();
        return Fire(timer, due);
    }

    /// <summary>Lets the run look after the attempt in hand of this step; looks after others come before.</summary>
    public RunScript LookAfter(string step)
    {
        while (RunTimers.NextToPoll(State)?.Id != step)
            Fire(RunTimerKind.Look);
        return Fire(RunTimerKind.Look);
    }

    /// <summary>Moves the clock to this timer and lets it fire.</summary>
    public RunScript Fire(RunTimerKind kind, string? step = null) =>
        Timers.Single(t => t.Key.Kind == kind && t.Key.StepId == step) is var t ? Fire(t.Key, t.Value) : this;

    /// <summary>Lets the clock run until the attempt in hand is given up.</summary>
    public RunScript GiveUp(string step)
    {
        var (attempt, status) = (State[step].Attempt, State[step].Status);
        while (State[step].Attempt == attempt && State[step].Status == status)
            LookAfter(step);
        return this;
    }

    public RunScript Wait(TimeSpan time)
    {
        Now += time;
        return this;
    }

    public RunScript Fire(RunTimer timer, DateTimeOffset due)
    {
        Now = due > Now ? due : Now;
        Timers.Remove(timer);
        return Receive(
            new RunTimerDue
            {
                RunId = State.RunId,
                Kind = timer.KindName,
                StepId = timer.StepId,
                Attempt = timer.Attempt,
            }
        );
    }

    private void Apply(Decision decision)
    {
        State = decision.Next;
        Last = decision.Actions;
        Refusal = decision.Refusal;
        All.AddRange(decision.Actions);
        foreach (var action in decision.Actions)
        {
            switch (action)
            {
                case RunAction.SetTimer set:
                    // One that has fired may still be stored: the new one takes its place.
                    (Timers.TryAdd(set.Timer, Now + set.Delay) || set.Timer == fired).ShouldBeTrue();
                    Timers[set.Timer] = Now + set.Delay;
                    break;
                case RunAction.MoveTimer move:
                    Timers.ContainsKey(move.Timer).ShouldBeTrue();
                    Timers[move.Timer] = Now + move.Delay;
                    break;
                case RunAction.ClearTimer clear:
                    (Timers.Remove(clear.Timer) || clear.Timer == fired).ShouldBeTrue();
                    break;
            }
        }
    }
}
