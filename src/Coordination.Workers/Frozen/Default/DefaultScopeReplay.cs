using System.Globalization;

namespace Coordination.Workers;

/// <summary>A stalled replay goes on, and each later call is checked for evidence of a harmful difference.</summary>
internal sealed class DefaultScopeReplay(StepScheduler step, string? scope, DefaultMatcher matcher) : ScopeReplay(step, matcher)
{
    private static readonly TimeSpan MaxWaitAfterDivergence = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(15);

    private readonly StepScheduler step = step;
    private readonly DefaultMatcher matcher = matcher;
    private readonly DivergenceEvidence evidence = new(step.History, matcher, scope, step.Settings);

    public override bool KeepsCallsInMemory => false;

    protected override bool WithdrawsLeftOut => !ChecksEvidence;

    private SchedulerSettings Settings => step.Settings;

    private bool ChecksEvidence => !Settings.IsOffline;

    /// <summary>Whether the code has left its recorded path, and no unrecorded await can lead it back.</summary>
    private bool HasDiverged => Staged.Any(entry => entry is Request { Origin: not null }) && Lag == TimeSpan.Zero;

    public override Request Locate(Request request) => matcher.Locate(request);

    public override bool Supersedes(Request request, RequestState? recorded, out Nondeterminism? difference)
    {
        difference = null;
        if (!BypassesChange(request, recorded))
        {
            return false;
        }

        Amend(AmendmentKind.Withdrawn, recorded is null ? [] : [recorded]);
        difference = UndoChanges(request);
        return true;
    }

    public override Nondeterminism? AfterCheckpoint(string checkpoint, Request skipped)
    {
        var difference = Nondeterminism.AfterCheckpoint(checkpoint, skipped);
        // An iteration that has got another one's id or model answer would act under new keys.
        if (skipped.Name == nameof(AgentContext.NewId) || (skipped.IsPrompt && Settings.KeepsModelAnswers))
        {
            return difference;
        }

        Settings.ReportDivergence(difference.Summary);
        return null;
    }

    public override bool MayCatchUp(TimeSpan quiet)
    {
        var excess = quiet - (HasDiverged ? MaxWaitAfterDivergence : Settings.Replay.MaxWait);
        return excess < TimeSpan.Zero || (excess < Lag * 2 && excess < MaxLag);
    }

    public override bool MayStart(PendingCall call) =>
        !ChecksEvidence || evidence.Against(call.Request) is not { } finding || IsAccepted(DifferenceOf(finding));

    /// <summary>
    /// Holds the step unless a parallel branch can still request the missing acts. Later replays are held at the first difference, so that they pay for no further
    /// model call.
    /// </summary>
    public override Nondeterminism? Blocked(List<PendingCall> blocked, IEnumerable<PendingCall> open, TimeSpan quiet)
    {
        var isActive =
            quiet < Settings.Replay.MaxWait
            || open.Any(call => call is { State: CallState.Running, Request.Kind: RequestKind.Read or RequestKind.Model });
        if (isActive && !(Settings.Now() > Settings.WaitEndsAt))
        {
            return null;
        }

        var finding = evidence.Against(blocked[0].Request)!;
        var fresh = evidence.FreshResults.Where(state => state.Number > finding.Required[^1].Number);
        Amend(AmendmentKind.Withdrawn, blocked.Where(call => !call.IsKnown).Select(call => call.Entry).Concat(fresh));
        Amend(AmendmentKind.Required, finding.Required);
        return DifferenceOf(finding);
    }

    /// <summary>The call may use half of its own and of the step's timeout for waits that can end by then.</summary>
    public override TimeSpan InPlaceUntil(Wait wait, TimeSpan until, TimeSpan halfOfCall)
    {
        var now = Settings.Now();
        // The child run may need the slot that its caller occupies.
        TimeSpan? forSlot = wait is Wait.ChildRuns && !Settings.Replay.HasFreeSlot() ? TimeSpan.FromSeconds(10) : null;
        var left = ((TimeSpan?[])[forSlot, halfOfCall - step.Elapsed, Settings.WaitEndsAt - now]).Min()!.Value;
        var isTooLong = Settings.Replay.SkipTo is not null || (wait is Wait.Timed && wait.EndsAt - now > left);
        return !isTooLong && step.Elapsed + left is var later && later > until ? later : until;
    }

    public override void SuspendedInCall(string tool) =>
        Settings.ReportDivergence($"The step was suspended inside a call of {tool}, which will run again from its first line.");

    public override bool DeliversAfterSuspension(PendingCall call) => call is { HasCalled: true, Request.Scope: null };

    public override Nondeterminism? Ended(IEnumerable<PendingCall> caught) => UndoChanges(actual: null);

    /// <summary>Returns the recorded question whose text has changed, unless a fresh result explains the change.</summary>
    public RequestState? Reworded(Request question) =>
        matcher.Reworded(question) is { } recorded && !evidence.FreshResults.Any(fresh => fresh.Number > recorded.Number) ? recorded : null;

    protected override bool Holds(bool wasHeld) => wasHeld;

    /// <summary>Whether the flow has left out a change of a shared record that this request would otherwise build on.</summary>
    private bool BypassesChange(Request request, RequestState? recorded) =>
        ChecksEvidence
        && request.Kind is RequestKind.RecordRead or RequestKind.RecordChange
        && (
            recorded is null
                ? IsOver || matcher.Locate(request).Origin is not null
                : IsOver
                    && request.Kind == RequestKind.RecordRead
                    && Matcher.IsUnmatched(step.History.Find(int.Parse(recorded.Request.Value!, CultureInfo.InvariantCulture))!)
        );

    /// <summary>Undoes the changes that the replay has left out, of one shared record or of all. Returns why the step is held, if other code has read one.</summary>
    private Nondeterminism? UndoChanges(Request? actual)
    {
        if (!ChecksEvidence || !Matcher.HasUnmatched)
        {
            return null;
        }

        var missing = Matcher
            .Unmatched.Where(state => state.Request.Kind is RequestKind.RecordRead or RequestKind.RecordChange)
            .Where(state => actual is null || state.Request.Name == actual.Name)
            .ToList();
        if (
            missing.FindAll(state => state.Request.Kind == RequestKind.RecordChange && IsBuiltOn(state)) is [var first, ..] required
            && DifferenceOf(first.Request, actual, "returns", required) is var difference
            && !IsAccepted(difference)
        )
        {
            Amend(AmendmentKind.Required, required);
            return difference;
        }

        Withdraw(missing);
        return null;
    }

    private Nondeterminism DifferenceOf(DivergenceEvidence.Finding finding) =>
        DifferenceOf(finding.Expected, finding.Actual, ending: "", finding.Required);
}
