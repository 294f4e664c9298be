using System.Globalization;

namespace Coordination.Workers;

/// <summary>
/// Records the backoffs that an agent did not wait for. The agent used a fallback, for example paid at another bank, so a replay must throw the same
/// failure instead of making the retry that is due by then.
/// </summary>
internal sealed class Fallbacks(StepJournal journal)
{
    private readonly Lock gate = new();
    private readonly List<JournalRecord> earlier = [];
    private readonly HashSet<EffectFailure> recorded = [];
    private readonly HashSet<EffectFailure> followed = [];

    /// <summary>Records that the agent continues without the failed call.</summary>
    public void Record(EffectFailure failure)
    {
        lock (gate)
        {
            if (failure is { Retryable: true, Key: { } key } && recorded.Add(failure))
            {
                var wait = (long?)failure.RetryAfter?.TotalMilliseconds;
                journal.AddLater(
                    journal.Decision(JournalKind.FallbackTool, failure.Detail ?? "") with
                    {
                        ArgsHash = $"{key} {wait}",
                        Code = failure.Code,
                    }
                );
            }
        }
    }

    /// <summary>Notes that an effect or a model response followed these failures and all recorded ones.</summary>
    public void Followed(IEnumerable<EffectFailure> open)
    {
        lock (gate)
        {
            followed.UnionWith(open.Concat(recorded));
        }
    }

    /// <summary>Revokes fallbacks after the attempt has failed. The next attempt retries the calls whose failure the agent rethrew after all, and those for which it made
    /// no fallback call.</summary>
    public void Revoke(Exception error)
    {
        lock (gate)
        {
            foreach (var failure in recorded.Where(failure => !followed.Contains(failure) || SdkErrors.Wraps(error, failure)).ToList())
            {
                recorded.Remove(failure);
                journal.AddLater(journal.Decision(JournalKind.RevokedFallbackTool, failure.Tool) with { ArgsHash = $"{failure.Key} " });
            }
        }
    }

    /// <summary>Throws the failure that this request of the effect met in an earlier attempt, if the agent went on without it.</summary>
    public void ThrowIfTaken(EffectIntent intent, StepFailures failures)
    {
        JournalRecord? taken;
        lock (gate)
        {
            if ((taken = earlier.Find(record => IsAbout(record, intent.Key))) is null)
            {
                return;
            }

            earlier.Remove(taken);
        }

        TimeSpan? wait = long.TryParse(taken.ArgsHash.AsSpan(intent.Key.Length + 1), CultureInfo.InvariantCulture, out var ms)
            ? TimeSpan.FromMilliseconds(ms)
            : null;
        var failure = failures.Of(intent, taken.Code!, retryable: true, wait, taken.Detail is { Length: > 0 } detail ? detail : null);
        lock (gate)
        {
            recorded.Add(failure);
        }

        throw failure;
    }

    public void Replay(IEnumerable<JournalRecord> records)
    {
        lock (gate)
        {
            foreach (var record in records.Where(JournalKind.IsAboutFallback))
            {
                if (record.Tool == JournalKind.FallbackTool)
                {
                    earlier.Add(record);
                }
                else if (earlier.FindLastIndex(taken => IsAbout(taken, record.ArgsHash!)) is >= 0 and var last)
                {
                    earlier.RemoveAt(last);
                }
            }
        }
    }

    private static bool IsAbout(JournalRecord record, string key) => record.ArgsHash!.StartsWith(key, StringComparison.Ordinal);
}
