namespace Coordination.Client;

/// <summary>
/// The contract that turns a compensation command into a clean-up. Workers of earlier releases, and agents without a clean-up, do not support it, so they
/// leave the command to others.
/// </summary>
internal static class CleanUpContract
{
    private const string Prefix = "coordination.clean-up.";

    public static bool IsCleanUp(StepCommand command) =>
        command.Compensating && command.Contract?.StartsWith(Prefix, StringComparison.Ordinal) is true;

    /// <summary>Returns the contract of the clean-up of a step that <paramref name="contract"/> has executed. A name that cannot have the prefix is left out.</summary>
    public static string Of(string contract) => BodyContract.IsId(Prefix + contract) ? Prefix + contract : Prefix + "v1";

    /// <summary>Reverses <see cref="Of"/>, and returns any other contract unchanged. Null stands for any contract.</summary>
    public static string? Executed(string? contract) =>
        contract == Prefix + "v1" ? null
        : contract?.StartsWith(Prefix, StringComparison.Ordinal) is true ? contract[Prefix.Length..]
        : contract;
}
