using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Stores the HTTP requests of the step's effects, so that a later call in any process sends each of them with the same key.</summary>
internal sealed class RequestJournal(SessionSettings settings, StepJournal journal, EffectLedger ledger, Action<string> warn)
{
    private readonly Lock gate = new();
    private Dictionary<string, List<RecordedRequest>>? byEffect;

    /// <summary>Returns the guard of a call whose intent has been committed; null for a read or a model call.</summary>
    public EffectRequests? Guard(EffectIntent intent)
    {
        if (intent.Tool.Class == EffectClass.Pure)
        {
            return null;
        }

        var state = ledger.Find(intent.Key)!;
        return new EffectRequests(
            new RequestSettings(intent.Key, intent.Tool.Id, intent.Tool.Class, intent.Tool.KeyHeader)
            {
                IsStrict = journal.Defaults.MatchesRequests,
                Keys = new KeyMatcher(intent.Key, state.Calls, state.DismissedCalls, state.Calls > 1 ? Of(intent.Key) : []),
                CommitAsync = (record, request) => CommitAsync(Add(intent.Key, record, $"{request}")),
                NoteRefusal = (record, request) => journal.AddLater(Add(intent.Key, record, $"{request} was refused")),
                Warn = warn,
                LogDuplicate = request => settings.Logger.RequestResent(intent.Tool.Id, request.Method.Method, request.Host),
            }
        );
    }

    /// <summary>An open transaction may hold the only write lock of the store's SQLite file, so its records wait for the call's outcome.</summary>
    private Task CommitAsync(JournalRecord record)
    {
        for (var scope = EffectScope.Current; scope is not null; scope = scope.Outer)
        {
            if (scope.RollsBack)
            {
                journal.AddLater(record);
                return Task.CompletedTask;
            }
        }

        return journal.AppendAsync(record);
    }

    /// <summary>Parallel commits can overtake each other, so a request's latest record is found by its call.</summary>
    private List<RecordedRequest> Of(string key)
    {
        lock (gate)
        {
            return
            [
                .. RecordsOf(key)
                    .GroupBy(one => one.Number, (_, versions) => versions.MaxBy(one => (one.Call, one.IsRefused))!)
                    .OrderBy(one => one.Number),
            ];
        }
    }

    private JournalRecord Add(string key, RecordedRequest request, string detail)
    {
        lock (gate)
        {
            RecordsOf(key).Add(request);
        }

        return journal.Decision(JournalKind.RequestTool, detail) with
        {
            ArgsHash = key,
            Args = JsonSerializer.SerializeToUtf8Bytes(request, JsonSerializerOptions.Web),
        };
    }

    private List<RecordedRequest> RecordsOf(string key)
    {
        byEffect ??= ByEffect(ledger.Resumed);
        if (!byEffect.TryGetValue(key, out var records))
        {
            byEffect[key] = records = (ledger.Past?.Names.Has(key) is true ? ByEffect(ledger.Whole).GetValueOrDefault(key) : null) ?? [];
        }

        return records;
    }

    private static Dictionary<string, List<RecordedRequest>> ByEffect(IEnumerable<JournalRecord> records) =>
        records
            .Where(JournalKind.IsRequest)
            .GroupBy(
                record => record.ArgsHash!,
                record => JsonSerializer.Deserialize<RecordedRequest>(record.Args, JsonSerializerOptions.Web)!
            )
            .ToDictionary(group => group.Key, group => group.ToList(), StringComparer.Ordinal);
}
