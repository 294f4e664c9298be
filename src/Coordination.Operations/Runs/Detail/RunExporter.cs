using System.Net;
using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Locks;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Collects what an offline replay needs of a run. The file contains payloads, so the audit log records every export.</summary>
internal sealed class RunExporter(Reads reads, RunPageReads pages, RunClient runs, IUnitOfWorkFactory units, IAuditTrail audit)
{
    private const int JournalPage = 100;

    private readonly JournalReader journal = new(units);
    private readonly BodyReader bodies = reads.Bodies;

    /// <param name="runId">The run.</param>
    /// <param name="stepId">The only step to export; null for all.</param>
    /// <param name="viewer">Who exports it.</param>
    /// <param name="cancellationToken">Cancels the export.</param>
    /// <exception cref="Refusal">There is no such run or step, or it is too large.</exception>
    public async Task<RunRecording> ExportAsync(Guid runId, string? stepId, Viewer viewer, CancellationToken cancellationToken)
    {
        var file = await pages.FileAsync(runId, cancellationToken);
        var run = await StateAsync(file.Run.RunId, cancellationToken);
        if (stepId is not null && run.Find(stepId) is null)
            throw Refusal.NotFound($"Run {run.RunId} has no such step. Its steps: {string.Join(", ", run.Steps.Select(step => step.Id))}.");
        var target = $"export for replay of {(stepId is null ? "" : $"step {stepId} of ")}run {run.RunId}";
        await audit.WriteAsync(new AuditEntry(viewer, "payload.read", target, run.RunId, "done"), cancellationToken);
        var (steps, size) = (new List<StepRecording>(), new Size(isOneStep: stepId is not null));
        foreach (var step in run.Steps.Where(step => stepId is null || step.Id == stepId))
            steps.Add(await StepAsync(file, run, step, size, cancellationToken));
        return new RunRecording(run.RunId, file.Run.Tenant, file.Run.Name, RunJson.NameOf(run.Status), steps)
        {
            RootRunId = await RootAsync(run.RunId, cancellationToken),
        };
    }

    private async Task<Guid?> RootAsync(Guid runId, CancellationToken cancellationToken) =>
        await reads.QueryAsync(
            $"SELECT root_run_id FROM coordination.coord_v1_children WHERE run_id = {runId}",
            row => row.Id("root_run_id"),
            cancellationToken
        )
            is [var root]
            ? root
            : null;

    private async Task<RunState> StateAsync(Guid runId, CancellationToken cancellationToken) =>
        await reads.FindAsync(
            $"SELECT plan, steps, content, status FROM coordination.run WHERE run_id = {runId}",
            row =>
                new RunSaga
                {
                    CorrelationId = runId,
                    Plan = row.Text("plan"),
                    Steps = row.Text("steps"),
                    Content = row.TextOrNull("content"),
                    Status = row.Text("status"),
                }.Load(),
            cancellationToken
        ) ?? throw Refusal.NotFound($"There is no run {runId}.");

    private async Task<StepRecording> StepAsync(RunFile file, RunState run, StepState step, Size size, CancellationToken cancellationToken)
    {
        var own = file.History.Where(entry => entry.StepId == step.Id).ToList();
        var completed = own.Find(entry => entry.Event == HistoryEvents.StepCompleted);
        var forward = own.FindAll(entry => completed is null || entry.Seq <= completed.Seq);
        var recording = new StepRecording(step.Id, step.AgentType, RunJson.NameOf(step.Status))
        {
            Attempt = forward.FindLast(entry => entry.Event == HistoryEvents.StepDispatched)?.Attempt ?? 0,
            Failure = step.Output is null && step.Reason is not null ? $"{step.Reason}: {step.Detail}".TrimEnd(' ', ':') : null,
            Forgotten = completed?.Detail.GetValueOrDefault("forgotten"),
            Decision = step.Decision is { } decision ? new DecisionToken(decision.BallotId, decision.Option) : null,
            IsLocked = run.Plan.Locks is { Count: > 0 } || forward.Exists(entry => entry.Event == HistoryEvents.LockGranted),
        };
        if (own.Exists(entry => entry.Event == HistoryEvents.StepReused))
            return recording with { Unavailable = "this run reused its output; export the run that executed it" };
        var outputs = run.Steps.Where(one => one.Output is not null).ToDictionary(one => one.Id, one => one.Output!.Value);
        if (recording.Attempt == 0 || StepInput.Resolve(run.Plan.Steps.First(one => one.Id == step.Id), outputs).Input is not { } input)
            return recording with { Unavailable = $"no agent executed it in this run (its status is {recording.Status})" };
        try
        {
            return recording with
            {
                Input = size.Add(await WholeAsync(run.RunId, input, "input", cancellationToken)),
                Output = step.Output is { } output ? size.Add(await WholeAsync(run.RunId, output, "output", cancellationToken)) : null,
                Questions = QuestionsOf(step, forward),
                Records = await RecordsAsync(file.Run.Tenant, forward, cancellationToken),
                Children = await ChildrenAsync(run.RunId, step.Id, completed?.At, size, cancellationToken),
                Journal = await JournalAsync(run.RunId, step.Id, size, cancellationToken),
            };
        }
        catch (BodyFault lost)
        {
            return recording with { Unavailable = $"a stored value is gone ({lost.Message.TrimEnd('.')})" };
        }
    }

    private static List<QuestionRecording> QuestionsOf(StepState step, List<RunEvent> history) =>
        [
            .. history
                .Where(entry => entry.Event == HistoryEvents.QuestionAsked)
                .Select(entry => entry.Detail["question"])
                .Union(step.Answers?.Keys ?? [])
                .Select(id => new QuestionRecording(id, step.Answers?.TryGetValue(id, out var answer) is true ? TextOf(answer) : null)),
        ];

    private async Task<List<SharedRecordRecording>> RecordsAsync(string tenant, List<RunEvent> history, CancellationToken cancellationToken)
    {
        var records = new List<SharedRecordRecording>();
        if (
            history.FindLast(entry => entry.Event == HistoryEvents.LockGranted)?.Detail.GetValueOrDefault(RecordVersions.Member)
            is not { } read
        )
            return records;
        foreach (var (name, version) in RecordVersions.Read(read))
        {
            var value =
                version == 0
                    ? null
                    : await reads.FindAsync(
                        $"SELECT value FROM coordination.coord_v1_records WHERE tenant = {tenant} AND name = {name} AND version = {version}",
                        row => row.Text("value"),
                        cancellationToken
                    ) ?? throw new BodyFault($"retention has removed version {version} of the record {LockNames.Quoted(name)}");
            records.Add(new SharedRecordRecording(name, version, value));
        }
        return records;
    }

    /// <summary>Child runs that started after the step completed belong to its compensation.</summary>
    private async Task<List<ChildRecording>> ChildrenAsync(
        Guid runId,
        string stepId,
        DateTimeOffset? completedAt,
        Size size,
        CancellationToken cancellationToken
    )
    {
        var found = await reads.QueryAsync(
            $"""
            SELECT run_id, call, accepted_at FROM coordination.coord_v1_children
            WHERE parent_run_id = {runId} AND parent_step_id = {stepId} AND call IS NOT NULL ORDER BY accepted_at, run_id
            """,
            row => (Id: row.Id("run_id"), Name: row.Text("call"), At: row.Time("accepted_at")),
            cancellationToken
        );
        var children = new List<ChildRecording>();
        foreach (var (id, name, at) in found.Where(child => !(child.At > completedAt)).DistinctBy(child => child.Name))
        {
            var plan = JsonSerializer.SerializeToElement((await StateAsync(id, cancellationToken)).Plan, Contracts.ContractJson.Options);
            var end = await runs.GetAsync(id, cancellationToken);
            children.Add(
                new ChildRecording(
                    name,
                    at,
                    size.Add(await WholeAsync(id, plan, $"plan of child run '{name}'", cancellationToken)),
                    end is { IsTerminal: true } ? size.Add(JsonSerializer.Serialize(end, RecordingFile.Json)) : null
                )
            );
        }
        return children;
    }

    private async Task<List<JournalRecording>> JournalAsync(Guid runId, string stepId, Size size, CancellationToken cancellationToken)
    {
        var lines = new List<JournalRecording>();
        var (columns, limit) = (Sql.Raw(JournalReader.Columns), Sql.Raw($"{JournalPage}"));
        for (var (after, count) = (0L, JournalPage); count == JournalPage; )
        {
            Sql query = $"""
                SELECT {columns} FROM coordination.effect_journal
                WHERE run_id = {runId} AND step_id = {stepId} AND NOT compensating AND seq > {after} ORDER BY seq LIMIT {limit}
                """;
            var page = await reads.QueryAsync(query.For(reads.Dialect), journal.Read, cancellationToken);
            foreach (var record in page)
            {
                var line = JournalRecording.Of(record with { Result = await ResultAsync(record, cancellationToken) });
                size.Add($"{line.Key}{line.ArgsHash}{line.Detail}{line.Args}{line.Result}");
                lines.Add(line);
                after = record.Seq;
            }
            count = page.Count;
        }
        return lines;
    }

    private async Task<byte[]?> ResultAsync(JournalRecord record, CancellationToken cancellationToken) =>
        record.Key is not null && BodyReference.InResult(record.Result) is { } reference
            ? await bodies.FindAsync(record.RunId, reference, cancellationToken)
                ?? throw new BodyFault($"the result of {record.Tool} is no longer stored")
            : record.Result;

    private async Task<string> WholeAsync(Guid runId, JsonElement value, string name, CancellationToken cancellationToken) =>
        TextOf(await bodies.WholeAsync(runId, value, name, cancellationToken));

    /// <summary>Serializes a value exactly as in the message to the worker.</summary>
    private static string TextOf(JsonElement value) => Encoding.UTF8.GetString(PlainJson.Text(value.WriteTo));

    /// <summary>Ends an export as soon as it is too large.</summary>
    private sealed class Size(bool isOneStep)
    {
        private long characters;

        public string Add(string value) =>
            (characters += value.Length) <= RecordingFile.MaxValues
                ? value
                : throw Refusal.Of(
                    HttpStatusCode.BadRequest,
                    "TOO_LARGE",
                    "The export is too large",
                    $"An export holds at most {RecordingFile.MaxValues >> 20} MB of values."
                        + (isOneStep ? " This step alone has more." : " Export one step: `coordination runs export RUN --step STEP`.")
                );
    }
}
