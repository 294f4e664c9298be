using System.Globalization;

namespace Coordination.Workers;

// Without strict replay, a stalled replay goes on, and each later call is checked for evidence of a harmful difference.
internal sealed partial class ScopeReplay
{
    /// <summary>Whether the code has left its recorded path, and no unrecorded await can lead it back.</summary>
    public bool HasDiverged => staged.Exists(entry => entry is Request { Origin: not null }) && Lag == TimeSpan.Zero;

    private bool ChecksEvidence => step.Settings is { IsStrict: false, IsOffline: false };

    public bool MayStart(PendingCall call) =>
        !ChecksEvidence || evidence.Against(call.Request) is not { } finding || IsAccepted(DifferenceOf(finding));

    /// <summary>Returns why the calls may not start. Later replays are held at the first difference, so that they pay for no further model call.</summary>
    public Nondeterminism Hold(List<PendingCall> blocked)
    {
        var finding = evidence.Against(blocked[0].Request)!;
        var fresh = evidence.FreshResults.Where(state => state.Number > finding.Required[^1].Number);
        Amend(AmendmentKind.Withdrawn, blocked.Where(call => !call.IsKnown).Select(call => call.Entry).Concat(fresh));
        Amend(AmendmentKind.Required, finding.Required);
        return DifferenceOf(finding);
    }

    /// <summary>Returns the recorded question whose text has changed, unless a fresh result explains the change.</summary>
    public RequestState? Reworded(Request question) =>
        Matcher.Reworded(question) is { } recorded && !evidence.FreshResults.Any(fresh => fresh.Number > recorded.Number) ? recorded : null;

    /// <summary>Whether the flow has left out a change of a shared record that this request would otherwise build on.</summary>
    public bool BypassesChange(Request request, RequestState? recorded) =>
        ChecksEvidence
        && request.Kind is RequestKind.RecordRead or RequestKind.RecordChange
        && (
            recorded is null
                ? IsOver || Matcher.Locate(request).Origin is not null
                : IsOver
                    && request.Kind == RequestKind.RecordRead
                    && Matcher.IsUnmatched(step.History.Find(int.Parse(recorded.Request.Value!, CultureInfo.InvariantCulture))!)
        );

    /// <summary>Undoes the changes that the replay has left out, of one shared record or of all. Returns why the step is held, if other code has read one.</summary>
    public Nondeterminism? UndoChanges(Request? actual)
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

        Amend(AmendmentKind.Withdrawn, missing);
        expected.ExceptWith(missing);
        return null;
    }

    private Nondeterminism DifferenceOf(DivergenceEvidence.Finding finding) =>
        DifferenceOf(finding.Expected, finding.Actual, ending: "", finding.Required);
}
