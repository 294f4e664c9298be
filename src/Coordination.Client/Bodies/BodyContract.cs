using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// The contract under which a step is dispatched if its input contains body references. Workers of earlier releases would pass the references to their agents unresolved.
/// They do not support this contract, so they leave the step to other workers.
/// </summary>
internal static class BodyContract
{
    private const string Prefix = "stored-bodies.";
    private const string OfAny = Prefix + "v1";
    private const int Longest = 100;

    /// <param name="contract">The contract that the plan requires; null accepts any contract of the agent.</param>
    /// <param name="input">The step's input.</param>
    public static string? Of(string? contract, JsonElement input) =>
        !BodyReference.IsIn(input) ? contract
        : contract is null ? OfAny
        // With the prefix, the name would be too long and be rejected.
        : contract.Length > Longest - Prefix.Length ? contract
        : Prefix + contract;

    /// <summary>Returns the contract that the plan requires; null accepts any contract of the agent.</summary>
    public static string? Planned(string? contract) =>
        contract == OfAny ? null
        : contract?.StartsWith(Prefix, StringComparison.Ordinal) is true ? contract[Prefix.Length..]
        : contract;

    /// <summary>Returns every contract name under which an agent with this contract can receive a step.</summary>
    public static IReadOnlyList<string> SpokenBy(string contract) => [contract, OfAny, Prefix + contract];
}
