using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Coordination.Client;

/// <summary>An act of a turn: an effect, a child run, a submission, a ballot or a message.</summary>
/// <param name="Name">The tool with or without its version, the plan, or the kind of command.</param>
/// <param name="Arguments">Null if they are not known.</param>
/// <param name="Outcome"><see cref="Done"/>, <see cref="Unknown"/>, or the status of a child run that has not completed.</param>
internal sealed record TurnAct(string Name, JsonElement? Arguments, string Outcome)
{
    public const string Done = "done";
    public const string Unknown = "outcome unknown";

    /// <summary>Null if there is none, or if it was not meant for a model.</summary>
    public JsonElement? Result { get; init; }

    /// <summary>The values that identify an effect. They are shown even if its arguments are too long.</summary>
    public string? Scope { get; init; }

    /// <summary>Whether the turn's clean-up has made the call.</summary>
    public bool IsCleanUp { get; init; }
}

/// <summary>
/// Words the acts of a turn that its history would otherwise lack: the user's message, each act as a tool call with its result, and a closing note. The JSON
/// is that of Microsoft.Extensions.AI. Results may be anybody's text, so they appear only in the tool's role. Pure.
/// </summary>
internal static partial class ActMessages
{
    /// <summary>Stands for the message of a turn whose agent had not added it, and may have meant to redact it.</summary>
    public const string Withheld = "[A message whose text is not available.]";

    public const int MaxActs = 200;
    public const int MaxValueLength = 2_000;
    private const int MaxWithheldLength = 32_000;
    private const int MaxLengthInNote = 300;

    /// <summary>Returns a part of the history as JSON.</summary>
    /// <param name="runId">The turn's run.</param>
    /// <param name="message">The user's message.</param>
    /// <param name="acts">More than <see cref="MaxActs"/> only show that there are more; the first ones are then left out.</param>
    /// <param name="ending">Completes "This turn", for example with "failed before its reply".</param>
    /// <param name="withheld">An input that stays with the message, where no model sees it.</param>
    public static string Write(Guid runId, string message, IReadOnlyList<TurnAct> acts, string ending, JsonElement? withheld = null)
    {
        var messages = new JsonArray(Message("user", TextContent(Bounded(message))));
        // Agent Framework's compaction takes messages with equal texts for the same one, unless both have ids.
        messages[0]!["messageId"] = $"{runId:N}";
        // An input is kept whole or not at all, because a redaction might miss a secret that is cut in two.
        if (WithoutLargeFiles(withheld?.GetRawText()) is { Length: <= MaxWithheldLength } input)
        {
            messages[0]!["additionalProperties"]![ConversationRules.InterruptedInput] = input;
        }

        var listed = acts.TakeLast(MaxActs).OrderBy(act => act.IsCleanUp).ToList();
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
                ["result"] =
                    act.Outcome == TurnAct.Unknown
                        ? "The outcome of this call is unknown. It may have taken effect."
                        : ValueOf(act.Result) ?? "The call was made.",
            };
            messages.Add(Message("assistant", call));
            messages.Add(Message("tool", result));
        }

        var more = acts.Count > MaxActs ? "; and more calls" : "";
        var calls =
            acts.Count == 0 ? ""
            : listed[^1].IsCleanUp
                ? $" It had made these calls: {Lines(isCleanUp: false)}{more}. To release what it had reserved, its clean-up then made these calls: {Lines(isCleanUp: true)}. Nothing else was reversed."
            : $" These calls were not reversed: {Lines(isCleanUp: false)}{more}.";
        messages.Add(Message("assistant", TextContent($"[This turn {ending}.{calls}]")));
        return JsonExcerpt.Write(messages);

        string Lines(bool isCleanUp) => string.Join("; ", listed.Where(act => act.IsCleanUp == isCleanUp).Select(Line));
    }

    /// <summary>Words a reversal after the end of its turn.</summary>
    public static string LateNote(int turn, IEnumerable<string> tools, bool isCleanUp)
    {
        var names = Text.Bounded(string.Join(", ", tools.Select(FunctionName).Distinct(StringComparer.Ordinal)), MaxLengthInNote);
        return isCleanUp
            ? $"[The clean-up of turn {turn} has since completed. To release what that turn had reserved, it made these calls: {names}.]"
            : $"[These calls of turn {turn} have since been reversed: {names}.]";
    }

    /// <summary>Returns a part of the history with a further message. A part that is no list of messages stays as a team has written it.</summary>
    public static string WithNote(string? part, string note)
    {
        if (UntrustedJson.Parse(System.Text.Encoding.UTF8.GetBytes(part ?? "[]")) is not { ValueKind: JsonValueKind.Array } stored)
        {
            return part!;
        }

        var (messages, added) = (JsonArray.Create(stored)!, Message("assistant", TextContent(note)));
        if (messages is [.., JsonObject last] && last.Remove(ConversationRules.NotesMember, out var notes))
        {
            added[ConversationRules.NotesMember] = notes;
            if (last["contents"] is JsonArray { Count: 0 })
            {
                messages.Remove(last);
            }
        }

        messages.Add(added);
        return JsonExcerpt.Write(messages);
    }

    /// <summary>Stands in for the message of an agent that has not added it to the history: the input's only text, or else its JSON.</summary>
    public static string MessageOf(JsonElement? input) =>
        input switch
        {
            { ValueKind: JsonValueKind.String } text => text.GetString()!,
            { ValueKind: JsonValueKind.Object } members
                when members.EnumerateObject().Where(member => member.Value.ValueKind != JsonValueKind.Null).ToList() is [var only]
                    && only.Value.AsString() is { } text => text,
            { ValueKind: not JsonValueKind.Undefined } other => other.GetRawText(),
            _ => "",
        };

    public static string Bounded(string message) =>
        string.IsNullOrWhiteSpace(message) ? "[A message without text.]"
        : message.Length > ConversationRules.MaxUnfinishedText ? Text.Bounded(message, ConversationRules.MaxUnfinishedText)
        : message;

    /// <summary>Empties the data URLs of an input that is too long, so that a picture does not cost the message its text.</summary>
    private static string? WithoutLargeFiles(string? json) => json?.Length > MaxWithheldLength ? DataUrl().Replace(json, "${start}") : json;

    // A serializer may have escaped the plus signs and slashes of Base64.
    [GeneratedRegex(
        """(?<start>"data:[^";]{1,100};base64,)(?>(?:[A-Za-z0-9+/=]+|\\u002[BbFf]|\\/)*)(?=")""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: Timeout.Infinite
    )]
    private static partial Regex DataUrl();

    private static string Line(TurnAct act)
    {
        var arguments = JsonExcerpt.Write(ArgumentsOf(act));
        var shown = arguments.Length > MaxLengthInNote && act.Scope is { Length: > 0 } scope ? scope : arguments;
        return $"{FunctionName(act.Name)} {Text.Bounded(shown, MaxLengthInNote)} ({act.Outcome})";
    }

    private static JsonObject ArgumentsOf(TurnAct act) =>
        ValueOf(act.Arguments) switch
        {
            JsonObject members => members,
            _ when act.Scope is { Length: > 0 } scope => new() { ["scope"] = Text.Bounded(scope, MaxValueLength) },
            null => [],
            var other => new() { ["arguments"] = other },
        };

    /// <summary>Returns null for a value that is stored elsewhere.</summary>
    private static JsonNode? ValueOf(JsonElement? json) =>
        json is { ValueKind: not JsonValueKind.Undefined } value && !BodyReference.IsIn(value)
            ? JsonExcerpt.Of(value, MaxValueLength)
            : null;

    /// <summary>Providers take up to 64 ASCII letters, digits, hyphens and underscores, and some require a letter first.</summary>
    private static string FunctionName(string name)
    {
        var plain = string.Concat(
            name.Split('@')[0].Where(c => c != '\'').Take(60).Select(c => char.IsAsciiLetterOrDigit(c) || c == '-' ? c : '_')
        );
        return plain is [var first, ..] && char.IsAsciiLetter(first) ? plain : $"act_{plain}";
    }

    private static JsonObject TextContent(string text) => new() { ["$type"] = "text", ["text"] = text };

    private static JsonObject Message(string role, JsonObject content) =>
        new()
        {
            ["role"] = role,
            ["contents"] = new JsonArray(content),
            ["additionalProperties"] = new JsonObject { [ConversationRules.UnfinishedMark] = true },
        };
}
