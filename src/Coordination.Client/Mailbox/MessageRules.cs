using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>A message on its way into a run's mailbox.</summary>
/// <param name="RunId">The run.</param>
/// <param name="Id">Identifies the message within the run.</param>
/// <param name="Name">The name under which agents receive it.</param>
/// <param name="Payload">Compact JSON.</param>
internal sealed record NewMessage(Guid RunId, string Id, string Name, string Payload)
{
    public int Bytes => Encoding.UTF8.GetByteCount(Payload);

    /// <summary>The team for which a host stores the message. A team's own login cannot name another.</summary>
    public string? SentBy { get; init; }

    /// <summary>The tenant to which the run must belong; null for any.</summary>
    public string? Tenant { get; init; }
}

/// <summary>What became of a message. The values are those of the database function <c>message_send</c>.</summary>
internal static class SendOutcome
{
    public const string Stored = "stored";

    /// <summary>The message is stored for a run that no host has accepted yet.</summary>
    public const string Early = "early";

    /// <summary>The run exists, and the team may not send to it. A team's own login gets <see cref="UnknownRun"/> instead.</summary>
    public const string NotAllowed = "not-allowed";
    public const string UnknownRun = "unknown-run";
    public const string RunEnded = "run-ended";
    public const string TooLarge = "too-large";
    public const string TooMany = "too-many";
    public const string IdConflict = "id-conflict";
}

/// <param name="Outcome">One of <see cref="SendOutcome"/>.</param>
internal sealed record SendResult(string Outcome)
{
    /// <summary>The status of a run that has ended.</summary>
    public string? Status { get; init; }
    public bool IsRepeat { get; init; }
    public DateTimeOffset? ReadAt { get; init; }
    public string? Problem { get; init; }
}

/// <summary>The limits of messages to runs, and the texts of refusals. The function <c>message_send</c> has the same limits. Pure.</summary>
internal static class MessageRules
{
    public const int MaxPayloadBytes = 64 * 1024;
    public const int MaxMessages = 10_000;

    /// <summary>A step loads the messages that it has read whenever it resumes.</summary>
    public const int MaxBytesOfRun = 16 * 1024 * 1024;

    public static void CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is < 1 or > 64 || !name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_'))
        {
            throw new ArgumentException("A message's name must be 1 to 64 characters from a-z, 0-9, '-' and '_'.", nameof(name));
        }
    }

    public static void CheckId(string id)
    {
        if (id.Length is < 1 or > 100 || id.Any(c => c is < ' ' or > '~'))
        {
            throw new ArgumentException("A message's id must be 1 to 100 printable ASCII characters.", nameof(id));
        }
    }

    /// <summary>Spells a payload in one way, whichever way it came, so that a repeated message can be compared with the stored one.</summary>
    /// <exception cref="ArgumentException">The payload cannot be written as JSON.</exception>
    public static string JsonOf(object? payload)
    {
        try
        {
            var value = WholeJson.Of(payload);
            return ProblemOf(value) is { } problem ? throw new JsonException(problem) : JsonSerializer.Serialize(value, AgentJson.Options);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or NotSupportedException)
        {
            throw new ArgumentException($"The payload cannot be sent as JSON: {Text.Bounded(error.Message, 300)}", nameof(payload), error);
        }
    }

    /// <summary>Returns why an agent could not pass the payload on in a plan or an output, such as a NUL in it. An oversized payload has a refusal of its own.</summary>
    public static string? ProblemOf(JsonElement payload) =>
        payload.ValueKind != JsonValueKind.Null
        && JsonMarshal.GetRawUtf8Value(payload).Length <= MaxPayloadBytes
        && BodyLimits.Check(
            new SendRunMessage
            {
                RunId = Guid.AllBitsSet,
                Id = "id",
                Name = "name",
                Payload = payload,
            }
        )
            is [var problem, ..]
            ? problem.Message
            : null;

    /// <summary>Returns the refusal that a result stands for, or null if the run has the message.</summary>
    public static RunMessageException? Refusal(NewMessage message, SendResult result) =>
        result.Outcome switch
        {
            SendOutcome.Stored or SendOutcome.Early => null,
            SendOutcome.RunEnded => new(MessageRefusal.RunEnded, $"Run {message.RunId} has already ended: {result.Status}."),
            SendOutcome.TooLarge => new(
                MessageRefusal.TooLarge,
                $"The payload has {message.Bytes:N0} bytes as JSON; at most {MaxPayloadBytes:N0} are allowed. Store it elsewhere and send a reference."
            ),
            SendOutcome.TooMany => new(
                MessageRefusal.TooMany,
                $"Run {message.RunId} takes no more messages: a run can get {MaxMessages:N0} messages with {MaxBytesOfRun >> 20} MB in all. Continue in a new run."
            ),
            SendOutcome.IdConflict => new(
                MessageRefusal.IdConflict,
                $"Run {message.RunId} has a message '{message.Id}' with another name or payload. Use a new id for a new message."
            ),
            _ => new(
                MessageRefusal.UnknownRun,
                $"There is no run {message.RunId}, or this login may not send to it. If it was just submitted, no host has accepted it yet."
            ),
        };
}
