using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Contracts;

/// <summary>
/// Validates and deserializes message bodies. It checks, in this order: size, contract and version, JSON (UTF-8, depth, no duplicate
/// members), shape (no unknown, missing or null members), and the message's own rules. It never guesses or substitutes a value, and never
/// throws because of the received data.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ContractReader
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private static readonly JsonSerializerOptions Reading = ForReading();

    /// <summary>Validates and deserializes one body.</summary>
    /// <param name="contractId">The value of the header <see cref="EnvelopeHeaders.Contract"/>.</param>
    /// <param name="minor">
    /// The value of the header <see cref="EnvelopeHeaders.Minor"/>. Unknown members are allowed only if it is higher than this build's.
    /// </param>
    /// <param name="body">The JSON text in UTF-8.</param>
    /// <param name="limits">The limits for the body.</param>
    public static ContractReading Read(string? contractId, string? minor, ReadOnlyMemory<byte> body, ContractLimits limits)
    {
        if (body.Length > limits.MaxBodyBytes)
        {
            return Refused(null, "body", $"has {body.Length} bytes; at most {limits.MaxBodyBytes} are read. Send a reference to the data.");
        }

        var (contract, senderMinor, refusal) = Version(contractId, minor);
        return refusal ?? ReadBody(contract!, senderMinor, body, limits);
    }

    /// <summary>
    /// Validates a message and its data before it is sent. Returns the problems that a receiver would report, or an empty list.
    /// </summary>
    /// <exception cref="ArgumentException">The object is not a message of this package.</exception>
    public static IReadOnlyList<Problem> Check(object message)
    {
        var contract = ContractCatalog.Of(message);
        var minor = contract.Minor.ToString(CultureInfo.InvariantCulture);
        return Read(contract.Id, minor, ContractJson.Serialize(message, contract.Type), ContractLimits.Default).Problems;
    }

    private static JsonSerializerOptions ForReading()
    {
        var options = new JsonSerializerOptions(ContractJson.Options);
        WholeNumbers.AddTo(options.Converters);
        options.MakeReadOnly();
        return options;
    }

    private static (ContractInfo? Contract, int Minor, ContractReading? Refusal) Version(string? contractId, string? minor)
    {
        const string ContractPath = "headers." + EnvelopeHeaders.Contract;
        const string MinorPath = "headers." + EnvelopeHeaders.Minor;
        if (contractId is null)
        {
            return (null, 0, Refused(null, ContractPath, "is missing: it names the message's contract, for example run.submit.v1."));
        }

        var contract = ContractCatalog.Find(contractId);
        if (contract is null)
        {
            if (!WireFormat.TrySplitContractId(contractId, out var name, out var major))
            {
                return (null, 0, Refused(null, ContractPath, "must be a contract id such as run.submit.v1."));
            }

            return ContractCatalog.KnowsName(name)
                ? (
                    null,
                    0,
                    Refused(
                        null,
                        ContractPath,
                        $"is version {major} of {name}, which this build does not read.",
                        ReasonCode.UnsupportedVersion
                    )
                )
                : (null, 0, Refused(null, ContractPath, $"is {contractId}, a contract this build does not know."));
        }

        return minor is not null && WireFormat.TryCount(minor, 9999, out int senderMinor)
            ? (contract, senderMinor, null)
            : (null, 0, Refused(contract, MinorPath, "must be the sender's minor version of the contract, 0 to 9999."));
    }

    private static ContractReading ReadBody(ContractInfo contract, int senderMinor, ReadOnlyMemory<byte> body, ContractLimits limits)
    {
        try
        {
            RequireUtf8(body);
            var newer = senderMinor > contract.Minor;
            var options = new JsonDocumentOptions { MaxDepth = limits.MaxDepth, AllowDuplicateProperties = false };
            using (var document = JsonDocument.Parse(body, options))
            {
                var problems = BodyCheck.Check(document.RootElement, contract.Type, unknownMembersPass: newer);
                if (problems.Count > 0)
                {
                    return new ContractReading { Contract = contract, Problems = problems };
                }
            }

            var message = JsonSerializer.Deserialize(body.Span, Reading.GetTypeInfo(contract.Type))!;
            if (contract.Major < ContractCatalog.Of(message).Major)
            {
                var (path, fault) = message switch
                {
                    V1.SubmitRun { Plan.UsesLocks: true } => ("plan", "has locks or shared records"),
                    V1.SubmitRun => ("startAtUnixMs", "is a start time"),
                    _ => ("events", "has domain events"),
                };
                return Refused(contract, path, $"{fault}, which an older host would ignore. Send it as {ContractCatalog.Of(message).Id}.");
            }

            var broken = ContractRules.Check(message, closedLists: !newer);
            return new ContractReading
            {
                Contract = contract,
                Message = broken.Count == 0 ? message : null,
                Problems = broken,
            };
        }
        catch (DecoderFallbackException)
        {
            return Refused(contract, "body", "is not UTF-8.");
        }
        catch (JsonException exception)
        {
            return Refused(contract, "body", "is not valid JSON for this contract: " + exception.Message);
        }
        catch (InvalidOperationException)
        {
            // Member names are the only text that has not been checked yet.
            return Refused(contract, "body", "has half of a surrogate pair in a member name: send whole characters.");
        }
    }

    /// <summary>
    /// Checks the encoding. The JSON parser does not validate strings, so an invalid one would fail only when it is read.
    /// </summary>
    private static void RequireUtf8(ReadOnlyMemory<byte> body)
    {
        var bytes = MemoryMarshal.TryGetArray(body, out var segment) ? segment : new ArraySegment<byte>(body.ToArray());
        _ = StrictUtf8.GetCharCount(bytes.Array!, bytes.Offset, bytes.Count);
    }

    private static ContractReading Refused(ContractInfo? contract, string path, string message, string code = ReasonCode.ContractInvalid) =>
        new()
        {
            Contract = contract,
            Problems =
            [
                new Problem
                {
                    Code = code,
                    Path = path,
                    Message = path + " " + message,
                },
            ],
        };
}
