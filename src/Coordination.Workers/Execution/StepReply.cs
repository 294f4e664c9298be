using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>A worker's reply about an attempt, and the name of its outcome for metrics and logs.</summary>
internal sealed record StepReply(object Message, string Outcome)
{
    /// <summary>Larger outputs are stored outside their message.</summary>
    private const int MaxOutput = 192 * 1024;

    /// <summary>How many bytes of such an output stay in the message.</summary>
    private const int MaxOfLarge = 64 * 1024;

    /// <summary>The bodies that the message references, by hash. They must be stored before it is sent.</summary>
    public IReadOnlyDictionary<string, byte[]> Bodies { get; private init; } = ImmutableDictionary<string, byte[]>.Empty;

    /// <summary>What a completed turn has changed in its conversation. It is stored in the reply's commit.</summary>
    public TurnChanges? Turn { get; init; }

    /// <summary>Returns the reply with the large parts of its output replaced by body references.</summary>
    public StepReply Light()
    {
        if (Message is not StepCompleted done)
        {
            return this;
        }

        var isLarge = JsonMarshal.GetRawUtf8Value(done.Output).Length > MaxOutput;
        if (!isLarge && !BodyReference.IsIn(done.Output))
        {
            return this;
        }

        var parts = new LargeParts();
        var output = parts.TakeFrom(done.Output, isLarge ? MaxOfLarge : MaxOutput);
        return this with { Message = done with { Output = output }, Bodies = parts.Bodies };
    }

    /// <summary>Adds the changes to the step's shared records, if it has any records.</summary>
    public StepReply With(IReadOnlyDictionary<string, JsonElement>? records) =>
        (Message, records) switch
        {
            (StepCompleted done, not null) => this with { Message = done with { Records = records } },
            (StepCompensated undone, not null) => this with { Message = undone with { Records = records } },
            _ => this,
        };

    /// <exception cref="PermanentFailure">The events exceed their limits, which only their sum over parallel calls can do unnoticed.</exception>
    public StepReply With(IReadOnlyList<StepEvent> events) =>
        events.Count == 0 || Message is not StepCompleted done ? this
        : EventRules.Fault(events) is { } fault
            ? throw new PermanentFailure($"The agent's result is not valid: {fault}.", Contracts.ReasonCode.ContractInvalid)
        : this with { Message = done with { Events = events } };

    /// <summary>Adds the time that the worker spent on the attempt. A vote reveals nothing about its voter, so it stays unchanged.</summary>
    public StepReply After(TimeSpan worked)
    {
        var ms = (long)worked.TotalMilliseconds;
        return Message switch
        {
            StepCompleted done => this with { Message = done with { WorkedMs = ms } },
            StepFailed failed => this with { Message = failed with { WorkedMs = ms } },
            StepCompensated undone => this with { Message = undone with { WorkedMs = ms } },
            InputRequired question => this with { Message = question with { WorkedMs = ms } },
            _ => this,
        };
    }

    public static StepReply Completed(
        ExecuteCommand command,
        JsonElement output,
        IReadOnlyList<string>? missing = null,
        IReadOnlyList<string>? forgotten = null,
        string? contract = null
    ) =>
        new(
            new StepCompleted
            {
                RunId = command.RunId,
                StepId = command.StepId,
                Attempt = command.Attempt,
                Output = output,
                Contract = contract,
                Missing = missing is { Count: > 0 } ? missing : null,
                Forgotten = forgotten is { Count: > 0 } ? forgotten : null,
            },
            missing is { Count: > 0 } ? "degraded" : "completed"
        );

    public static StepReply Compensated(CompensateCommand command) =>
        new(
            new StepCompensated
            {
                RunId = command.RunId,
                StepId = command.StepId,
                Attempt = command.Attempt,
            },
            "compensated"
        );

    public static StepReply Voted(AgentRegistration agent, VoteCommand command, VoteAnswer answer) =>
        new(Votes.Signed(agent, Votes.Of(agent, command, answer)), "completed");

    /// <summary>Builds the <see cref="VoteFailure"/> of a voter. It gives a reason code and an incident id; the error's details stay in the worker.</summary>
    public static StepReply CouldNotVote(AgentRegistration agent, VoteCommand command, Verdict verdict, string incidentId) =>
        new(
            Votes.SignedIfPossible(
                agent,
                Votes.Of(
                    agent,
                    command,
                    VoteAnswer.Abstain(
                        agent.Votes
                            ? $"{VoteFailure.Rationale(verdict.Reason)} (incident {incidentId})"
                            : $"{VoteFailure.OfAgent}its class is no IVoter (incident {incidentId})"
                    )
                )
            ),
            verdict.Class
        );

    public static StepReply Failed(StepCommand command, Verdict verdict, string incidentId) =>
        new(
            new StepFailed
            {
                RunId = command.RunId,
                StepId = command.StepId,
                Attempt = command.Attempt,
                Class = verdict.Class,
                Reason = verdict.Reason,
                IncidentId = incidentId,
                Detail = verdict.Detail,
                Compensating = command.Compensating ? true : null,
                Contract = verdict.Unread,
                RetryAfterMs = verdict.RetryAfter is { } after
                    ? Math.Clamp((long)after.TotalMilliseconds, 1, (long)TimeSpan.FromDays(7).TotalMilliseconds)
                    : null,
            },
            verdict.Class
        );

    public static StepReply Asks(StepCommand command, InputRequiredException question)
    {
        var (preview, whole) = (Text.Bounded(question.Question, 2_000), WholeText(question.Question));
        return new(
            new InputRequired
            {
                RunId = command.RunId,
                StepId = command.StepId,
                Attempt = command.Attempt,
                QuestionId = Text.Bounded(question.QuestionId, 100),
                Question = preview,
                FullText = whole == preview ? null : whole,
                // The schema of a type that takes any JSON is `true`; the contract wants an object or nothing.
                AnswerSchema = question.AnswerSchema is JsonObject schema ? JsonSerializer.SerializeToElement(schema) : null,
                DeadlineMs = question.OpenFor is { } time ? Math.Max(1, (long)time.TotalMilliseconds) : null,
                Subject = question.Subject,
                Assignee = question.Assignee,
                DefaultAnswer = question.DefaultAnswer,
                PausesLimits = question.PausesLimits ? true : null,
                ResumeAfterMs = question.ResumeAfter is { } after
                    ? (long)Math.Clamp(Math.Ceiling(after.TotalMilliseconds), 0, TimeSpan.FromDays(30).TotalMilliseconds)
                    : null,
            },
            "input-required"
        );
    }

    /// <summary>Keeps line breaks and tabs, blanks other control characters and replaces broken surrogates.</summary>
    private static string WholeText(string question) =>
        string.Concat(
            question
                .EnumerateRunes()
                .Select(rune => Rune.IsControl(rune) && rune.Value is not ('\n' or '\r' or '\t') ? new Rune(' ') : rune)
        );
}
