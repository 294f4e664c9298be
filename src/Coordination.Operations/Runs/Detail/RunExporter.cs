using System.Net;
using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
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
    /// <exception cref="Refusal">There is no such run or step, or it is erased or too large.</exception>
    public async Task<RunRecording> ExportAsync(Guid runId, string? stepId, Viewer viewer, CancellationToken cancellationToken)
    {
        var file = await pages.FileAsync(runId, cancellationToken);
        if (file.Erasure is { } erasure)
            throw erasure.Refuse("it cannot be exported for a replay");
        var run = await StateAsync(file.Run.RunId, cancellationToken);
        if (stepId is not null && run.Find(stepId) is null)
            throw Refusal.NotFound($"Run {run.RunId} has no such step. Its steps: {string.Join(", ", run.Steps.Select(step => step.Id))}.");
        var target = $"export for replay of {(stepId is null ? "" : $"step {stepId} of ")}run {run.RunId}";
        await audit.WriteAsync(new AuditEntry(viewer, AuditKind.PayloadRead, target, run.RunId, "done"), cancellationToken);
        var (steps, total) = (new List<StepRecording>(), 0L);
        foreach (var step in run.Steps.Where(step => stepId is null || step.Id == stepId))
        {
            var size = new Size(run.RunId, step.Id);
            steps.Add(await StepAsync(file, run, step, size, cancellationToken));
            if ((total += size.Characters) > RecordingFile.MaxValues)
                throw TooLarge($"Export one step at a time: `{PrintedCommand.Of("runs export", $"{run.RunId}").Option("step", step.Id)}`.");
        }
        return new RunRecording(run.RunId, file.Run.Tenant, file.Run.Name, RunJson.NameOf(run.Status), steps)
        {
            RootRunId = run.Steps[0].OriginalRootId ?? await RootAsync(run.RunId, cancellationToken),
            Request = await reads.FindAsync(
                $"SELECT request FROM coordination.run WHERE run_id = {run.RunId} AND request IS NOT NULL",
                row => row.Text("request"),
                cancellationToken
            ),
        };
    }

    /// <summary>Writes a file for each of the <see cref="UnfinishedAsync"/> runs, and then the manifest, which also lists the open ballots.</summary>
    /// <exception cref="Refusal">The agent type is unknown, or the login is a team's.</exception>
    public async Task<RecordingFolder> ExportUnfinishedAsync(
        string folder,
        string? agentType,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        // An interrupted export must not pass for the earlier one.
        File.Delete(RecordingFolder.ManifestIn(Directory.CreateDirectory(folder).FullName));
        var (written, skipped) = (new List<Guid>(), new List<SkippedRun>());
        var unfinished = await ListUnfinishedAsync(agentType is null ? [] : [agentType], cancellationToken);
        if (unfinished.Runs.Count + unfinished.Ballots.Count == 0 && agentType is not null)
            await RequireKnownAsync(agentType, cancellationToken);
        foreach (var runId in unfinished.Runs)
        {
            try
            {
                var run = await ExportAsync(runId, stepId: null, viewer, cancellationToken);
                await RecordingFolder.WriteAsync(RecordingFolder.FileOf(folder, runId), RecordingFile.Of(run), cancellationToken);
                written.Add(runId);
            }
            catch (Refusal refusal)
            {
                skipped.Add(new SkippedRun(runId, refusal.Detail ?? refusal.Title));
            }
        }
        var manifest = unfinished with { Runs = written, Skipped = skipped };
        await RecordingFolder.WriteAsync(RecordingFolder.ManifestIn(folder), manifest, cancellationToken);
        return manifest;
    }

    /// <summary>Lists the <see cref="UnfinishedAsync"/> runs and the open ballots of some agent types, or of all if none is named.</summary>
    /// <exception cref="Refusal">The login is a team's.</exception>
    public async Task<RecordingFolder> ListUnfinishedAsync(IReadOnlyCollection<string> agentTypes, CancellationToken cancellationToken)
    {
        if (units.Dialect.TeamLogin is { } login)
            throw Refusal.Of(
                HttpStatusCode.Forbidden,
                "FORBIDDEN",
                $"The login {login} may not read the plans and inputs of runs",
                $"The login {login} may not read the plans and inputs of runs. Ask an operator for the folder of "
                    + "`coordination runs export --unfinished --agent TYPE --to FOLDER`, and check it with --from."
            );
        var unfinished = await UnfinishedAsync(agentTypes, cancellationToken);
        var ballots = (await OpenBallotsAsync(cancellationToken)).Where(ballot =>
            agentTypes.Count == 0 || ballot.Voters.Intersect(agentTypes).Any() || (ballot.RunId is { } id && unfinished.Contains(id))
        );
        return new RecordingFolder(RecordingFolder.FormatName, [.. unfinished.Order()], []) { Ballots = [.. ballots] };
    }

    private async Task<IReadOnlyList<BallotRecording>> OpenBallotsAsync(CancellationToken cancellationToken)
    {
        var undecided = await reads.QueryAsync(
            $"SELECT opening, progress FROM coordination.ballot WHERE status <> 'Decided' ORDER BY opened_at, ballot_id",
            row => new BallotSaga { Opening = row.Text("opening"), Progress = row.Text("progress") }.Load(),
            cancellationToken
        );
        return
        [
            .. from ballot in undecided
            where ballot.Status == BallotStatus.Voting
            let opening = ballot.Opening
            let seats = (ballot.WithArbiter ? [] : opening.Seats).Append(opening.Arbiter).OfType<Seat>()
            select new BallotRecording(opening.BallotId, [.. seats.Select(seat => seat.Elector.Voter)], opening.RunId, opening.StepId),
        ];
    }

    private async Task RequireKnownAsync(string agentType, CancellationToken cancellationToken)
    {
        var known = await reads.QueryAsync(
            $"SELECT agent_type FROM coordination.coord_v1_agent_types",
            row => row.Text("agent_type"),
            cancellationToken
        );
        if (!known.Contains(agentType, StringComparer.Ordinal))
            throw Refusal.NotFound(
                $"No worker has announced the agent type '{agentType}'{Nearest.Hint(agentType, known)}, and no unfinished run uses it."
            );
    }

    /// <summary>Lists the runs that have not ended or still retry a compensation, and their child runs, which a failure of the parent would compensate even after their end.</summary>
    /// <param name="agentTypes">Unless it is empty, keeps only the runs whose plan names one of these agent types, and their child runs.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    private async Task<HashSet<Guid>> UnfinishedAsync(IReadOnlyCollection<string> agentTypes, CancellationToken cancellationToken)
    {
        var unfinished = await reads.QueryAsync(
            $"""
            SELECT run_id FROM coordination.run
            WHERE status IN ('Running', 'Cancelling', 'Compensating') OR ending LIKE '%"undoUntil":"%'
            """,
            row => row.Id("run_id"),
            cancellationToken
        );
        var (kept, seen) = (new HashSet<Guid>(), new HashSet<Guid>());
        var open = new Stack<(Guid Id, bool IsKept)>(unfinished.Select(id => (id, agentTypes.Count == 0)));
        while (open.TryPop(out var run))
        {
            if (kept.Contains(run.Id) || (!seen.Add(run.Id) && !run.IsKept))
                continue;
            var isKept =
                run.IsKept
                || (await StateAsync(run.Id, cancellationToken)).Plan.Steps.Any(step =>
                    agentTypes.Any(type =>
                        step.AgentType == type || step.Compensation?.AgentType == type || step.Electorate?.Contains(type) is true
                    )
                );
            if (isKept)
                kept.Add(run.Id);
            var children = await reads.QueryAsync(
                $"""
                SELECT c.run_id FROM coordination.coord_v1_children c JOIN coordination.run r ON r.run_id = c.run_id
                WHERE c.parent_run_id = {run.Id} AND c.call IS NOT NULL
                """,
                row => row.Id("run_id"),
                cancellationToken
            );
            foreach (var child in children)
                open.Push((child, isKept));
        }
        return kept;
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
            $"SELECT plan, steps, content, status FROM coordination.whole_run WHERE run_id = {runId}",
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
        var plan = run.Plan.Steps.First(one => one.Id == step.Id);
        var contract = TurnContract.Unmark(step.Contract ?? plan.Contract);
        var recording = new StepRecording(step.Id, step.AgentType, RunJson.NameOf(step.Status))
        {
            Contract = contract,
            Continuation = step.Continuation,
            IsAgreed = plan.Agreement is not null,
            Attempt = forward.FindLast(entry => entry.Event == HistoryEvents.StepDispatched)?.Attempt ?? 0,
            Failure = step.Output is null && step.Reason is not null ? $"{step.Reason}: {step.Detail}".TrimEnd(' ', ':') : null,
            Forgotten = completed?.Detail.GetValueOrDefault("forgotten"),
            Decision = step.Decision is { } decision ? new DecisionToken(decision.BallotId, decision.Option) : null,
            IsLocked = run.Plan.Locks is { Count: > 0 } || forward.Exists(entry => entry.Event == HistoryEvents.LockGranted),
        };
        var outputs = run.Steps.Where(one => one.Output is not null).ToDictionary(one => one.Id, one => one.Output!.Value);
        try
        {
            if (plan.Compensation is { } undo && !run.KeepsResults && step.CleanUp is null)
            {
                var sameContract = undo.AgentType == step.AgentType ? contract : null;
                recording = recording with { Compensation = new(undo.AgentType, sameContract, await ValueAsync(undo.Input, "input")) };
            }
            recording = recording with
            {
                Input = await ValueAsync(StepInput.Resolve(plan, outputs).Input, "input"),
                OmittedInput = plan.OmittedInput,
                Output = await ValueAsync(step.Output, "output"),
            };
            if (recording.Compensation is { } open && step.Status is StepStatus.Compensating or StepStatus.CompensationWait)
                recording = recording with { Compensation = open with { Execution = await ExecutionAsync(open) } };
            if (step.LacksCleanUp)
            {
                var cleanUp = new CompensationRecording(step.AgentType, step.CleanUp!.CommandContract);
                recording = recording with { CleanUp = cleanUp with { Execution = await ExecutionAsync(cleanUp) } };
            }
            if (recording.Input is null && plan.InputFrom is { } sources)
            {
                var isKnown = sources.ToLookup(source => outputs.ContainsKey(StepInput.Split(source.Value).StepId));
                var known = StepInput.Resolve(plan with { InputFrom = isKnown[true].ToDictionary() }, outputs).Input;
                if (await ValueAsync(known, "input") is { } members)
                    recording = recording with { Wiring = new(members, isKnown[false].ToDictionary()) };
            }
            if (own.Exists(entry => entry.Event == HistoryEvents.StepReused))
                return recording with { Unavailable = "this run reused its output; export the run that executed it" };
            if (recording.Attempt == 0 || recording.Input is null)
                return recording with { Unavailable = $"no agent executed it in this run (its status is {recording.Status})" };
            return recording with
            {
                Conversation = TurnContract.IsTurn(plan.Contract) ? await ConversationAsync(run.RunId, size, cancellationToken) : null,
                Questions = QuestionsOf(step, forward),
                Records = await RecordsAsync(file.Run.Tenant, forward, cancellationToken),
                Children = await ChildrenAsync(run.RunId, step.Id, at => !(at > completed?.At), size, cancellationToken),
                Journal = await JournalAsync(run.RunId, step.Id, compensating: false, size, cancellationToken),
            };
        }
        catch (BodyFault lost)
        {
            return recording with { Unavailable = $"a stored value is gone ({lost.Message.TrimEnd('.')})" };
        }

        async Task<StepRecording> ExecutionAsync(CompensationRecording undo)
        {
            var startedAt = own.Find(entry => entry.Event is HistoryEvents.StepCompensating or HistoryEvents.CleanUpStarted)?.At;
            return new StepRecording(step.Id, undo.AgentType, recording.Status)
            {
                Contract = undo.Contract,
                Attempt = step.Attempt,
                Input = undo.Input ?? recording.Input,
                OmittedInput = undo.Input is null ? recording.OmittedInput : null,
                IsLocked = recording.IsLocked,
                Records = await RecordsAsync(file.Run.Tenant, own, cancellationToken),
                Children = await ChildrenAsync(run.RunId, step.Id, at => at >= startedAt, size, cancellationToken),
                Journal = await JournalAsync(run.RunId, step.Id, compensating: true, size, cancellationToken),
            };
        }

        async Task<string?> ValueAsync(JsonElement? value, string name) =>
            value is { } json ? size.Add(await WholeAsync(run.RunId, json, name, cancellationToken)) : null;
    }

    private async Task<ConversationRecording> ConversationAsync(Guid runId, Size size, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        var start =
            await ConversationStore.BeforeAsync(work, runId, cancellationToken)
            ?? throw new BodyFault("the history from which this turn started was replaced, or its conversation was deleted");
        return new ConversationRecording(start.Key, start.Number, [.. start.Parts.Select(size.Add)], start.State, start.StateIsGone);
    }

    private static List<QuestionRecording> QuestionsOf(StepState step, List<RunEvent> history) =>
        [
            .. history
                .Where(entry => entry.Event == HistoryEvents.QuestionAsked)
                .Select(entry => entry.Detail["question"])
                .Union(step.Answers?.Keys ?? [])
                .Select(id => new QuestionRecording(id, step.Answers?.TryGetValue(id, out var answer) is true ? TextOf(answer) : null)
                {
                    Schema = id == step.QuestionId && step.Question?.AnswerSchema is { } schema ? TextOf(schema) : null,
                }),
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

    /// <summary>A step and its compensation may use the same names, so the start times tell their child runs apart.</summary>
    private async Task<List<ChildRecording>> ChildrenAsync(
        Guid runId,
        string stepId,
        Func<DateTimeOffset, bool> isOwn,
        Size size,
        CancellationToken cancellationToken
    )
    {
        // A continuation takes over the child runs, and the continuation of a child run takes that run's place.
        var found = await reads.QueryAsync(
            $"""
            SELECT c.run_id, c.call, c.accepted_at FROM coordination.run r
            JOIN coordination.coord_v1_children c ON c.parent_run_id = COALESCE({ContinuationTable.OwnerOf($"r.run_id")}, r.run_id)
            WHERE r.run_id = {runId} AND c.parent_step_id = {stepId} AND c.call IS NOT NULL AND (c.parent_run_id = r.run_id OR c.accepted_at <= r.ended_at)
              AND NOT EXISTS (SELECT 1 FROM coordination.run_rerun l JOIN coordination.run later ON later.run_id = l.run_id
                WHERE l.source_run_id = c.run_id AND (c.parent_run_id = r.run_id OR later.accepted_at <= r.ended_at))
            ORDER BY c.accepted_at, c.run_id
            """,
            row => (Id: row.Id("run_id"), Name: row.Text("call"), At: row.Time("accepted_at")),
            cancellationToken
        );
        var children = new List<ChildRecording>();
        foreach (var (id, name, at) in found.Where(child => isOwn(child.At)).DistinctBy(child => child.Name))
        {
            var plan = JsonSerializer.SerializeToElement((await StateAsync(id, cancellationToken)).Plan, Contracts.ContractJson.Options);
            var end = await runs.GetAsync(id, cancellationToken);
            children.Add(
                new ChildRecording(
                    name,
                    at,
                    size.Add(await WholeAsync(id, plan, $"plan of child run '{name}'", cancellationToken)),
                    end is { IsTerminal: true } ? size.Add(JsonSerializer.Serialize(end.AsStored(), RecordingFile.Json)) : null
                )
            );
        }
        return children;
    }

    private async Task<List<JournalRecording>> JournalAsync(
        Guid runId,
        string stepId,
        bool compensating,
        Size size,
        CancellationToken cancellationToken
    )
    {
        var lines = new List<JournalRecording>();
        var inPieces = new Stack<(int Line, JournalRecord Record)>();
        var (columns, limit) = (Sql.Raw(JournalReader.Columns), Sql.Raw($"{JournalPage}"));
        for (var (after, count) = (0L, JournalPage); count == JournalPage; )
        {
            Sql query = $"""
                SELECT {columns} FROM coordination.effect_journal
                WHERE run_id = {runId} AND step_id = {stepId} AND compensating = {compensating} AND seq > {after} ORDER BY seq LIMIT {limit}
                """;
            var page = await reads.QueryAsync(query.For(reads.Dialect), journal.Read, cancellationToken);
            foreach (var record in page)
            {
                var hasPieces = CheckpointPieces.SizeOf(record) > 0;
                if (hasPieces)
                    inPieces.Push((lines.Count, record));
                // An export has the whole journal, and no stored values to refer to.
                var args = hasPieces || JournalKind.IsPastIndex(record) ? null : record.Args;
                var line = JournalRecording.Of(record with { Args = args, Result = await ResultAsync(record, cancellationToken) });
                size.Add($"{line.Key}{line.ArgsHash}{line.Detail}{line.Args}{line.Result}");
                lines.Add(line);
                after = record.Seq;
            }
            count = page.Count;
        }
        // Large checkpoints repeat each other, and a replay needs only the last ones.
        var room = BodyLimits.MaxTogether;
        foreach (var (index, record) in inPieces.TakeWhile(one => (room -= CheckpointPieces.SizeOf(one.Record)) >= 0))
        {
            if (await CheckpointPieces.JoinAsync(record, piece => bodies.FindAsync(runId, piece, cancellationToken)) is { } value)
                lines[index] = lines[index] with { Result = size.Add(Encoding.UTF8.GetString(value)) };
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

    private static Refusal TooLarge(string remedy) =>
        Refusal.Of(
            HttpStatusCode.BadRequest,
            "TOO_LARGE",
            "The export is too large",
            $"An export holds at most {RecordingFile.MaxValues >> 20} MB of values. {remedy}"
        );

    /// <summary>Ends an export as soon as one step is too large.</summary>
    private sealed class Size(Guid runId, string stepId)
    {
        public long Characters { get; private set; }

        public string Add(string value) =>
            (Characters += value.Length) <= RecordingFile.MaxValues
                ? value
                : throw TooLarge(
                    $"Step '{stepId}' alone has more, so it cannot be replayed offline. "
                        + $"Read its calls with `{PrintedCommand.Of("runs show", $"{runId}").Option("step", stepId)}`. "
                        + "To export such work, run it with a smaller input, or divide it into child runs."
                );
    }
}
