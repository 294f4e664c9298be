using System.Text.Json.Nodes;
using Coordination.Persistence;
using static Coordination.Contracts.EnvelopeHeaders;

namespace Coordination.Contracts.Gate;

/// <summary>The schema of the envelope headers. A test compares it with what <see cref="EnvelopeHeaders.Read"/> accepts.</summary>
internal static class HeaderSchema
{
    private const string Uuid = "^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$";
    private const string Name = "^[a-z0-9-]{1,64}$";
    private const string Count = "^[0-9]{1,19}$";
    private const string Time = @"^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{3}Z$";

    private static readonly Header[] Headers =
    [
        new(Contract, true, @"^([a-z0-9-]+\.)+v[1-9][0-9]{0,3}$", "The contract id, which tells the receiver how to read the body."),
        new(Minor, true, "^[0-9]{1,4}$", "The minor version of the contract that the sender implements."),
        new(TransactionId, true, Uuid, "Created by the initiator and copied into every resulting message. For a run, its id."),
        new(CausationId, false, Uuid, "The `message-id` of the message that caused this one."),
        new(ConversationId, false, Uuid, "Groups a conversation."),
        new(RunId, false, Uuid, "Must equal `runId` in the body."),
        new(StepId, false, "^[a-z0-9_-]{1,64}$", "Must equal `stepId` in the body."),
        new(Attempt, false, "^[1-9][0-9]{0,9}$", "Must equal `attempt` in the body."),
        new(SenderType, true, Name, "The sending agent type or service."),
        new(SenderInstance, true, "^[ -~]{1,200}$", "The sending process."),
        new(SenderBuild, true, "^[ -~]{1,100}$", "The version of the sender's code."),
        new(SentAt, true, Time, "The sender's time in UTC, with milliseconds."),
        new(Deadline, false, Time, "No work starts after this time, by the database's clock."),
        new(
            Hops,
            true,
            "^([12]?[0-9]|3[0-2])$",
            "Remaining hops. Start with 32, and decrement the value you received. At 0 a message has expired."
        ),
        new(BudgetTokens, false, Count, "Tokens, of which rejected model responses may consume a fifth. Unrelated to a plan's `budget`."),
        new(BudgetCost, false, Count, "Remaining millionths of a US dollar. Propagated but not enforced."),
        new(BudgetDepth, false, "^[0-9]{1,10}$", "Remaining levels of child runs. Propagated but not enforced."),
        new(Tenant, false, Name, $"The tenant. Absent: `{Envelope.DefaultTenant}`, or the tenant of the sender's team."),
        new(TraceParent, false, null, "W3C trace context. Ignored if invalid."),
        new(TraceState, false, null, "W3C trace context. Ignored if longer than 512 characters, or without a valid `traceparent`."),
        new(Wire.SentAgainHeader, false, null, "Marks a message that may have been sent before. Duplicates can also arrive without it."),
    ];

    public static JsonObject Create() =>
        new()
        {
            ["type"] = "object",
            ["description"] = "The AMQP headers of every message. All values are strings, including numbers. Ignore unknown headers.",
            ["properties"] = Nodes.Object(Headers.Select(header => (header.Name, Schema(header)))),
            ["required"] = Nodes.Array(Headers.Where(header => header.Required).Select(header => header.Name)),
            ["dependencies"] = new JsonObject { [StepId] = new JsonArray(RunId), [Attempt] = new JsonArray(StepId) },
        };

    private static JsonObject Schema(Header header)
    {
        var schema = new JsonObject { ["type"] = "string", ["description"] = header.Description };
        if (header.Pattern is not null)
        {
            schema["pattern"] = header.Pattern;
        }

        return schema;
    }

    private sealed record Header(string Name, bool Required, string? Pattern, string Description);
}
