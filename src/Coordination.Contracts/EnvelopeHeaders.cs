using System.ComponentModel;
using System.Globalization;

namespace Coordination.Contracts;

/// <summary>
/// Maps the envelope to transport headers. All values are strings and all names are lowercase. The message id is the AMQP
/// <c>message-id</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EnvelopeHeaders
{
    /// <summary>The contract id, for example <c>run.submit.v1</c>. Required.</summary>
    public const string Contract = "coord-contract";

    /// <summary>The sender's minor version of the contract. Required.</summary>
    public const string Minor = "coord-minor";

    public const string TransactionId = "coord-transaction-id";
    public const string CausationId = "coord-causation-id";
    public const string ConversationId = "coord-conversation-id";
    public const string RunId = "coord-run-id";
    public const string StepId = "coord-step-id";
    public const string Attempt = "coord-attempt";
    public const string SenderType = "coord-sender-type";
    public const string SenderInstance = "coord-sender-instance";
    public const string SenderBuild = "coord-sender-build";
    public const string SentAt = "coord-sent-at";
    public const string Deadline = "coord-deadline";
    public const string Hops = "coord-hops";
    public const string BudgetTokens = "coord-budget-tokens";

    /// <summary>The remaining budget in millionths of a US dollar.</summary>
    public const string BudgetCost = "coord-budget-cost";
    public const string BudgetDepth = "coord-budget-depth";
    public const string Tenant = "coord-tenant";

    /// <summary>The trace parent of W3C Trace Context.</summary>
    public const string TraceParent = "traceparent";

    /// <summary>The trace state of W3C Trace Context.</summary>
    public const string TraceState = "tracestate";

    /// <summary>The format of every time in a header: ISO 8601 in UTC, with milliseconds.</summary>
    internal const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    internal const int TraceStateLength = 512;

    /// <summary>
    /// Returns the headers for a message of the given contract. They do not include the message id, which is an AMQP property.
    /// </summary>
    public static Dictionary<string, string> Write(Envelope envelope, ContractInfo contract)
    {
        var headers = new Dictionary<string, string>(capacity: 17, StringComparer.Ordinal)
        {
            [Contract] = contract.Id,
            [Minor] = Number(contract.Minor),
            [TransactionId] = envelope.TransactionId.ToString("D"),
            [SenderType] = envelope.Sender.Type,
            [SenderInstance] = envelope.Sender.Instance,
            [SenderBuild] = envelope.Sender.Build,
            [SentAt] = Time(envelope.SentAt),
            [Hops] = Number(envelope.HopsLeft),
            [Tenant] = envelope.Tenant,
        };
        Add(CausationId, envelope.CausationId?.ToString("D"));
        Add(ConversationId, envelope.ConversationId?.ToString("D"));
        Add(RunId, envelope.RunId?.ToString("D"));
        Add(StepId, envelope.StepId);
        Add(Attempt, envelope.Attempt is { } attempt ? Number(attempt) : null);
        Add(Deadline, envelope.Deadline is { } deadline ? Time(deadline) : null);
        Add(BudgetTokens, envelope.Budget?.Tokens is { } tokens ? Number(tokens) : null);
        Add(BudgetCost, envelope.Budget?.CostMicroUsd is { } cost ? Number(cost) : null);
        Add(BudgetDepth, envelope.Budget?.Depth is { } depth ? Number(depth) : null);
        // Receivers would refuse a message with an invalid trace context, so it is omitted.
        Add(TraceParent, envelope.TraceParent is { } parent && WireFormat.IsTraceParent(parent) ? parent : null);
        Add(TraceState, envelope.TraceState is { } state && WireFormat.IsVisibleText(state, TraceStateLength) ? state : null);
        return headers;

        void Add(string name, string? value)
        {
            if (value is not null)
            {
                headers[name] = value;
            }
        }
    }

    /// <summary>
    /// Reads the envelope of a received message, and reports every missing or malformed field. Only the tenant has a default. It never
    /// throws because of the received data.
    /// </summary>
    /// <param name="header">Returns the value of a header as text, or null if the header is absent.</param>
    /// <param name="messageId">The transport's message id.</param>
    public static EnvelopeReading Read(Func<string, string?> header, string? messageId) => EnvelopeReader.Read(header, messageId);

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Time(DateTimeOffset value) => value.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);
}
