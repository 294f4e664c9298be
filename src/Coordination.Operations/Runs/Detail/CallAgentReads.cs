using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads which of a framework's agents has made each call. The step's history has the names, so an erasure removes them.</summary>
internal sealed class CallAgentReads(Reads reads)
{
    private const long MaxBytes = 8 * 1024 * 1024;
    private const int MaxCalls = 5_000;
    private const int MaxAgentsInLane = 50;

    /// <summary>Returns the names by the keys of the calls, for one step or for all.</summary>
    public async Task<IReadOnlyDictionary<string, string>> ByKeyAsync(RunFile file, string? step, CancellationToken cancellationToken)
    {
        var ofStep = Sql.If(step is not null, $" AND j.step_id = {step}");
        var isHistory = JournalKind.InSql.IsDecision(JournalKind.HistoryTool);
        var hasName = reads.Dialect.ContainsBytes($"b.result", "\"agent\":"u8.ToArray());
        var histories = await reads.QueryAsync(
            $"""
            SELECT result FROM (SELECT j.seq, b.result, sum(length(b.result)) OVER (ORDER BY j.seq) AS bytes
              FROM coordination.coord_v1_journal j JOIN coordination.monitor_journal_body b ON b.run_id = j.run_id AND b.seq = j.seq
              WHERE j.run_id = {file.Run.RunId}{ofStep}
                AND (kind = {JournalKind.InSql.IntentKind} OR {isHistory}) AND {hasName}) AS records
            WHERE bytes <= {MaxBytes} ORDER BY seq
            """,
            row => row.BytesOrNull("result"),
            cancellationToken
        );
        return NamesIn(histories);
    }

    /// <summary>Returns the calls of each agent, in the order of their first calls. A lane without a named call has none.</summary>
    public async Task<ILookup<(string StepId, bool Undo), AgentCalls>> ByLaneAsync(RunFile file, CancellationToken cancellationToken)
    {
        var names = await ByKeyAsync(file, step: null, cancellationToken);
        var calls = names.Count == 0 ? [] : await CallsAsync(file, cancellationToken);
        return calls
            .GroupBy(call => call.Lane)
            .Where(lane => lane.Any(call => names.ContainsKey(call.Key)))
            .SelectMany(lane => lane.GroupBy(call => names.GetValueOrDefault(call.Key)).Take(MaxAgentsInLane))
            .ToLookup(agent => agent.First().Lane, agent => new AgentCalls(agent.Key, [.. agent.Select(call => call.Time)]));
    }

    /// <summary>Finds the names in parts of a history, which may contain anything.</summary>
    public static Dictionary<string, string> NamesIn(IEnumerable<byte[]?> histories)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var entry in histories.SelectMany(history => (UntrustedJson.Parse(history) ?? default).AsItems()))
        {
            if (entry.At("key").AsString() is { } key && entry.At("agent").AsString() is { Length: > 0 } agent)
                names.TryAdd(key, Text.Bounded(agent, 100));
        }
        return names;
    }

    /// <summary>The tries that one execution makes of a call count as one. A read has only its outcome, which gives its duration.</summary>
    private Task<IReadOnlyList<Call>> CallsAsync(RunFile file, CancellationToken cancellationToken)
    {
        var until = RunPageReads.Until(file, $"at");
        return reads.QueryAsync(
            $"""
            SELECT step_id, compensating, effect_key, min(at) AS first_at, max(at) AS last_at, coalesce(max(duration_ms), 0) AS duration_ms,
              count(CASE WHEN code IS NOT NULL AND status <> 'succeeded' THEN 1 END) AS failed
            FROM coordination.coord_v1_journal
            WHERE run_id = {file.Run.RunId} AND {JournalKind.InSql.IsIntentOrOutcome} AND effect_key IS NOT NULL{until}
            GROUP BY step_id, compensating, attempt, epoch, effect_key ORDER BY min(seq) LIMIT {MaxCalls}
            """,
            row =>
            {
                var (first, last) = (row.Time("first_at"), row.Time("last_at"));
                var took = Math.Max(row.Long("duration_ms"), (long)(last - first).TotalMilliseconds);
                return new Call(
                    (row.Text("step_id"), row.Bool("compensating")),
                    row.Text("effect_key"),
                    new CallTime(last, took, row.Long("failed") > 0)
                );
            },
            cancellationToken
        );
    }

    private sealed record Call((string StepId, bool Undo) Lane, string Key, CallTime Time);
}
