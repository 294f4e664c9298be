using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Tracks an attempt's failed calls and what the agent has declared missing. A step cannot complete with a failure that it has not handled.</summary>
internal sealed class StepFailures(StepJournal journal)
{
    private const int MaxMissing = 20;

    private readonly Lock gate = new();
    private readonly Dictionary<string, EffectFailure> open = new(StringComparer.Ordinal);
    private readonly List<string> missing = [];
    private readonly UnseenFailures unseen = new(journal);

    /// <summary>How often this attempt has requested each permanently failed effect.</summary>
    private readonly Dictionary<string, int> asked = new(StringComparer.Ordinal);

    /// <summary>Tools that have succeeded in this attempt so far. With parallel calls that depends on timing, so the library tells it to no model.</summary>
    private readonly SortedSet<string> working = new(StringComparer.Ordinal);

    /// <summary>How the agent's language spells <see cref="AgentContext.Missing"/>.</summary>
    public string NameOfMissing { get; set; } = "context.Missing";

    /// <summary>
    /// Set for a compensation, whose completion says that money is back, and for a hosted agent, which has no code that
    /// could handle a failure.
    /// </summary>
    public bool RequiresDeclarations { get; set; }

    /// <summary>Whether the agent handles a certain failure by catching it. Otherwise it must declare what is missing.</summary>
    public bool CatchingHandles => journal.Defaults.CatchingHandles && !RequiresDeclarations;

    /// <summary>A failure that the agent has not declared, even if it has caught it.</summary>
    public EffectFailure? Undeclared
    {
        get
        {
            lock (gate)
            {
                return open.Values.FirstOrDefault(one => !unseen.IsCovered(one));
            }
        }
    }

    /// <summary>A failure that the agent has neither handled nor declared as missing, with the remedy in its message.</summary>
    public EffectFailure? Concealed
    {
        get
        {
            lock (gate)
            {
                return open.Values.FirstOrDefault(IsUnhandled) is { } failure ? new EffectFailure(failure, NameOfMissing) : null;
            }
        }
    }

    /// <summary>What the result lacks, in the agent's words.</summary>
    public IReadOnlyList<string> Missing
    {
        get
        {
            lock (gate)
            {
                return [.. missing];
            }
        }
    }

    /// <summary>Creates an effect's failure for the agent, and tracks it as open.</summary>
    public EffectFailure Of(
        EffectIntent intent,
        string code,
        bool retryable,
        TimeSpan? retryAfter = null,
        string? detail = null,
        RecordedError? error = null
    )
    {
        lock (gate)
        {
            var failure = new EffectFailure(error, intent.Tool.Id, code, retryable, retryAfter, detail)
            {
                StillWorks = [.. working],
                Key = intent.Key,
            };
            return Add(intent.Key, failure);
        }
    }

    /// <summary>Returns the failure of an effect that has failed before. From the second identical request on, it tells the agent not to repeat it.</summary>
    public EffectFailure Again(EffectIntent intent, EffectState known)
    {
        int times;
        lock (gate)
        {
            times = asked[intent.Key] = asked.GetValueOrDefault(intent.Key) + 1;
        }

        var code = EffectRules.CodeOf(known);
        var error = known.Status == EffectStatus.Failed && journal.Defaults.RecordsErrors ? RecordedError.Read(known.Result) : null;
        // A model's client may retry by itself, and must get the provider's error each time.
        return times < 2 || (CatchingHandles && intent.Ordinal > 0) || (intent.Model is not null && error is not null)
            ? Of(intent, code, retryable: false, detail: known.Detail, error: error)
            : Of(
                intent,
                ReasonCode.DuplicateFailure,
                retryable: false,
                detail: $"It failed with {code} ({known.Detail}); the same call is not made again: change its arguments or do without it."
            );
    }

    /// <summary>Tracks a failure that the history has recorded.</summary>
    public EffectFailure Replayed(EffectFailure failure)
    {
        lock (gate)
        {
            var about = failure.Key ?? failure.Tool;
            asked[about] = asked.GetValueOrDefault(about) + (failure.Retryable ? 0 : 1);
            return Add(about, failure);
        }
    }

    /// <summary>Tracks a failure as open. One that belongs to no single effect has a name instead of a key.</summary>
    public EffectFailure Add(string about, EffectFailure failure)
    {
        lock (gate)
        {
            unseen.Note(failure);
            return open[about] = failure;
        }
    }

    public void Succeeded(EffectState state)
    {
        lock (gate)
        {
            open.Remove(state.Key);
            working.Add(state.Tool);
        }
    }

    /// <summary>Notes a call with an unknown outcome, which may have been the fallback for a failed call.</summary>
    public void MayHaveActed()
    {
        lock (gate)
        {
            journal.Policy.ActedAfter(open.Values);
        }
    }

    /// <summary>Notes that the agent continues with a result, from this attempt or an earlier one.</summary>
    public void Rely(EffectState state)
    {
        lock (gate)
        {
            working.Add(state.Tool);
            if (state.Class != EffectClass.Pure || JournalKind.IsModelCall(state.Tool))
            {
                journal.Policy.ActedAfter(open.Values);
            }
        }
    }

    /// <summary>Records that the agent continues without the failed call, and what its result lacks.</summary>
    public void Miss(string what, EffectFailure? failure)
    {
        List<EffectFailure> declared;
        lock (gate)
        {
            declared = Remove(one => failure is null || IsSame(one, failure));
            declared.ForEach(journal.Policy.FellBack);
            if (missing.Count < MaxMissing)
            {
                missing.Add(Text.Bounded(what, 500));
            }
        }

        unseen.Declare(failure, declared);
        journal.AddLater(
            journal.Decision(JournalKind.MissingTool, journal.Sealed(what)) with
            {
                Code = failure?.Code ?? ReasonCode.Degraded,
                ArgsHash = EffectScope.Current?.Key,
            }
        );
    }

    /// <summary>Restores what the agent has declared inside calls that have succeeded, because a replay skips them.</summary>
    public void Restore(IEnumerable<JournalRecord> records, Func<string, EffectState?> find)
    {
        var declared = records.Where(record =>
            record is { Kind: JournalKind.Decision, Tool: JournalKind.MissingTool, ArgsHash: { } key }
            && find(key) is { Status: EffectStatus.Succeeded } call
            && call.CalledBy == (record.Attempt, record.Epoch)
        );
        lock (gate)
        {
            missing.AddRange(declared.Select(record => record.Detail).OfType<string>().Take(MaxMissing));
        }
    }

    /// <summary>Records what the result lacks although no call has failed for the agent. Only the first cause of each lack is kept.</summary>
    /// <param name="what">What the result lacks.</param>
    /// <param name="cause">Why it does.</param>
    /// <param name="inside">The key of the call whose function lacks it, so that a replay which skips that function restores it.</param>
    public void Degraded(string what, string? cause, string? inside = null)
    {
        var text = Text.Bounded($"{what}: {cause}", 500);
        lock (gate)
        {
            if (missing.Count >= MaxMissing || missing.Exists(known => known.StartsWith(what, StringComparison.Ordinal)))
            {
                return;
            }

            missing.Add(text);
        }

        journal.AddLater(journal.Decision(JournalKind.MissingTool, text) with { Code = ReasonCode.Degraded, ArgsHash = inside });
    }

    /// <summary>
    /// Notes that the step's code, or the function of a call, has returned. Returning is not catching: a framework may end a stream in silence at a
    /// model's failure, so only a later call or a declaration shows that the agent has handled it.
    /// </summary>
    /// <param name="function">The call's key; null for the step's code.</param>
    public void Returned(string? function)
    {
        List<EffectFailure> failed;
        lock (gate)
        {
            if (open.Count == 0 || !CatchingHandles)
            {
                return;
            }

            failed = [.. open.Values.Where(one => !one.Retryable && JournalKind.IsModelCall(one.Tool) && !unseen.IsCovered(one))];
        }

        if (failed.Find(one => unseen.IsLastIn(one, function)) is not { } last)
        {
            return;
        }

        journal.Scheduler.Settings.Warn(
            $"The agent has returned after a model call had failed with {last.Code}, and has made no further call. Its framework may have swallowed "
                + $"the error. Let the error propagate, or say what the result lacks with {NameOfMissing}."
        );
        if (journal.Defaults.ListsFailedModelCalls)
        {
            Degraded("a model's answer", $"{last.Code}: {last.Detail}", function);
        }
    }

    /// <summary>Adds what a child run's result lacks. It excuses no failure, and needs no journal record, because a replay reads the child run again.</summary>
    public void Inherit(string child, IEnumerable<string> lacks)
    {
        lock (gate)
        {
            var added = lacks.Select(lack => Text.Bounded($"child run '{child}', {lack}", 500)).Except(missing, StringComparer.Ordinal);
            missing.AddRange(added.Take(MaxMissing - missing.Count).ToList());
        }
    }

    /// <summary>The step's result no longer lacks anything because of this failure: a model was told of it, or a fallback is asked.</summary>
    public void Handled(EffectFailure failure)
    {
        lock (gate)
        {
            Remove(one => IsSame(one, failure));
        }
    }

    /// <summary>Closes the failure that has suspended a kept execution at this call, and that the agent has not seen.</summary>
    public void Forget(string? key)
    {
        lock (gate)
        {
            open.Remove(key ?? "");
        }
    }

    /// <summary>Closes and returns the open failures inside a call that has failed, and whose own failure replaces them.</summary>
    public List<EffectFailure> TakeInside(EffectScope call)
    {
        lock (gate)
        {
            return Remove(one => unseen.IsInside(one, call.Key));
        }
    }

    /// <summary>Another model has answered instead of the one that failed.</summary>
    public void Replaced(EffectFailure failure)
    {
        lock (gate)
        {
            Remove(one => IsSame(one, failure)).ForEach(journal.Policy.FellBack);
        }
    }

    /// <summary>Whether the agent has neither handled the failure nor declared what is missing.</summary>
    public bool IsOpen(EffectFailure failure)
    {
        lock (gate)
        {
            return open.Values.Any(one => IsSame(one, failure) && IsUnhandled(one));
        }
    }

    /// <summary>Notes that the agent acts after it has seen a failure. The record tells a restore that the failed call must not succeed now.</summary>
    public void FellBack(EffectFailure failure, bool isNew)
    {
        failure.HasFallback = CatchingHandles;
        if (CatchingHandles && isNew)
        {
            journal.AddLater(
                journal.Decision(JournalKind.FallbackTool, $"The step acts after {failure.Tool} has failed.") with
                {
                    Code = failure.Code,
                }
            );
        }
    }

    /// <summary>If the agent catches a retryable failure and performs no fallback, the step still waits for the backoff.</summary>
    private bool IsUnhandled(EffectFailure failure) =>
        !(CatchingHandles && (!failure.Retryable || failure.HasFallback)) && !unseen.IsCovered(failure);

    private static bool IsSame(EffectFailure one, EffectFailure other) =>
        ReferenceEquals(one, other)
        || (one.Key is not null && one.Key == other.Key && (one.Code == other.Code || one.Code == ReasonCode.DuplicateFailure));

    /// <summary>Clears the open failures, because an abstention or a recusal depends on none of them.</summary>
    public void Excuse()
    {
        lock (gate)
        {
            open.Clear();
        }
    }

    private List<EffectFailure> Remove(Predicate<EffectFailure> which)
    {
        var removed = open.Where(one => which(one.Value)).ToList();
        removed.ForEach(one => open.Remove(one.Key));
        return removed.ConvertAll(one => one.Value);
    }
}
