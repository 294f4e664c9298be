using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>What a question has besides its id and its text.</summary>
/// <param name="OpenFor">How long it stays open; null: until the run's deadline.</param>
internal sealed record QuestionTerms(TimeSpan? OpenFor = null)
{
    private static readonly TimeSpan LatestDefault = TimeSpan.FromDays(30);

    public JsonElement? Subject { get; private init; }
    public string? Assignee { get; init; }
    public JsonElement? DefaultAnswer { get; private init; }
    public AnswerForm? Form { get; private init; }

    /// <summary>The tool whose call a person approves; null for any other question.</summary>
    public string? Tool { get; private init; }

    /// <summary>Ignores members that have their declared default, so that a new optional member does not ask people again.</summary>
    private string? SubjectHash { get; init; }

    /// <exception cref="ArgumentException">A member of the question is invalid.</exception>
    public static QuestionTerms Of<T>(PersonQuestion<T> question, Action<CheckProblem> warnOrRefuse, bool sortsSets = false) =>
        FaultOf(question) is { } fault
            ? throw new ArgumentException(fault, nameof(question))
            : new(question.Default?.After)
            {
                Subject = question.Subject is null ? null : StoredValue.Write(question.Subject, "The question's subject", warnOrRefuse),
                SubjectHash = question.Subject is null ? null : ArgumentHash.Of(question.Subject, sortsSets),
                Assignee = question.Assignee,
                Form = question.Form,
                DefaultAnswer = question.Default is { } fallback
                    ? StoredValue.Write(fallback.Answer, "The question's default answer", warnOrRefuse)
                    : null,
            };

    /// <summary>Adds a tool call as the subject. The question's text identifies the call, so the subject needs no hash.</summary>
    public QuestionTerms ForCall(string tool, JsonElement arguments) =>
        this with
        {
            Tool = tool,
            Subject = WholeJson.Of(new { tool, arguments }),
        };

    /// <summary>Returns everything that an answer covers.</summary>
    public string Identify(string text) => SubjectHash is null ? text : $"{text}\0{SubjectHash}";

    private static string? FaultOf<T>(PersonQuestion<T> question) =>
        question switch
        {
            { Assignee: { } name }
                when string.IsNullOrWhiteSpace(name) || name.Length > InputRequired.MaxAssigneeLength || name.Any(char.IsControl) =>
                $"Assignee must have 1 to {InputRequired.MaxAssigneeLength} characters on one line.",
            { Default.After: var after } when after <= TimeSpan.Zero || after > LatestDefault =>
                $"Default applies after {after}. The time must be positive and at most {LatestDefault.Days} days.",
            { Default.Answer: null } => "Default must have an answer other than null.",
            { Reminder.Send: null } => "Reminder must have code to run.",
            { Reminder.After: var after } when after <= TimeSpan.Zero || after > AgentContext.LongestSleep =>
                $"Reminder is due after {after}. The time must be positive and at most {AgentContext.LongestSleep.Days} days.",
            { Reminder.After: var after, Default.After: var end } when after >= end =>
                $"Reminder is due after {after}, but Default ends the question after {end}.",
            _ => null,
        };
}
