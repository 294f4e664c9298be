using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>Reads the acts of a turn that ends without completing. Teams write the journal, so its JSON may have any shape.</summary>
internal sealed class TurnActs(IUnitOfWork work, Guid runId, CancellationToken cancellationToken)
{
    private const int Limit = ActMessages.MaxActs + 1;

    /// <summary>The conversation's state as the last standing effect has noted it; null if none has. <see cref="PartAsync"/> sets it.</summary>
    public string? State { get; private set; }

    /// <summary>Returns the part that the turn adds to the history; null if it has no acts, was not interrupted, and need not keep its message.</summary>
    public async Task<string?> PartAsync(TurnEnd end, bool isInterrupted, bool keepsMessage = false)
    {
        var account = await RunAccount.ReadAsync(work, runId, cancellationToken);
        // The history entry of a compensation in this same decision is not stored yet.
        var isReversed = end.IsCompensated && await work.QueryAsync(RunAccount.StepsWithUndos(runId), _ => 1, cancellationToken) is [];
        var effects = isReversed ? [] : EffectsOf(account);
        var records = await RecordsAsync([.. effects.Select(effect => effect.Key)]);
        var ofEffects = records.ToLookup(record => record.Key, StringComparer.Ordinal);
        State = StateIn(records, [.. effects.Select(effect => effect.Key)]);
        var history = records
            .Where(record => record is { Kind: JournalKind.Intent } or { Kind: JournalKind.Decision, Tool: JournalKind.HistoryTool })
            .SelectMany(record => record.Result?.AsItems() ?? [])
            .ToLookup(entry => entry.At("type").AsString(), StringComparer.Ordinal);
        var toolCalls = history["request"]
            .Where(IsToolCall)
            .Select(request => request.At("key").AsString())
            .ToHashSet(StringComparer.Ordinal);
        List<TurnAct> acts =
        [
            .. effects.Select(effect =>
                effect.Act with
                {
                    Arguments = ofEffects[effect.Key].LastOrDefault(record => record.Kind == JournalKind.Intent)?.Args,
                    Result = ofEffects[effect.Key]
                        .LastOrDefault(record => record.Kind is JournalKind.Outcome or JournalKind.Signal && toolCalls.Contains(effect.Key))
                        ?.Result,
                }
            ),
            .. Commands(history, records),
            .. await ChildRunsAsync(),
        ];
        if (acts.Count == 0 && !isInterrupted && !keepsMessage)
            return null;
        var message = records.LastOrDefault(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.TurnMessageTool });
        return await WriteAsync(message?.Result?.AsString(), acts, end, isInterrupted);
    }

    /// <summary>Returns the part of a turn that no host has accepted. A run with its id may be another team's, so no journal is read.</summary>
    public Task<string> PartWithoutRunAsync(TurnEnd end, bool isInterrupted) => WriteAsync(message: null, [], end, isInterrupted);

    private async Task<string> WriteAsync(string? message, List<TurnAct> acts, TurnEnd end, bool isInterrupted)
    {
        var how = end.Status switch
        {
            TurnStatus.Cancelled => isInterrupted ? "was interrupted by a later message" : "was cancelled",
            TurnStatus.Expired => "expired",
            TurnStatus.Rejected => "was rejected",
            _ => "failed",
        };
        var ending = $"{how} before its reply";
        return message is not null ? ActMessages.Write(runId, message, acts, ending)
            : isInterrupted || acts.Count == 0 ? ActMessages.Write(runId, ActMessages.Withheld, acts, ending, await InputAsync())
            : ActMessages.Write(runId, ActMessages.MessageOf(await InputAsync()), acts, ending);
    }

    private static string? StateIn(IEnumerable<Entry> records, HashSet<string> standing) =>
        records
            .Where(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.NotesTool, Key: { } key } && standing.Contains(key))
            .Select(record =>
                record.Result?.At(ConversationRules.StateNote) is { ValueKind: JsonValueKind.Object } state ? state.GetRawText() : null
            )
            .LastOrDefault(state => state is not null && Encoding.UTF8.GetByteCount(state) <= ConversationRules.MaxStateBytes);

    /// <summary>Whether a model has asked for the call. The result of any other was for the agent's code, and may be confidential.</summary>
    private static bool IsToolCall(JsonElement request) =>
        request.At("scope").AsString() is null && request.At("branch").AsString()?.Contains('/', StringComparison.Ordinal) is true;

    /// <summary>Finds the submissions, ballots and messages in the step's history, except those that a client has refused.</summary>
    private static IEnumerable<TurnAct> Commands(ILookup<string?, JsonElement> history, IReadOnlyList<Entry> records)
    {
        var completions = history["completion"].ToLookup(entry => entry.At("request").AsInteger());
        var arguments = records
            .Where(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.TurnCommandTool })
            .ToLookup(record => record.Hash, record => record.Result, StringComparer.Ordinal);
        return from request in history["request"].DistinctBy(entry => entry.At("number").AsInteger())
            where request.At("kind").AsString() == "command"
            let completion = completions[request.At("number").AsInteger()].LastOrDefault()
            let result = completion.At("value").AsString()
            where result is not null || completion.At("threw").ValueKind != JsonValueKind.True
            where !RefusableTurn.IsRefusal(Parse(result))
            select new TurnAct(
                request.At("name").AsString() ?? "",
                arguments[request.At("hash").AsString()].FirstOrDefault(),
                result is null ? TurnAct.Unknown : TurnAct.Done
            )
            {
                Result = Parse(result),
            };
    }

    private static JsonElement? Parse(string? json) => json is null ? null : UntrustedJson.Parse(Encoding.UTF8.GetBytes(json));

    /// <summary>Includes the effects of a clean-up. Of too many effects, it takes the latest of those that do harm if they are repeated.</summary>
    private List<(string Key, TurnAct Act)> EffectsOf(RunAccount account)
    {
        var own = account.All.Where(act => act.RunId == runId && act.Tool is not null).ToList();
        var taken = own.Index().OrderBy(one => one.Item.IsIdempotent).ThenByDescending(one => one.Index).Take(Limit).ToList();
        // The one that only shows that there are more comes first.
        return
        [
            .. taken
                .Skip(Limit - 1)
                .Concat(taken.Take(Limit - 1).OrderBy(one => one.Index))
                .Select(one => one.Item)
                .Select(act =>
                    (
                        act.Key!,
                        new TurnAct(act.Tool!, null, act.IsInDoubt ? TurnAct.Unknown : TurnAct.Done)
                        {
                            Scope = act.Scope,
                            IsCleanUp = act.IsReversal,
                        }
                    )
                ),
        ];
    }

    /// <summary>Reads the records of the effects, the turn's message and the step's history, which intents carry too.</summary>
    private ValueTask<IReadOnlyList<Entry>> RecordsAsync(List<string> keys) =>
        work.QueryAsync(
            $"""
            SELECT kind, tool, effect_key, args_hash, args, CASE WHEN NOT compensating THEN result END AS result FROM coordination.effect_journal
            WHERE run_id = {runId}
              AND (effect_key {keys:in} OR (NOT compensating AND result IS NOT NULL AND kind IN ({JournalKind.Intent}, {JournalKind.Decision})))
            ORDER BY seq
            """,
            row => new Entry(
                row.Text("kind"),
                row.TextOrNull("tool"),
                row.TextOrNull("effect_key"),
                row.TextOrNull("args_hash"),
                UntrustedJson.Parse(row.BytesOrNull("args")),
                UntrustedJson.Parse(row.BytesOrNull("result"))
            ),
            cancellationToken
        );

    /// <summary>A child run may belong to another team, so the history gets only what its caller can read: its input, status, outputs and standing acts.</summary>
    private async Task<List<TurnAct>> ChildRunsAsync()
    {
        var children = await work.QueryAsync(
            $"""
            SELECT r.run_id, r.name, lower(r.status) AS status, r.plan, r.outputs, r.compensated, r.ended_at,
                {BudgetRules.IsOfReversal("r")} AS is_reversal
            FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id WHERE c.parent_run_id = {runId} ORDER BY r.accepted_at
            """,
            row =>
                (
                    row.Id("run_id"),
                    row.Text("name"),
                    row.Text("status"),
                    Parse(row.Text("plan"))?.At("steps").AsItems().FirstOrDefault().At("input"),
                    Parse(row.TextOrNull("outputs")),
                    row.Texts("compensated").Count > 0,
                    row.Bool("is_reversal"),
                    row.IsNull("ended_at")
                ),
            cancellationToken
        );
        List<TurnAct> acts = [];
        foreach (var (child, name, status, input, outputs, isCompensated, isReversal, runs) in children.TakeWhile(_ => acts.Count < Limit))
        {
            var standingActs = (await RunAccount.ReadAsync(work, child, cancellationToken)).DescriptionsForCaller;
            if (standingActs.Count == 0 && !runs && (status != RunInfo.Completed || isCompensated))
                continue;
            var result = new
            {
                status,
                standingActs,
                outputs = BodyReference.IsIn(outputs) ? null : outputs,
            };
            var outcome =
                runs ? "still running"
                : status != RunInfo.Completed ? $"{status} after it had acted"
                : isCompensated ? "partly undone"
                : TurnAct.Done;
            acts.Add(new(name, input, outcome) { Result = JsonSerializer.SerializeToElement(result), IsCleanUp = isReversal });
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

    private sealed record Entry(string Kind, string? Tool, string? Key, string? Hash, JsonElement? Args, JsonElement? Result);
}
