using System.CommandLine;
using System.Text.Json;
using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Runs;

/// <summary><c>runs</c>: shows and steers runs.</summary>
internal static class RunsCommand
{
    public static Command Build(Terminal terminal) =>
        new("runs", "Show, watch, cancel, compensate, resubmit, answer and export runs, and send them messages.")
        {
            List(terminal),
            Show(terminal),
            WatchCommand.Build(terminal),
            CancelCommand.Build(terminal),
            UndoCommand.Build(terminal),
            ContinueCommand.Build(terminal),
            AgainCommand.Build(terminal),
            Answer(terminal),
            SendCommand.Build(terminal),
            ExportCommand.Build(terminal),
            EraseCommand.Build(terminal),
        };

    public static Argument<string> RunId()
    {
        var id = new Argument<string>("RUN") { Description = "The run's id or a short form of it." };
        id.Validators.Add(result =>
        {
            if (result.Tokens is [var given] && !ShortId.IsValid(given.Value))
                result.AddError($"'{given.Value}' is not a run id. {ShortId.Expected}");
        });
        return id;
    }

    /// <exception cref="CommandFailure">There is no such run, or it was rejected; the message says which.</exception>
    public static async Task<RunDetails> DetailsAsync(AdminClient admin, Guid runId, bool withHistory, CancellationToken cancellationToken)
    {
        var views = new RunViews(admin.Views);
        if (await views.FindAsync(runId, cancellationToken) is not { } run)
        {
            SubmitCommand.Refuse(await admin.Runs.GetAsync(runId, cancellationToken), runId);
            await SubmitCommand.ThrowIfParkedAsync(admin, runId, cancellationToken);
            throw new CommandFailure(
                ExitCode.NotFound,
                $"There is no run {runId}. If it was just submitted, no host has accepted it yet. Check that a host is running."
            );
        }
        // What is over waits for nothing.
        if (!RunStatus.IsTerminal(run.Status))
            run = run with { HeldBy = (await new HeldRuns(admin).OfAsync([runId], cancellationToken)).GetValueOrDefault(runId) };
        if (BodyReference.IsIn(run.Outputs) && await admin.Runs.GetAsync(runId, cancellationToken) is { } whole)
            run = run with { Outputs = JsonSerializer.SerializeToElement(whole.Outputs) };
        runId = run.JoinedRunId ?? runId;
        run = run with { Marks = (await admin.Marks.OfAsync([runId], cancellationToken)).GetValueOrDefault(runId) };
        run = run with { Title = (await RunTitles.ReadAsync(admin.Views, [runId], cancellationToken)).GetValueOrDefault(runId) };
        var steps = await views.StepsAsync(runId, cancellationToken);
        if (steps.Any(step => step.QuestionId is not null))
        {
            var asked = await admin.Runs.GetQuestionsAsync(runId, cancellationToken);
            steps =
            [
                .. steps.Select(step =>
                    asked.FirstOrDefault(one => one.StepId == step.StepId && one.QuestionId == step.QuestionId) is { } open
                        ? step with
                        {
                            Question = open.Question,
                            QuestionSubject = open.Subject,
                            Assignee = open.Assignee,
                            DefaultAnswer = open.DefaultAnswer,
                            QuestionEndsAt = open.EndsAt,
                        }
                        : step
                ),
            ];
        }
        return new RunDetails(run, steps, withHistory ? await views.WholeHistoryAsync(runId, cancellationToken) : null)
        {
            BallotsForPeople = RunStatus.IsTerminal(run.Status)
                ? []
                : await views.BallotsForPeopleAsync(
                    [runId, .. await new RunTreeQueries(admin.Units).VotesAsync(runId, cancellationToken)],
                    cancellationToken
                ),
        };
    }

    private static Command List(Terminal terminal)
    {
        var status = new Option<string[]>("--status")
        {
            Description = "Show only runs with this status; can be repeated. waiting: runs that wait for a person.",
            HelpName = "STATUS",
            AllowMultipleArgumentsPerToken = false,
        };
        status.AcceptOnlyFromAmong([
            "running",
            RunStatus.Waiting,
            "cancelling",
            "compensating",
            .. RunStatus.Terminal.Where(each => each != "rejected"),
        ]);
        var limit = CommonOptions.Limit();
        var query = new Option<string?>("--query")
        {
            Description = "Show only runs that match this query of the monitor.",
            HelpName = "QUERY",
        };
        var command = new Command("list", "List runs, newest first.") { status, query, limit }
            .WithNotes(
                "In --query, label, started, ended and the statuses of RunInfo always work. The other fields need a monitor that keeps its run list current."
            )
            .WithExamples(
                "coordination runs list",
                "coordination runs list --status failed --status expired --limit 200",
                "coordination runs list --status waiting",
                "coordination runs list --query label:customer=17",
                "coordination runs list --json"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var parsed = invocation.Arguments.GetValue(query) is { } text ? RunQuery.Parse(text) : null;
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var matches = parsed is null ? null : await RunQuery.ConditionAsync(admin.Views, parsed, cancellationToken);
                var (most, only) = (invocation.Arguments.GetValue(limit), invocation.Arguments.GetValue(status) ?? []);
                var views = new RunViews(admin.Views);
                var runs = await views.ListAsync(only, matches, most, cancellationToken);
                var held = await new HeldRuns(admin).OfAsync(
                    [.. runs.Where(run => !RunStatus.IsTerminal(run.Status)).Select(run => run.RunId)],
                    cancellationToken
                );
                runs = [.. runs.Select(run => held.TryGetValue(run.RunId, out var stop) ? run with { HeldBy = stop } : run)];
                var marks = await admin.Marks.OfAsync([.. runs.Select(run => run.JoinedRunId ?? run.RunId)], cancellationToken);
                runs = [.. runs.Select(run => run with { Marks = marks.GetValueOrDefault(run.JoinedRunId ?? run.RunId) })];
                var titles = await RunTitles.ReadAsync(admin.Views, runs.Select(run => run.JoinedRunId ?? run.RunId), cancellationToken);
                runs = [.. runs.Select(run => run with { Title = titles.GetValueOrDefault(run.JoinedRunId ?? run.RunId) })];
                var questions = only.Contains(RunStatus.Waiting)
                    ? await views.QuestionsAsync([.. runs.Select(run => run.RunId)], cancellationToken)
                    : [];
                var ballots = only.Contains(RunStatus.Waiting)
                    ? await views.BallotsForPeopleAsync([.. runs.Select(run => run.RunId)], cancellationToken)
                    : [];
                invocation.Output.Show(
                    runs,
                    _ =>
                    {
                        var table = Output.Table(
                            "run",
                            "name",
                            "status",
                            "waits for",
                            "accepted",
                            "ended",
                            "requester",
                            "about",
                            "reason",
                            "marks"
                        );
                        foreach (var run in runs)
                        {
                            table.AddTextRow(
                                $"{run.RunId}",
                                run.Name,
                                run.Status,
                                run.HeldBy is { } stop ? $"the end of {stop.InWords}" : run.WaitsFor,
                                Output.When(run.AcceptedAt),
                                Output.When(run.EndedAt),
                                run.Requester,
                                run.Title,
                                run.Reason,
                                string.Join(", ", run.Marks?.Select(mark => mark.Kind).Distinct(StringComparer.Ordinal) ?? [])
                            );
                        }
                        invocation.Output.Table(table, runs.Count, most, "run");
                        foreach (var question in questions)
                            invocation.Output.Line(PowerShellCommand.IfPreferred(question.Command));
                        foreach (var ballot in ballots)
                            invocation.Output.Line(RunPrinter.BallotCommand(ballot));
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Show(Terminal terminal)
    {
        var id = RunId();
        var history = new Option<bool>("--history") { Description = "Also show every state transition." };
        var transcript = new TranscriptOptions();
        var command = new Command("show", "Show a run with its steps and its cost.")
        {
            id,
            history,
            transcript.Step,
            transcript.All,
            transcript.After,
        }
            .WithNotes(
                "It also prints the parent step, the first 100 child runs, up to 50 messages, and the commands that end a wait.",
                "Reading a transcript is audited. With --json, transcripts are in the member transcript, and the value for --after in transcriptNext."
            )
            .WithExamples(
                "coordination runs show 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --history",
                "coordination runs show 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --step support"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var details = await DetailsAsync(
                    admin,
                    await IdKind.Run.FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken),
                    invocation.Arguments.GetValue(history),
                    cancellationToken
                );
                var page = await transcript.ReadAsync(invocation, admin, details.Run.RunId, cancellationToken);
                details = details with
                {
                    Parent = await admin.Tree.ParentAsync(details.Run.RunId, moment: null, cancellationToken),
                    Children = await admin.Tree.ChildrenAsync(details.Run.RunId, moment: null, cancellationToken),
                    Transcript = page?.Rows,
                    TranscriptNext = page?.Next,
                    Labels = await LabelReads.OfAsync(admin.Views, details.Run.JoinedRunId ?? details.Run.RunId, cancellationToken),
                    CleanUps = await CleanUps.OfAsync(admin.Views, details.Run.JoinedRunId ?? details.Run.RunId, cancellationToken),
                    Undo = await admin.Tree.UndoAsync(details.Run.RunId, cancellationToken),
                    Rerun = await admin.Tree.RerunsAsync(details.Run.JoinedRunId ?? details.Run.RunId, cancellationToken),
                    LockWaits = await admin.Locks.WaitsAsync(details.Run.JoinedRunId ?? details.Run.RunId, cancellationToken),
                    Queue = details.Steps.Any(step => step.WaitReason == Contracts.V1.WaitReason.ConcurrencyLimit)
                        ? await admin.Tree.QueueAsync(details.Run.JoinedRunId ?? details.Run.RunId, cancellationToken)
                        : null,
                    Messages = await MessageViews.OfAsync(admin.Units, details.Run.JoinedRunId ?? details.Run.RunId, cancellationToken),
                    Cost = (await admin.Runs.GetAsync(details.Run.RunId, cancellationToken))?.Cost,
                    BudgetHolds = await new BudgetViews(admin.Views).HoldsAsync(
                        details.Run.JoinedRunId ?? details.Run.RunId,
                        cancellationToken
                    ),
                };
                details = await RemainingEffects.AddToAsync(details, admin, cancellationToken);
                // What is parked is often why a run does not move.
                var parked = await admin.DeadLetters.ListAsync(reason: null, details.Run.RunId, limit: 5, cancellationToken);
                invocation.Output.Show(
                    details,
                    _ =>
                    {
                        RunPrinter.Details(details, invocation.Output);
                        foreach (var letter in parked)
                            invocation.Output.Line(
                                $"dead letter  {letter.Id}, {letter.Reason}: {letter.Detail} (`{PrintedCommand.Of("dead-letters show", letter.Id)}`)"
                            );
                        foreach (var step in details.Transcript ?? [])
                            new TranscriptPrinter(invocation.Output).Print(step);
                    }
                );
                if (details.TranscriptNext is { } next)
                    transcript.NoteNextPage(invocation, details.Run.RunId, next);
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Answer(Terminal terminal)
    {
        var id = RunId();
        var step = new Argument<string>("STEP") { Description = "The step that asked." };
        var question = new Argument<string>("QUESTION") { Description = "The question's id, from `runs show`." };
        var answer = new Argument<string>("JSON") { Description = "The answer as JSON." };
        var command = new Command("answer", "Answer a step's open question.") { id, step, question, answer }.WithExamples(
            "coordination runs answer 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 approve approve-1 '{\"approved\":true}'"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var json = Json(invocation.Arguments.GetValue(answer)!);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var run = await UnfinishedAsync(
                    admin,
                    await IdKind.Run.FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken),
                    cancellationToken
                );
                await admin.ActAsync(
                    new OperationRequest
                    {
                        Kind = AuditKind.RunAnswer,
                        Targets =
                        [
                            new OperationTarget
                            {
                                Run = run.RunId,
                                Step = invocation.Arguments.GetValue(step),
                                Question = invocation.Arguments.GetValue(question),
                            },
                        ],
                        Parameters = new OperationParameters { Answer = json },
                    },
                    LocalUser.Name,
                    cancellationToken
                );
                invocation.Output.Show(new { run.RunId, answered = true }, _ => invocation.Output.Line("Answered."));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    public static async Task<RunRow> UnfinishedAsync(AdminClient admin, Guid runId, CancellationToken cancellationToken)
    {
        var details = await DetailsAsync(admin, runId, withHistory: false, cancellationToken);
        return RunStatus.IsTerminal(details.Run.Status)
            ? throw new CommandFailure(ExitCode.Failed, $"Run {runId} has already ended: {details.Run.Status}.")
            : details.Run;
    }

    private static JsonElement Json(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<JsonElement>(text);
        }
        catch (JsonException exception)
        {
            throw new CommandFailure(
                ExitCode.Usage,
                $"The answer is not JSON at byte {exception.BytePositionInLine + 1}. Text needs quotes: '\"yes\"'. Booleans are true and false."
            );
        }
    }
}
