namespace Coordination.Workers;

/// <summary>
/// Reopens the failed calls of a compensation or a clean-up after an operator has requested it again. A call stays failed if the agent has declared that
/// and acted since. If it has acted without declaring it, that act may have been a fallback, so a person decides.
/// </summary>
internal sealed class RepeatedReversals(SessionSettings settings, StepJournal journal, EffectLedger ledger) : IReversingChildren
{
    private readonly HashSet<(string? Name, string? Generation, string? Code)> noted = [];
    private StepHistory history = new();

    /// <summary>The last attempt before the operator's request; null without one.</summary>
    private int? RequestedAfter => (settings.Command as CompensateCommand)?.RequestedAfterAttempt;

    private IEnumerable<JournalRecord> ChildNotes =>
        ledger.Resumed.Where(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.ReversingChildTool });

    /// <summary>Removes the failures from the history, which would otherwise replay them. A new build may make other calls in their place.</summary>
    public void Amend(StepHistory recorded, Action<HistoryEntry> append)
    {
        history = recorded;
        if (RequestedAfter is null)
        {
            return;
        }

        var failed = history.Requests.Where(state => !state.IsWithdrawn && IsRepeated(state)).ToList();
        int[] retried = [.. failed.Where(state => state.Completion is not null).Select(state => state.Number)];
        int[] excused = [.. failed.Where(state => state is { IsExcused: false, Request.IsAct: true }).Select(state => state.Number)];
        if (retried.Length > 0)
        {
            // What has followed a failure need not follow the repeated call.
            var later = failed.SelectMany(state =>
                history.InScope(state.Request.Scope).Where(other => other.Number > state.CompletedAfter)
            );
            append(new Amendment(AmendmentKind.Retry, retried));
            append(new Amendment(AmendmentKind.FollowsRetry, [.. later.Select(state => state.Number).Distinct()]));
        }

        if (excused.Length > 0)
        {
            append(new Amendment(AmendmentKind.Excused, excused));
        }
    }

    /// <summary>Returns the record that reopens an effect; null if it stays as it is.</summary>
    public JournalRecord? Reopen(EffectIntent intent, EffectState? known)
    {
        if (known is null || !IsStuck(known))
        {
            return null;
        }

        var hasFailed = known.Status is EffectStatus.Failed or EffectStatus.NotDone or EffectStatus.Retryable;
        var isFollowed = hasFailed && known.Class != EffectClass.Pure && IsFollowed(known);
        if (isFollowed && IsDeclared(known))
        {
            return null;
        }

        var status = isFollowed ? EffectStatus.InDoubt : EffectRules.AfterUndo(known, intent.Tool);
        return journal.Record(JournalKind.Signal, intent) with
        {
            Status = EnumNames.Of(status),
            Detail =
                isFollowed ? JournalKind.MayHaveFallback
                : hasFailed ? JournalKind.Reopened
                : "An operator requested the compensation again.",
        };
    }

    public string GenerationOf(string name) => ChildNotes.LastOrDefault(record => record.Detail == name)?.ArgsHash ?? "";

    public string? NextGeneration(string name, RunInfo end) =>
        end is { Status: not RunInfo.Completed, StandingActs.Count: 0, NotCompensated.Count: 0, ErasedAt: null } && MayReplace(name)
            ? $"\nagain after {RequestedAfter}"
            : null;

    public void NoteChild(string name, string generation, bool hasFailed)
    {
        var code = hasFailed ? JournalKind.FailedChildCode : null;
        lock (noted)
        {
            if (noted.Count == 0)
            {
                noted.UnionWith(ChildNotes.Select(record => (record.Detail, (string?)(record.ArgsHash ?? ""), record.Code)));
            }

            if (noted.Add((name, generation, code)))
            {
                journal.AddLater(journal.Decision(JournalKind.ReversingChildTool, name) with { ArgsHash = generation, Code = code });
            }
        }
    }

    private bool MayReplace(string name) =>
        ChildNotes.LastOrDefault(record => record.Detail == name) is { Code: JournalKind.FailedChildCode } failure
        && failure.Attempt <= RequestedAfter
        && !HasActedAfter(failure, own: null);

    private bool IsRepeated(RequestState state) =>
        state.Request switch
        {
            { Kind: RequestKind.ChildRun, Name: var name } => MayReplace(name),
            // An undo has failed in doubt, and a person has resolved it since.
            { Key: { } key }
                when settings.UndoesEffects
                    && state.Completion is { Threw: true }
                    && ledger.Find(key) is { Status: EffectStatus.Succeeded or EffectStatus.NotDone } => true,
            { Key: { } key } when ledger.Find(key) is { } known => IsStuck(known) && !(IsFollowed(known) && IsDeclared(known)),
            // A gate has refused the call.
            _ => state.Completion?.Failure is not null && !HasActedAfter(state),
        };

    /// <summary>Whether the effect had not succeeded before the request, and no operator has resolved it.</summary>
    private bool IsStuck(EffectState known) =>
        known.LastAttempt <= RequestedAfter
        && known.Status switch
        {
            EffectStatus.Failed or EffectStatus.Retryable => true,
            EffectStatus.NotDone => known.Code is not null || known.Failures > 0,
            EffectStatus.Unknown or EffectStatus.InDoubt or EffectStatus.GivenUp => known.Class != EffectClass.Irreversible
                && known.Detail != JournalKind.MayHaveFallback,
            _ => false,
        };

    /// <summary>The history knows which calls were parallel. A step without one has only the order of its journal.</summary>
    private bool IsFollowed(EffectState known) =>
        history.Find(known.Key) is { FirstCompletedAfter: not null } state
            ? HasActedAfter(state)
            : ledger.Resumed.LastOrDefault(record => record.Key == known.Key && record.Kind == JournalKind.Outcome) is { } failure
                && HasActedAfter(failure, known);

    private bool IsDeclared(EffectState known) =>
        ledger
            .Resumed.SkipWhile(record => record.Key != known.Key)
            .Any(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.MissingTool } && record.Code == known.Code);

    private bool HasActedAfter(RequestState failure) =>
        !settings.UndoesEffects
        && history
            .InScope(failure.Request.Scope)
            .Any(later =>
                later.Number > failure.CompletedAfter
                && later.Request.IsAct
                && later.Request.Key != failure.Request.Key
                && (later.Request.Kind != RequestKind.Effect || MayHaveActed(later.Request.Key))
            );

    private bool HasActedAfter(JournalRecord failure, EffectState? own) =>
        !settings.UndoesEffects
        && ledger
            .Resumed.SkipWhile(record => !ReferenceEquals(record, failure))
            .Any(record =>
                record is { Kind: JournalKind.Decision, Tool: JournalKind.ReversingChildTool, Code: null }
                    ? !ChildNotes.Any(note =>
                        note.Code is JournalKind.FailedChildCode && (note.Detail, note.ArgsHash) == (record.Detail, record.ArgsHash)
                    )
                    : record.Kind == JournalKind.Intent
                        && MayHaveActed(record.Key)
                        && (own is null || !NestedEffects.IsInside(own, record.Key!))
            );

    private bool MayHaveActed(string? key) => key is not null && ledger.Find(key) is { } effect && PerformedEffects.MayHaveActed(effect);
}
