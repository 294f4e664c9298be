using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Size limits for values that are stored outside messages, in bytes of JSON.</summary>
internal static class BodyLimits
{
    /// <summary>The limit for one value (an output, an effect's result or a model response), and for all inputs written in one plan.</summary>
    public const int Most = 8 * 1024 * 1024;

    /// <summary>The limit for a value that is assembled from several, for example a step's input with the outputs it uses.</summary>
    public const int MaxTogether = 2 * Most;

    /// <summary>The limits for validating a message before its large parts are extracted.</summary>
    public static readonly ContractLimits WholeMessage = new() { MaxBodyBytes = Most + ContractLimits.Default.MaxBodyBytes };

    /// <summary>Returns the problems that a receiver would report if the message were sent with its large parts inline.</summary>
    public static IReadOnlyList<Problem> Check(object message)
    {
        var contract = ContractCatalog.Of(message);
        return ContractReader.Read(contract.Id, $"{contract.Minor}", ContractJson.Serialize(message, contract.Type), WholeMessage).Problems;
    }
}
