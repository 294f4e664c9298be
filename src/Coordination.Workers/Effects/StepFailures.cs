using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>What did not succeed in this attempt, and what the agent has said about it: a step that claims to be complete without it is not.</summary>
internal sealed class StepFailures(StepJournal journal, Fallbacks fallbacks)
{
    private const int MostMissing = 20;
    private const string MissingSaid = "missing";

    private readonly Lock gate = new();
    private readonly Dictionary<string, EffectFailure> open = new(StringComparer.Ordinal);
    private readonly List<string> missing = [];

    /// <summary>How often an effect that has failed for good was asked for in this attempt.</summary>
    private readonly Dictionary<string, int> asked = new(StringComparer.Ordinal);

    /// <summary>Tools that have succeeded in this attempt so far. With parallel calls that depends on timing, so the library tells it to no model.</summary>
    private readonly SortedSet<string> working = new(StringComparer.Ordinal);

    /// <summary>What failed and was not said to be missing.</summary>
    public EffectFailure? Concealed
    {
        get
        {
            lock (gate)
            {
                return open.Values.FirstOrDefault();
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

    /// <summary>A failure of an effect, for the agent.</summary>
    public EffectFailure Of(EffectIntent intent, string code, bool retryable, TimeSpan? retryAfter = null, string? detail = null)
    {
        lock (gate)
        {
            var failure = new EffectFailure(intent.Tool.Id, code, retryable, retryAfter, detail)
            {
                StillWorks = [.. working],
                Key = intent.Key,
            };
            open[intent.Key] = failure;
            return failure;
        }
    }

    /// <summary>It has failed before. The second time the agent asks for the very same it is told that asking again is no way.</summary>
    public EffectFailure Again(EffectIntent intent, EffectState known)
    {
        int times;
        lock (gate)
        {
            times = asked[intent.Key] = asked.GetValueOrDefault(intent.Key) + 1;
        }

        var code = EffectRules.CodeOf(known);
        return times < 2
            ? Of(intent, code, retryable: false, detail: known.Detail)
            : Of(
                intent,
                ReasonCode.DuplicateFailure,
                retryable: false,
                detail: $"It failed with {code} ({known.Detail}); the same call is not made again: change its arguments or do without it."
            );
    }

    /// <summary>A failure that is no effect's own.</summary>
    public EffectFailure Add(string about, EffectFailure failure)
    {
        lock (gate)
        {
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

    /// <summary>A call has ended without saying whether it was done, so it may have been the fallback for a failed call.</summary>
    public void MayHaveActed()
    {
        lock (gate)
        {
            fallbacks.Followed(open.Values);
        }
    }

    /// <summary>The agent goes on with a result, of this attempt or of an earlier one.</summary>
    public void Rely(EffectState state)
    {
        lock (gate)
        {
            working.Add(state.Tool);
            if (state.Class != EffectClass.Pure || StopPlaces.IsModelCall(state.Tool))
            {
                fallbacks.Followed(open.Values);
            }
        }
    }

    /// <summary>The agent goes on without what has failed, and says what its result lacks.</summary>
    public void Miss(string what, EffectFailure? failure)
    {
        lock (gate)
        {
            Remove(one => failure is null || IsSame(one, failure)).ForEach(fallbacks.Record);
            if (missing.Count < MostMissing)
            {
                missing.Add(Text.Bounded(what, 500));
            }
        }

        journal.AddLater(journal.Decision(MissingSaid, journal.Sealed(what)) with { Code = failure?.Code ?? ReasonCode.Degraded });
    }

    /// <summary>The step's result no longer lacks anything because of this failure: a model was told of it, or it has become another call's failure.</summary>
    public void Handled(EffectFailure failure)
    {
        lock (gate)
        {
            Remove(one => IsSame(one, failure));
        }
    }

    /// <summary>Another model has answered instead of the one that failed.</summary>
    public void Replaced(EffectFailure failure)
    {
        lock (gate)
        {
            Remove(one => IsSame(one, failure)).ForEach(fallbacks.Record);
        }
    }

    /// <summary>Whether the agent has neither handled the failure nor declared what is missing.</summary>
    public bool IsOpen(EffectFailure failure)
    {
        lock (gate)
        {
            return open.Values.Any(one => IsSame(one, failure));
        }
    }

    private static bool IsSame(EffectFailure one, EffectFailure other) =>
        ReferenceEquals(one, other)
        || (one.Key is not null && one.Key == other.Key && (one.Code == other.Code || one.Code == ReasonCode.DuplicateFailure));

    /// <summary>The answer rests on nothing that has failed.</summary>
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
