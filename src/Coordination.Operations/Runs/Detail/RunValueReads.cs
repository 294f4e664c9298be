using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>A tool call that a model asked for, or a journaled effect or read. The journal has only the hash of some arguments.</summary>
internal sealed record ComparedCall(string Tool, JsonElement? Arguments)
{
    public string? ArgumentsHash { get; init; }
    public bool IsWrite { get; init; }
    public string? Status { get; init; }
    public JsonElement? Result { get; init; }

    /// <summary>Set by the comparison, so that it need not compare every call with every other in full.</summary>
    public int? HashCode { get; init; }
}

/// <summary>What a step received, did and returned. Large values are still references.</summary>
internal sealed record StepValues(JsonElement? Input, JsonElement? Output, JsonElement? Answers, StepActivity Activity)
{
    public IReadOnlyList<ComparedCall> ToolCalls { get; init; } = [];
    public IReadOnlyList<ComparedCall> Effects { get; init; } = [];

    /// <summary>False if its calls are too many or too large to be read.</summary>
    public bool HasAllCalls { get; init; } = true;
}

/// <summary>The values of the steps that have begun, by step id.</summary>
internal sealed record RunValues(IReadOnlyDictionary<string, StepValues> Steps, GeneratedValues Generated);

/// <summary>Reads what a comparison needs of one run. It reads no prompts.</summary>
internal sealed class RunValueReads(Reads reads)
{
    private const int MaxRecords = 10_000;
    private const int MaxJournalBytes = 16 * 1024 * 1024;
    private const int MaxCallsPerStep = 200;
    private static readonly Sql RecordLimit = Sql.Raw($"{MaxRecords}");
    private static readonly Sql FitsLimit = Sql.Raw($"bytes <= {MaxJournalBytes}");

    public async Task<RunValues> OfAsync(RunFile file, CancellationToken cancellationToken)
    {
        var runId = file.Run.RunId;
        var stored = await reads.QueryAsync(
            $"SELECT plan, content FROM coordination.whole_run WHERE run_id = {runId}",
            row => (JsonSerializer.Deserialize(row.Text("plan"), RunJson.Default.RunPlan)!, StoredContent.Parse(row.TextOrNull("content"))),
            cancellationToken
        );
        if (stored is not [var (plan, content)])
            throw Refusal.NotFound($"There is no run {runId}.");
        var records = await RecordsAsync(runId, cancellationToken);
        var children = await reads.QueryAsync(
            $"SELECT run_id FROM coordination.coord_v1_children WHERE parent_run_id = {runId} LIMIT {RecordLimit}",
            row => row.Id("run_id").ToString(),
            cancellationToken
        );
        var activities = (await StepActivity.ReadAsync(reads, [runId], cancellationToken))[runId]
            .ToDictionary(step => step.StepId, StringComparer.Ordinal);
        var outputs = content
            .Where(step => step.Value.Output is not null)
            .ToDictionary(step => step.Key, step => step.Value.Output!.Value, StringComparer.Ordinal);
        var begun = file
            .History.Where(entry => entry.Event is HistoryEvents.StepDispatched or HistoryEvents.BallotOpened)
            .Select(entry => entry.StepId)
            .Concat(outputs.Keys)
            .ToHashSet(StringComparer.Ordinal);
        var byStep = records.ToLookup(record => record.StepId, StringComparer.Ordinal);
        return new RunValues(
            plan.Steps.Where(step => begun.Contains(step.Id)).ToDictionary(step => step.Id, ValuesOf, StringComparer.Ordinal),
            new GeneratedValues(
                [runId.ToString(), .. children, .. records.Select(record => record.Key ?? record.Taken).OfType<string>()],
                file.Run.AcceptedAt,
                records.Select(record => record.At).Append(file.Run.EndedAt ?? file.LastAt).Max()
            )
        );

        StepValues ValuesOf(PlanStep step) =>
            WithCalls(
                new StepValues(
                    StepInput.Resolve(step, outputs).Input,
                    content.GetValueOrDefault(step.Id)?.Output,
                    content.GetValueOrDefault(step.Id)?.Answers is { } answers ? JsonSerializer.SerializeToElement(answers) : null,
                    activities.GetValueOrDefault(step.Id) ?? new StepActivity(runId, step.Id)
                ),
                [.. byStep[step.Id]]
            );
    }

    private static StepValues WithCalls(StepValues step, List<Line> records)
    {
        var calls = records
            .Where(record => record is { Key: not null, Kind: not JournalKind.Decision })
            .ToLookup(record => JournalKind.IsModelCall(record.Tool));
        var answers = calls[true].Select(record => CallBodies.Of(record.Result)).OfType<JsonElement>().ToList();
        step = step with
        {
            ToolCalls = [.. answers.SelectMany(ToolCallsIn)],
            Effects = [.. calls[false].GroupBy(record => record.Key, StringComparer.Ordinal).Select(EffectOf)],
        };
        return step with
        {
            HasAllCalls =
                records.Count >= step.Activity.Records
                && records.TrueForAll(record => record.IsWhole)
                && !answers.Exists(answer => BodyReference.Of(answer) is not null)
                && Math.Max(step.ToolCalls.Count, step.Effects.Count) <= MaxCallsPerStep,
        };
    }

    private static ComparedCall EffectOf(IEnumerable<Line> records)
    {
        var last = records.Last();
        return new ComparedCall(last.Tool ?? "", CallBodies.Of(records.LastOrDefault(record => record.Args is not null)?.Args))
        {
            ArgumentsHash = last.ArgsHash,
            IsWrite = records.Any(record => record.Class is not (null or "pure")),
            Status = last.Status ?? "open",
            Result = CallBodies.Of(last.Result),
        };
    }

    private static IEnumerable<ComparedCall> ToolCallsIn(JsonElement answer)
    {
        return Items(answer, "messages")
            .SelectMany(message => Items(message, "contents"))
            .Where(content => TextOf(content, "$type") == "functionCall")
            .Select(call => new ComparedCall(TextOf(call, "name") ?? "", Member(call, "arguments")));

        static JsonElement? Member(JsonElement value, string name) =>
            value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member) ? member : null;

        static string? TextOf(JsonElement value, string name) =>
            Member(value, name) is { ValueKind: JsonValueKind.String } text ? JsonText.Of(text) : null;

        static IEnumerable<JsonElement> Items(JsonElement value, string name) =>
            Member(value, name) is { ValueKind: JsonValueKind.Array } items ? items.EnumerateArray() : [];
    }

    private Task<IReadOnlyList<Line>> RecordsAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT step_id, at, kind, tool, class, effect_key, args_hash, status, CASE WHEN {JournalKind.InSql.IsIdOrRandom} THEN detail END AS taken,
              CASE WHEN {FitsLimit} THEN args END AS args, CASE WHEN {FitsLimit} THEN result END AS result, {FitsLimit} AS is_whole
            FROM (SELECT *, sum(coalesce(length(args), 0) + coalesce(length(result), 0)) OVER (ORDER BY seq) AS bytes
              FROM (SELECT seq, step_id, at, kind, tool, class, effect_key, args_hash, status, detail,
                  CASE WHEN NOT {JournalKind.InSql.IsOfModel} AND effect_key IS NOT NULL THEN args END AS args,
                  CASE WHEN effect_key IS NOT NULL THEN {JournalKind.InSql.ResultWithoutHistory} END AS result
                FROM coordination.effect_journal WHERE run_id = {runId} AND NOT compensating AND {JournalKind.InSql.IsNotHistory}
                ORDER BY seq LIMIT {RecordLimit}) j) sized
            ORDER BY seq
            """,
            row => new Line(
                row.Text("step_id"),
                row.Time("at"),
                row.Text("kind"),
                row.TextOrNull("tool"),
                row.TextOrNull("class"),
                row.TextOrNull("effect_key"),
                row.TextOrNull("args_hash"),
                row.TextOrNull("status"),
                row.TextOrNull("taken"),
                row.BytesOrNull("args"),
                row.BytesOrNull("result"),
                row.Bool("is_whole")
            ),
            cancellationToken
        );

    /// <summary>A journal record. Taken: an id or a random number that the agent took from its context.</summary>
    private sealed record Line(
        string StepId,
        DateTimeOffset At,
        string Kind,
        string? Tool,
        string? Class,
        string? Key,
        string? ArgsHash,
        string? Status,
        string? Taken,
        byte[]? Args,
        byte[]? Result,
        bool IsWhole
    );
}
