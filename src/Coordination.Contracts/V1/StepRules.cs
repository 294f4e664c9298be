using System.Text;
using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Validates messages about steps and agents.</summary>
internal static class StepRules
{
    public static void Check(ExecuteStep message, Findings findings)
    {
        Step(message, findings);
        findings.Name("agentType", message.AgentType);
        if (message.Contract is { } contract)
        {
            findings.ContractId("contract", contract);
        }

        findings.Object("input", message.Input);
        PlanRules.OmittedInput("omittedInput", message.OmittedInput, findings);
        findings.Range("timeoutMs", message.TimeoutMs, 1, Bounds.TimeoutMs);
        if (message.Answers is { } answers)
        {
            findings.Count("answers", answers.Count, 0, Bounds.Answers);
            foreach (var answer in answers)
            {
                findings.QuestionId($"answers.{answer.Key}", answer.Key);
                findings.AnyJson($"answers.{answer.Key}", answer.Value);
            }
        }

        if (message.Decision is { } decision)
        {
            findings.Id("decision.ballotId", decision.BallotId);
            findings.Text("decision.option", decision.Option, Bounds.OptionLength);
        }

        PlanRules.Retry("retry", message.Retry, findings);
        findings.Count("lockTemplates", message.LockTemplates?.Count ?? 0, 0, Bounds.Locks);
        findings.Range("holdLeftMs", message.HoldLeftMs ?? 0, 0, Bounds.HoldMs);
        findings.Range("workLeftMs", message.WorkLeftMs ?? 0, 0, Bounds.RunDeadlineMs);
        Locked(message.FencingToken, message.Records, findings);
        RunRules.Scheduling(message.Priority, message.FairnessKey, findings);
        Root(message.RootRunId, findings);
        Continuation(message.Continuation, findings);
        RequestRules.Check(message.Request, findings);
    }

    public static void Check(StepProgress message, Findings findings)
    {
        Step(message, findings);
        if (message.Percent is { } percent)
        {
            findings.Range("percent", percent, 0, 100);
        }

        if (message.Note is { } note)
        {
            findings.Text("note", note, Bounds.NoteLength);
        }

        if (message.Wait is { } wait)
        {
            findings.Text("wait.reason", wait.Reason, 32);
            findings.Text("wait.for", wait.For, Bounds.NoteLength);
            findings.Range("wait.remainingMs", wait.RemainingMs ?? 0, 0, StepWait.MaxMs);
            findings.Range("wait.workedMs", wait.WorkedMs, 0, StepWait.MaxMs);
        }

        findings.Range("queuedMs", message.QueuedMs ?? 0, 0, StepWait.MaxMs);
    }

    public static void Check(StepCompleted message, Findings findings)
    {
        Step(message, findings);
        findings.AnyJson("output", message.Output);
        findings.Missing("missing", message.Missing, Bounds.MissingOfStep);
        findings.Missing("forgotten", message.Forgotten, Bounds.MissingOfStep);
        Changed(message.Records, findings);
        ExecutedAs(message.Contract, findings);
        var events = message.Events ?? [];
        findings.Count("events", events.Count, 0, EventTypes.MaxEvents);
        for (var i = 0; i < events.Count; i++)
        {
            findings.EventType($"events[{i}].type", events[i].Type);
            findings.Object($"events[{i}].message", events[i].Message);
        }
    }

    private static void ExecutedAs(string? contract, Findings findings)
    {
        if (contract is not null)
        {
            findings.ContractId("contract", contract);
        }
    }

    public static void Check(StepCompensated message, Findings findings)
    {
        Step(message, findings);
        Changed(message.Records, findings);
    }

    private static void Locked(long? token, IReadOnlyDictionary<string, RecordValue>? records, Findings findings)
    {
        findings.Range("fencingToken", token ?? 1, 1, long.MaxValue);
        if (records is null)
        {
            return;
        }

        findings.Count("records", records.Count, 0, Bounds.Locks);
        foreach (var record in records)
        {
            findings.Range($"records.{record.Key}.version", record.Value.Version, 0, long.MaxValue);
        }
    }

    // The run checks the names and sizes, so that a wrong result fails its step instead of becoming a dead letter.
    private static void Changed(IReadOnlyDictionary<string, JsonElement>? records, Findings findings)
    {
        foreach (var record in records ?? new Dictionary<string, JsonElement>())
        {
            findings.AnyJson($"records.{record.Key}", record.Value);
        }
    }

    public static void Check(StepFailed message, Findings findings)
    {
        Step(message, findings);
        findings.Class("class", message.Class);
        findings.Reason("reason", message.Reason);
        findings.VisibleText("incidentId", message.IncidentId, Bounds.IncidentLength);
        if (message.Detail is { } detail)
        {
            findings.Text("detail", detail, Bounds.NoteLength);
        }

        if (message.RetryAfterMs is { } after)
        {
            findings.Range("retryAfterMs", after, 1, Bounds.TimeoutMs);
        }

        findings.Range("progressAttempt", message.ProgressAttempt ?? 1, 1, int.MaxValue);
        if (message.Contract is { } contract)
        {
            findings.ContractId("contract", contract);
        }
    }

    public static void Check(InputRequired message, Findings findings)
    {
        Step(message, findings);
        findings.QuestionId("questionId", message.QuestionId);
        findings.Text("question", message.Question, Bounds.QuestionLength);
        if (message.FullText is { } text)
        {
            findings.Text("fullText", text, InputRequired.MaxQuestionLength);
        }

        if (message.AnswerSchema is { } schema)
        {
            findings.Object("answerSchema", schema);
        }

        if (message.DeadlineMs is { } deadline)
        {
            findings.Range("deadlineMs", deadline, 1, Bounds.DeadlineMs);
        }

        if (message.ResumeAfterMs is { } resume)
        {
            findings.Range("resumeAfterMs", resume, 0, Bounds.DeadlineMs);
        }

        if (message.Assignee is { } assignee)
        {
            findings.Text("assignee", assignee, InputRequired.MaxAssigneeLength);
        }

        QuestionValue("subject", message.Subject, findings);
        QuestionValue("defaultAnswer", message.DefaultAnswer, findings);
        if (message is { DefaultAnswer: not null, DeadlineMs: null })
        {
            findings.Fault("defaultAnswer", "requires deadlineMs");
        }

        // An agent must not give itself an answer that the host acts on.
        if (
            message.DefaultAnswer is not null
            && (
                message.QuestionId == InputRequired.MoreRunsQuestion
                || message.QuestionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal)
            )
        )
        {
            findings.Fault("defaultAnswer", "is not allowed for a question about an effect or about more child runs");
        }
    }

    private static void QuestionValue(string path, JsonElement? value, Findings findings)
    {
        if (
            value is { ValueKind: not JsonValueKind.Undefined } json
            && Encoding.UTF8.GetByteCount(json.GetRawText()) > InputRequired.MaxValueBytes
        )
        {
            findings.Fault(path, $"must have at most {InputRequired.MaxValueBytes} bytes");
        }
    }

    public static void Check(InputAnswered message, Findings findings)
    {
        findings.Id("runId", message.RunId);
        findings.StepId("stepId", message.StepId);
        findings.QuestionId("questionId", message.QuestionId);
        findings.AnyJson("answer", message.Answer);
        findings.Text("answeredBy", message.AnsweredBy, Bounds.PartyLength);
    }

    public static void Check(CompensateStep message, Findings findings)
    {
        Step(message, findings);
        findings.Name("agentType", message.AgentType);
        findings.Object("input", message.Input);
        PlanRules.OmittedInput("omittedInput", message.OmittedInput, findings);
        findings.AnyJson("output", message.Output);
        findings.Range("timeoutMs", message.TimeoutMs, 1, Bounds.TimeoutMs);
        if (message.RequestedAfterAttempt is { } attempt)
        {
            findings.Range("requestedAfterAttempt", attempt, 0, int.MaxValue);
        }

        Locked(message.FencingToken, message.Records, findings);
        RunRules.Scheduling(message.Priority, message.FairnessKey, findings);
        ExecutedAs(message.Contract, findings);
        Root(message.RootRunId, findings);
        Continuation(message.Continuation, findings);
        RequestRules.Check(message.Request, findings);
    }

    private static void Continuation(StepContinuation? continuation, Findings findings)
    {
        if (continuation is not null)
        {
            findings.Id("continuation.originalRunId", continuation.OriginalRunId);
            findings.Range("continuation.afterAttempt", continuation.AfterAttempt, 0, int.MaxValue);
        }
    }

    private static void Root(Guid? rootRunId, Findings findings)
    {
        if (rootRunId is { } root)
        {
            findings.Id("rootRunId", root);
        }
    }

    public static void Step(IStepMessage message, Findings findings)
    {
        findings.Id("runId", message.RunId);
        findings.StepId("stepId", message.StepId);
        findings.Range("attempt", message.Attempt, 1, int.MaxValue);
    }
}
