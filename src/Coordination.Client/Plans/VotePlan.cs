using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>
/// The child run of an agent's vote. Its only step has the caller's agent type, a decision and a reserved contract. The host never dispatches that
/// step: it completes it with a <see cref="VoteOutput"/>.
/// </summary>
internal static class VotePlan
{
    public const string Contract = "coordination.vote.v1";
    public const string StepId = "vote";

    /// <summary>An input must be an object, but a subject may be any value.</summary>
    private const string SubjectMember = "subject";

    private const int MaxOptions = Bounds.Flags + 1;
    private static readonly int MaxBytes = new RunLimits().MaxInputBytes;

    /// <exception cref="ArgumentException">No ballot can be opened with these values.</exception>
    public static RunPlan Of(string agentType, string policy, string question, object? subject, string[] options)
    {
        var input = WholeJson.Of(new Dictionary<string, object?>(StringComparer.Ordinal) { [SubjectMember] = subject });
        var findings = new Findings(closedLists: true);
        findings.Name($"The policy '{policy}'", policy);
        findings.Text("The question", question, Bounds.QuestionLength);
        findings.Range("The number of options", options.Length, 2, MaxOptions);
        if (options.Any(string.IsNullOrWhiteSpace) || options.Distinct(StringComparer.Ordinal).Count() < options.Length)
            findings.Fault("The options", "must differ from each other, and must not be blank");
        foreach (var option in options.Where(name => name is "ABSTAIN" or "RECUSED" or { Length: > Bounds.OptionLength }))
            findings.Fault($"The option '{option}'", $"is reserved, or has more than {Bounds.OptionLength} characters");
        if (JsonSize.Of(input) > MaxBytes)
            findings.Fault("The subject", $"has more than {MaxBytes / 1024} KB: pass a reference instead");
        if (BodyReference.IsIn(input))
            findings.Fault("The subject", $"has the reserved member '{BodyReference.Member}'");
        if (findings.Problems.Count > 0)
            throw new ArgumentException(string.Join(' ', findings.Problems.Select(problem => problem.Message)), nameof(question));

        var decision = new DecisionPlan
        {
            Policy = policy,
            Question = question,
            Allow = options[0],
            Others = options[1..],
        };
        return new RunPlan
        {
            Name = StepId,
            InheritDeadline = true,
            Steps = [Bare(agentType) with { Input = input, Decision = decision }],
        };
    }

    /// <summary>
    /// Whether the plan is a vote and nothing else. A second step, a compensation, a pivot or a lock would act on work that no agent has done.
    /// </summary>
    public static bool Is(RunPlan plan) =>
        plan.Steps is [{ Contract: Contract, Decision: not null } step]
        && step with { Input = null, Decision = null } == Bare(step.AgentType);

    /// <summary>Returns what the voters see. An input with body references is returned whole, so that the host refuses it.</summary>
    public static JsonElement? SubjectOf(JsonElement input) =>
        BodyReference.IsIn(input) ? input
        : input.TryGetProperty(SubjectMember, out var subject) && subject.ValueKind != JsonValueKind.Null ? subject
        : null;

    private static PlanStep Bare(string agentType) =>
        new()
        {
            Id = StepId,
            AgentType = agentType,
            Contract = Contract,
        };
}

/// <summary>The output of a vote's step.</summary>
/// <param name="BallotId">The ballot.</param>
/// <param name="Outcome">How the voting ended.</param>
/// <param name="Option">The chosen option; null if there is no decision.</param>
internal sealed record VoteOutput(Guid BallotId, string Outcome, string? Option = null);
