using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>Reads the acts of a turn that ends without completing. Teams write the journal, so its JSON may have any shape.</summary>
internal sealed class TurnActs(IUnitOfWork work, Guid runId, CancellationToken cancellationToken)
{
    private const int Limit = UnfinishedTurn.MaxActs + 1;

    /// <summary>Returns the part that the turn adds to the history; null if it has no acts.</summary>
    public async Task<string?> PartAsync(TurnEnd end)
    {
        var hasJournal = await new OptionalTables(work.Dialect).HasAsync(work, "effect_journal", cancellationToken);
        var effects = hasJournal && !end.IsCompensated ? await EffectsAsync() : [];
        var records = hasJournal ? await RecordsAsync([.. effects.Select(effect => effect.Key)]) : [];
        var ofEffects = records.ToLookup(record => record.Key, StringComparer.Ordinal);
        List<TurnAct> acts =
        [
            .. effects.Select(effect => new TurnAct(
                effect.Tool.Split('@')[0],
                ofEffects[effect.Key].LastOrDefault(record => record.Kind == JournalKind.Intent)?.Args,
                effect.IsDone,
                ofEffects[effect.Key].LastOrDefault(record => record.Kind is JournalKind.Outcome or JournalKind.Signal)?.Result
            )),
            .. Commands(records),
            .. await ChildRunsAsync(hasJournal),
        ];
        if (acts.Count == 0)
            return null;
        var message = records.LastOrDefault(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.TurnMessageTool });
        return UnfinishedTurn.Write(runId, end.Status, message?.Result?.AsString() ?? UnfinishedTurn.MessageOf(await InputAsync()), acts);
    }

    /// <summary>Finds the submissions, ballots and messages in the step's history, except those that a client has refused.</summary>
    private static IEnumerable<TurnAct> Commands(IReadOnlyList<Entry> records)
    {
        var history = records
            .Where(record => record is { Kind: JournalKind.Intent } or { Kind: JournalKind.Decision, Tool: JournalKind.HistoryTool })
            .SelectMany(record => record.Result?.AsItems() ?? [])
            .ToLookup(entry => entry.At("type").AsString(), StringComparer.Ordinal);
        var completions = history["completion"].ToLookup(entry => entry.At("request").AsInteger());
        return from request in history["request"].DistinctBy(entry => entry.At("number").AsInteger())
            where request.At("kind").AsString() == "command"
            let completion = completions[request.At("number").AsInteger()].LastOrDefault()
            let result = completion.At("value").AsString()
            where result is not null || completion.At("threw").ValueKind != JsonValueKind.True
            select new TurnAct(request.At("name").AsString() ?? "", null, result is not null, Parse(result));
    }

    private static JsonElement? Parse(string? json) => json is null ? null : UntrustedJson.Parse(Encoding.UTF8.GetBytes(json));

    private ValueTask<IReadOnlyList<(string Key, string Tool, bool IsDone)>> EffectsAsync() =>
        work.QueryAsync(
            $"""
            SELECT effect_key, tool, status FROM coordination.effect
            WHERE run_id = {runId} AND NOT compensating AND class <> 'pure' AND status NOT IN ('failed', 'retryable', 'notdone')
            ORDER BY created_at, effect_key LIMIT {Limit}
            """,
            row => (row.Text("effect_key"), row.Text("tool"), row.Text("status") == "succeeded"),
            cancellationToken
        );

    /// <summary>Reads the records of the effects, the turn's message and the step's history, which intents carry too.</summary>
    private ValueTask<IReadOnlyList<Entry>> RecordsAsync(List<string> keys) =>
        work.QueryAsync(
            $"""
            SELECT kind, tool, effect_key, args, result FROM coordination.effect_journal
            WHERE run_id = {runId} AND NOT compensating
              AND (effect_key {keys:in} OR (result IS NOT NULL AND kind IN ({JournalKind.Intent}, {JournalKind.Decision})))
            ORDER BY seq
            """,
            row => new Entry(
                row.Text("kind"),
                row.TextOrNull("tool"),
                row.TextOrNull("effect_key"),
                UntrustedJson.Parse(row.BytesOrNull("args")),
                UntrustedJson.Parse(row.BytesOrNull("result"))
            ),
            cancellationToken
        );

    /// <summary>A child run may belong to another team, so the history gets only what its caller can read: its input, status, outputs and standing acts.</summary>
    private async Task<List<TurnAct>> ChildRunsAsync(bool hasEffects)
    {
        var children = await work.QueryAsync(
            $"""
            SELECT r.run_id, r.name, lower(r.status) AS status, r.plan, r.outputs, r.compensated
            FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id WHERE c.parent_run_id = {runId} ORDER BY r.accepted_at
            """,
            row =>
                (
                    row.Id("run_id"),
                    row.Text("name"),
                    row.Text("status"),
                    Parse(row.Text("plan"))?.At("steps").AsItems().FirstOrDefault().At("input"),
                    Parse(row.TextOrNull("outputs")),
                    row.Texts("compensated").Count > 0
                ),
            cancellationToken
        );
        List<TurnAct> acts = [];
        foreach (var (child, name, status, input, outputs, isCompensated) in children.TakeWhile(_ => acts.Count < Limit))
        {
            var standingActs = await work.QueryAsync(
                StandingActs.Query(work.Dialect, child, hasEffects),
                row => StandingActs.Describe(row, child),
                cancellationToken
            );
            if (standingActs.Count == 0 && (status != RunInfo.Completed || isCompensated))
                continue;
            var result = new
            {
                status,
                standingActs,
                outputs = BodyReference.IsIn(outputs) ? null : outputs,
            };
            var isDone = status == RunInfo.Completed || standingActs.Any(act => act.Contains(" (done", StringComparison.Ordinal));
            acts.Add(new(name, input, isDone, JsonSerializer.SerializeToElement(result)));
        }

        return acts;
    }

    private async Task<JsonElement?> InputAsync() =>
        (
            await work.QueryAsync(
                $"SELECT input FROM coordination.conversation_turn WHERE run_id = {runId}",
                row => Parse(row.Text("input")),
                cancellationToken
            )
        )[0];

    private sealed record Entry(string Kind, string? Tool, string? Key, JsonElement? Args, JsonElement? Result);
}
