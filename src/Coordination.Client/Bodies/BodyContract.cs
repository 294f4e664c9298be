using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// The contract under which a step is dispatched if its input contains body references, or if it has shared records. Workers of earlier releases would pass the
/// references to their agents unresolved, and would drop the records. They do not support these contracts, so they leave the step to other workers.
/// </summary>
internal static class BodyContract
{
    private const string Bodies = "stored-bodies.";

    /// <summary>Every worker that knows records also resolves body references.</summary>
    private const string Records = "shared-records.";
    private const string Any = "v1";
    private const int Longest = 100;
    private static readonly string[] Prefixes = [Bodies, Records];

    /// <param name="contract">The contract that the plan requires; null accepts any contract of the agent.</param>
    /// <param name="input">The step's input.</param>
    /// <param name="hasRecords">Whether the step has shared records and its workers use the library.</param>
    public static string? Of(string? contract, JsonElement input, bool hasRecords = false)
    {
        var prefix =
            hasRecords ? Records
            : BodyReference.IsIn(input) ? Bodies
            : null;
        // With the prefix, a long name would be rejected.
        return prefix is null || contract?.Length > Longest - prefix.Length ? contract : prefix + (contract ?? Any);
    }

    /// <summary>Returns the contract that the plan requires; null accepts any contract of the agent.</summary>
    public static string? Planned(string? contract) =>
        Array.Find(Prefixes, prefix => contract?.StartsWith(prefix, StringComparison.Ordinal) is true) is not { } known ? contract
        : contract == known + Any ? null
        : contract![known.Length..];

    /// <summary>Returns every contract name under which an agent with this contract can receive a step.</summary>
    public static IReadOnlyList<string> SpokenBy(string contract) =>
        [contract, .. Prefixes.SelectMany(prefix => (string[])[prefix + Any, prefix + contract])];

    public static bool IsId(string contract) => Contracts.WireFormat.IsContractId(contract);
}
