using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// What the functions of tools have noted beside their results, because a replay skips them. The notes of a try are a record of their own in the commit of
/// its outcome. They belong to the request that has made the call, so a repeat that only gets the call's result does not apply them again.
/// </summary>
internal sealed class RecordedNotes(StepJournal journal)
{
    /// <summary>By key, the notes of each request's last try. A step without a history has only the number 0.</summary>
    private readonly SmallDictionary<string, ConcurrentDictionary<int, JournalRecord>> notes = new(StringComparer.Ordinal);

    /// <summary>The keys of the calls that a person has resolved since their last try.</summary>
    private readonly SmallDictionary<string, bool> resolved = new(StringComparer.Ordinal);

    /// <summary>The request that has got the notes of one which a changed path has left behind.</summary>
    private readonly SmallDictionary<int, int> heirs = [];

    /// <summary>Loads large notes at once, because a recorded failure is delivered without a wait.</summary>
    public async Task LoadAsync(IEnumerable<JournalRecord> records)
    {
        foreach (var record in records)
        {
            Committed(
                JournalKind.IsNotes(record) && record.Elsewhere is { } body
                    ? record with
                    {
                        Result = await journal.ReadAsync(body),
                    }
                    : record
            );
        }
    }

    public void Committed(JournalRecord record)
    {
        if (JournalKind.IsNotes(record))
        {
            var request = int.TryParse(record.ArgsHash, CultureInfo.InvariantCulture, out var number) ? number : 0;
            notes.GetOrAdd(record.Key!, _ => [])[request] = record;
        }
        else if (record is { Kind: JournalKind.Signal, Key: { } key })
        {
            resolved[key] = true;
        }
        else if (record is { Kind: JournalKind.Intent, Key: { } called })
        {
            resolved.TryRemove(called, out _);
        }
    }

    /// <summary>Returns the record for the current request's try; null if neither it nor an earlier try has notes.</summary>
    public JournalRecord? RecordOf(EffectIntent intent, JsonElement? written)
    {
        if (written is null && !notes.ContainsKey(intent.Key))
        {
            return null;
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(written, AgentJson.Options);
        var fits = json.Length <= BodyLimits.Most;
        return journal.Decision(JournalKind.NotesTool, "") with
        {
            Key = intent.Key,
            ArgsHash = $"{(journal.Policy.HasHistory ? journal.Scheduler.Current.Call?.Request.Number : null) ?? 0}",
            Result = fits ? json : null,
            Detail = fits ? null : $"they have {json.Length:N0} bytes, {BodyLimits.Most:N0} are kept",
        };
    }

    /// <summary>Whether a person has resolved the call, so that its function has recorded no notes with the outcome.</summary>
    public bool IsResolved(string key) => resolved.ContainsKey(key);

    /// <summary>Returns the notes for a request that has got its outcome; null if it has none.</summary>
    /// <exception cref="PermanentFailure">The notes were not kept.</exception>
    public JsonElement? Of(string tool, string key, int request)
    {
        if (IsResolved(key) || !notes.TryGetValue(key, out var ofCall))
        {
            return null;
        }

        var last = ofCall.Keys.Max();
        var record =
            ofCall.GetValueOrDefault(request) ?? (IsLeftBehind(last) && heirs.GetOrAdd(last, request) == request ? ofCall[last] : null);
        return record switch
        {
            null => null,
            { Result: { } json } => JsonElement.Parse(json) is { ValueKind: not JsonValueKind.Null } value ? value : null,
            _ => throw new PermanentFailure(
                $"{tool} was called, but the changes of its context were not kept{(record.Detail is null ? "" : $" ({record.Detail})")}. "
                    + "Keep large data elsewhere, and a reference in the context.",
                ReasonCode.ContractInvalid
            ),
        };
    }

    private bool IsLeftBehind(int request)
    {
        lock (journal.Scheduler.Gate)
        {
            return journal.Scheduler.History.Find(request) is not { } state
                || state.IsWithdrawn
                || (state.IsExcused && journal.Scheduler.Current.Scope.Replay.Matcher.IsUnmatched(state));
        }
    }
}
