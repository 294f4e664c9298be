using Coordination.Contracts;
using Coordination.Contracts.V1;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Checks a message's origin and reply addresses before its body is read. Contracts have no reply address. A sender could use one to make the
/// receiver write to a destination that the sender may not reach, so such a message is rejected. Only the <c>user-id</c> property identifies the
/// sender, because the broker verifies it against the connection. Any other sender field is unverified text.
/// </summary>
internal static class Provenance
{
    private static readonly string[] Addresses = [MessageHeaders.ResponseAddress, MessageHeaders.FaultAddress];

    /// <summary>Returns the problem, or null if there is none.</summary>
    public static Problem? Check(ReceiveContext context, string? contractId, GuardOptions options)
    {
        // Another content type would be read by another deserializer than the one that was checked.
        if (context.ContentType is not { } type || !type.MediaType.Equals(Wire.ContentType.MediaType, StringComparison.OrdinalIgnoreCase))
        {
            return Found(ReasonCode.ContractInvalid, "properties.content-type", $"must be {Wire.ContentType.MediaType}.");
        }

        foreach (var address in Addresses)
        {
            if (context.TransportHeaders.TryGetHeader(address, out _))
            {
                return Found(ReasonCode.ContractInvalid, "headers." + address, "is not taken: answers go where the contract says.");
            }
        }

        if (context.TryGetPayload<Arrival>(out var arrival) && arrival.HandedOver is not null)
        {
            // The message was delivered in process from the outbox, where the database attests its writer.
            return null;
        }

        var delivery = context.TryGetPayload<RabbitMqBasicConsumeContext>(out var basic) ? basic.Properties : null;
        return string.IsNullOrEmpty(delivery?.ReplyTo)
            ? Sender(delivery?.UserId, contractId, options)
            : Found(ReasonCode.ContractInvalid, "properties.reply-to", "is not taken: answers go where the contract says.");
    }

    private static Problem? Sender(string? user, string? contractId, GuardOptions options)
    {
        var allowed = contractId is null ? null : options.UsersByContract.GetValueOrDefault(contractId);
        // The second version of a result must not open a way around an existing list for the first.
        allowed ??= contractId == "step.completed.v2" ? options.UsersByContract.GetValueOrDefault("step.completed.v1") : null;
        if (string.IsNullOrEmpty(user))
        {
            return options.RequireUserId || allowed is not null
                ? Found(ReasonCode.UnregisteredSender, "properties.user-id", "is missing: set it to the connection's user.")
                : null;
        }

        // Teams have their own rights, which SenderCheck verifies next.
        return allowed is null || allowed.Contains(user, StringComparer.Ordinal) || Team.IsLogin(user)
            ? null
            : Found(ReasonCode.SenderMismatch, "properties.user-id", $"is a user that may not send {contractId}.");
    }

    private static Problem Found(string code, string path, string message) =>
        new()
        {
            Code = code,
            Path = path,
            Message = message,
        };
}
