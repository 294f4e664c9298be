using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>
/// The contract of a conversation's turn. Workers of earlier releases would run it without its history. They do not support this contract, so
/// they leave it to others.
/// </summary>
internal static class TurnContract
{
    public const string Prefix = "coordination.turn.";

    /// <summary>Accepts the contract of a plan or of a command, which may also have a prefix of <see cref="BodyContract"/>.</summary>
    public static bool IsTurn(string? contract) => contract?.Contains(Prefix, StringComparison.Ordinal) is true;

    public static bool IsIn(RunPlan plan) => plan.Steps.Any(step => IsTurn(step.Contract));

    public static string Mark(string contract) => Prefix + contract;

    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(contract))]
    public static string? Unmark(string? contract) => contract?.Replace(Prefix, "", StringComparison.Ordinal);

    /// <summary>Returns the plan with the contracts that its agents announce.</summary>
    public static RunPlan Unmarked(RunPlan plan) =>
        plan with
        {
            Steps = [.. plan.Steps.Select(step => step with { Contract = Unmark(step.Contract) })],
        };
}
