using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Api;

// Answers and messages.
internal sealed partial class ToolRuns
{
    private static readonly int MaxAnswerBytes = new RunLimits().MaxAnswerBytes;

    private readonly AnswerClaims claims = new(units);

    /// <summary>Whether the caller may answer a question with this id, in the run or in one of its descendants. An approval must be open, to show its tool.</summary>
    public async Task<bool> MayAnswerAsync(Caller caller, ToolRun run, string? questionId, CancellationToken cancellationToken) =>
        questionId is not null
        && (
            MayAnswer(caller, run, questionId, subject: null)
            || (
                DependsOnTool(caller, run, questionId)
                && (await WithQuestionsAsync(caller, run, cancellationToken)).Questions.Any(open => open.Asked.QuestionId == questionId)
            )
        );

    private bool MayAnswer(Caller caller, ToolRun run, string questionId, JsonElement? subject) =>
        IsOwn(caller, run)
        && !ToolRunReads.IsSafeguard(questionId)
        && (caller.Viewer.Is(MonitorRole.Approver) || EntryOf(caller, run)?.Opens(questionId, subject) is true);

    private bool DependsOnTool(Caller caller, ToolRun run, string questionId) =>
        ServedTool.IsApproval(questionId) && EntryOf(caller, run)?.CallerApprovals.Count > 0;

    /// <summary>Adds the open questions. Over HTTP, these are those that the caller may answer, including those of child runs.</summary>
    public async Task<ToolRun> WithQuestionsAsync(Caller caller, ToolRun run, CancellationToken cancellationToken)
    {
        var asking = await reads.WithQuestionsAsync(run, withChildRuns: !caller.IsMcp, cancellationToken);
        return caller.IsMcp
            ? asking
            : asking with
            {
                Questions =
                [
                    .. asking.Questions.Where(question => MayAnswer(caller, run, question.Asked.QuestionId, question.Open.Subject)),
                ],
            };
    }

    /// <summary>Answers each open question for which <paramref name="answerTo"/> returns a value. An invalid answer refuses them all.</summary>
    /// <param name="caller">Who answers.</param>
    /// <param name="id">The run.</param>
    /// <param name="answerTo">Returns null for a question that stays open.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <param name="key">Is committed with the first answer, and keeps any other from counting.</param>
    /// <param name="precedingText">The part of a turn's text that precedes the questions on its page.</param>
    /// <returns>How many of the answers were the first to their question.</returns>
    public async Task<int> AnswerAsync(
        Caller caller,
        string? id,
        Func<RunQuestion, JsonElement?> answerTo,
        CancellationToken cancellationToken,
        RequestKey? key = null,
        string precedingText = ""
    )
    {
        var run = await WithQuestionsAsync(caller, await OwnAsync(caller, id, cancellationToken), cancellationToken);
        var answers = new List<(RunQuestion Question, JsonElement Answer, AuditEntry Entry)>();
        foreach (var question in run.Questions)
        {
            if (answerTo(question) is not { } answer)
                continue;
            var target = $"question {question.Asked.QuestionId} of step {question.StepId}, run {question.RunId}";
            var entry = new AuditEntry(caller.Viewer, AuditKind.RunAnswer, target, question.RunId, "done");
            if (!MayAnswer(caller, run, question.Asked.QuestionId, question.Open.Subject))
                await RequireAsync(caller, MonitorRole.Approver, entry, cancellationToken);
            if (Mismatch(question, answer) is { } mismatch)
            {
                await audit.WriteAsync(
                    entry with
                    {
                        Outcome = "refused",
                        Detail = "the answer does not fit the question",
                    },
                    cancellationToken
                );
                throw Unfit(mismatch);
            }
            answers.Add((question, answer, entry));
        }
        var accepted = 0;
        foreach (var (question, answer, entry) in answers)
        {
            try
            {
                await using var work = units.Create();
                claims.Take(work, question.Asked.Subject, caller.Viewer);
                if (key is not null)
                    work.Execute(key.Insertion.For(units.Dialect) with { MustAffect = AnswerClaims.Taken });
                if (EntryOf(caller, run)?.Chat is not null)
                    work.Execute(TurnAnswer.Of(question, answer, precedingText).AppendTo(run.Id));
                runs.Answer(work, question.RunId, run.Tenant, question.StepId, question.Asked.QuestionId, answer, caller.Viewer.Name);
                await audit.CommitAsync(work, entry, cancellationToken);
                accepted++;
            }
            catch (ArgumentException invalid)
            {
                throw Unfit(Text.Cause(invalid));
            }
            catch (GuardFailedException)
            {
                // The first answer counts, and this may be a repetition of it.
                await audit.WriteAsync(entry with { Outcome = "refused", Detail = AnswerClaims.Taken }, cancellationToken);
            }
        }
        return accepted;
    }

    /// <summary>Refuses a question id that the caller may not answer, whether or not it is open, and records the attempt.</summary>
    public async Task RequireAnswerableAsync(Caller caller, ToolRun run, string questionId, CancellationToken cancellationToken)
    {
        if (!MayAnswer(caller, run, questionId, subject: null) && !DependsOnTool(caller, run, questionId))
            throw await ForbiddenAsync(caller, run, AuditKind.RunAnswer, $"question {Text.Bounded(questionId, 100)}", cancellationToken);
    }

    /// <summary>Sends a message to a run whose entry lists the name.</summary>
    public async Task<MessageReceipt> SendAsync(
        Caller caller,
        string? id,
        string name,
        JsonElement? payload,
        string? messageId,
        CancellationToken cancellationToken
    )
    {
        const string Kind = AuditKind.RunMessage;
        var (run, what) = (await OwnAsync(caller, id, cancellationToken), $"message {Text.Bounded(name, 64)}");
        if (EntryOf(caller, run) is not { } entry || !(entry.IsOpen || entry.Messages.Contains(name, StringComparer.Ordinal)))
            throw await ForbiddenAsync(caller, run, Kind, what, cancellationToken);
        try
        {
            var line = audit.Line(new AuditEntry(caller.Viewer, Kind, $"{what}, run {run.Id}", run.Id, "done"));
            return await runs.SendWithAsync(run.Id, name, payload, messageId, line, cancellationToken);
        }
        catch (ArgumentException invalid)
        {
            throw new ToolRefusal(RefusalCode.InvalidRequest, Text.Cause(invalid));
        }
        catch (RunMessageException refused)
        {
            var code = refused.Cause switch
            {
                MessageRefusal.RunEnded => RefusalCode.RunEnded,
                MessageRefusal.TooLarge => RefusalCode.TooLarge,
                MessageRefusal.TooMany => RefusalCode.Rejected,
                MessageRefusal.IdConflict => RefusalCode.KeyConflict,
                _ => RefusalCode.NotFound,
            };
            throw new ToolRefusal(code, refused.Message);
        }
    }

    public async Task<bool> HasMessageAsync(ToolRun run, string messageId, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            $"SELECT 1 FROM coordination.run_message WHERE run_id = {run.Id} AND id = {messageId}",
            _ => 1,
            cancellationToken
        )
            is [_];

    /// <summary>Returns null if the entry was removed or the caller has lost its role. An entry grants an MCP client nothing.</summary>
    private ServedTool? EntryOf(Caller caller, ToolRun run) =>
        !caller.IsMcp && catalog.Find(run.Name) is { } tool && tool.Admits(caller.Viewer) ? tool : null;

    private async Task<ToolRefusal> ForbiddenAsync(
        Caller caller,
        ToolRun run,
        string kind,
        string what,
        CancellationToken cancellationToken
    )
    {
        await audit.WriteAsync(new AuditEntry(caller.Viewer, kind, $"{what}, run {run.Id}", run.Id, "forbidden"), cancellationToken);
        return new ToolRefusal(RefusalCode.Forbidden, $"The agent's entry does not open the {what} to you.");
    }

    private static ToolRefusal Unfit(string cause) =>
        new(RefusalCode.InvalidAnswer, $"The answer does not fit the question, which stays open. {cause}");

    private static string? Mismatch(RunQuestion question, JsonElement answer) =>
        JsonSize.Of(answer) > MaxAnswerBytes ? $"It is larger than {MaxAnswerBytes / 1024} KB. Shorten it, or answer with a reference."
        : question.Asked.Schema is { } schema && JsonShape.Problems(schema, answer, "answer") is [var problem, ..]
            ? $"{problem.Path}: {problem.Message}"
        : null;
}
