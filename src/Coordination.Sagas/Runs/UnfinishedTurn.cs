using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>An act that a turn has left: an effect, a child run, a submission, a ballot or a message.</summary>
internal sealed record TurnAct(string Name, JsonElement? Arguments, bool IsDone, JsonElement? Result);

/// <summary>
/// Words what a turn that did not complete leaves in the history: the user's message, each act as a tool call with its result, and a closing note. The JSON is
/// that of Microsoft.Extensions.AI. Results may be anybody's text, so they appear only in the tool's role. Pure.
/// </summary>
internal static class UnfinishedTurn
{
    public const int MaxActs = 200;
    private const int MaxValueLength = 2_000;
    private const int MaxLengthInNote = 200;
    private const string InDoubt = "The outcome of this call is unknown. It may have taken effect.";

    public static string Write(Guid runId, TurnStatus status, string message, IReadOnlyList<TurnAct> acts)
    {
        var messages = new JsonArray(Message("user", TextContent(Bounded(message))));
        var listed = acts.Take(MaxActs).ToList();
        foreach (var (index, act) in listed.Index())
        {
            // The strictest providers take nine letters or digits.
            var id = InputIdentity.HashOf($"{runId} {index}")[..9];
            var call = new JsonObject
            {
                ["$type"] = "functionCall",
                ["callId"] = id,
                ["name"] = FunctionName(act.Name),
                ["arguments"] = ArgumentsOf(act),
            };
            var result = new JsonObject
            {
                ["$type"] = "functionResult",
                ["callId"] = id,
                ["result"] = act.IsDone ? ValueOf(act.Result) ?? "The call was made." : InDoubt,
            };
            messages.Add(Message("assistant", call));
            messages.Add(Message("tool", result));
        }

        var ending = status switch
        {
            TurnStatus.Cancelled => "was cancelled",
            TurnStatus.Expired => "expired",
            _ => "failed",
        };
        var more = acts.Count > MaxActs ? "; and more calls" : "";
        var note = $"[This turn {ending} before its reply. These calls were not reversed: {string.Join("; ", listed.Select(Line))}{more}.]";
        messages.Add(Message("assistant", TextContent(note)));
        return messages.ToJsonString(new() { Encoder = AgentJson.Options.Encoder });
    }

    /// <summary>Stands in for the message of an agent that had not added it to the history: the input's only text, or else its JSON.</summary>
    public static string MessageOf(JsonElement? input) =>
        input switch
        {
            { ValueKind: JsonValueKind.String } text => text.GetString()!,
            { ValueKind: JsonValueKind.Object } members
                when members.EnumerateObject().Where(member => member.Value.ValueKind != JsonValueKind.Null).ToList() is [var only]
                    && only.Value.AsString() is { } text => text,
            _ => input?.GetRawText() ?? "",
        };

    private static string Line(TurnAct act) =>
        $"{FunctionName(act.Name)} {Text.Bounded(ArgumentsOf(act).ToJsonString(new() { Encoder = AgentJson.Options.Encoder }), MaxLengthInNote)} "
        + (act.IsDone ? "(done)" : "(outcome unknown)");

    private static JsonObject ArgumentsOf(TurnAct act) =>
        ValueOf(act.Arguments) switch
        {
            null => [],
            JsonObject members => members,
            var other => new() { ["arguments"] = other },
        };

    /// <summary>Returns the beginning of the JSON text for a long value, and null for one that is stored elsewhere.</summary>
    private static JsonNode? ValueOf(JsonElement? json)
    {
        if (json is not { ValueKind: not JsonValueKind.Undefined } value || BodyReference.IsIn(value))
            return null;
        var text = value.GetRawText();
        try
        {
            return text.Length > MaxValueLength
                ? Text.Bounded(text, MaxValueLength)
                : JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false, MaxDepth = 32 });
        }
        catch (JsonException)
        {
            return text;
        }
    }

    /// <summary>Providers take up to 64 ASCII letters, digits, hyphens and underscores, and some require a letter first.</summary>
    private static string FunctionName(string name)
    {
        var plain = string.Concat(name.Take(60).Select(c => char.IsAsciiLetterOrDigit(c) || c == '-' ? c : '_')).Trim('_');
        return plain is [var first, ..] && char.IsAsciiLetter(first) ? plain : $"act_{plain}";
    }

    private static string Bounded(string message) =>
        string.IsNullOrWhiteSpace(message) ? "[A message without text.]"
        : message.Length > ConversationRules.MaxUnfinishedText ? Text.Bounded(message, ConversationRules.MaxUnfinishedText)
        : message;

    private static JsonObject TextContent(string text) => new() { ["$type"] = "text", ["text"] = text };

    private static JsonObject Message(string role, JsonObject content) =>
        new()
        {
            ["role"] = role,
            ["contents"] = new JsonArray(content),
            ["additionalProperties"] = new JsonObject { [ConversationRules.UnfinishedMark] = true },
        };
}
