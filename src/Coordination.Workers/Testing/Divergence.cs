using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>A difference between a recorded step and its replay, in words. Pure.</summary>
/// <param name="Call">The tool, child run or question.</param>
/// <param name="Summary">A sentence.</param>
/// <param name="Recorded">What the recording has.</param>
/// <param name="Actual">What today's code did.</param>
internal sealed record Divergence(string Call, string Summary, string Recorded, string Actual)
{
    public const string Nothing = "(nothing)";

    private const int Context = 60;
    private const int MaxShown = 400;
    private const string KeepHint = "Set AgentOptions.KeepPrompts for the agent, and later exports will show the recorded value.";

    public string? Path { get; init; }
    public string? Hint { get; init; }

    /// <summary>Compares a request that the journal cannot answer with the most similar of the recorded calls that are still unused.</summary>
    public static Divergence OfCall(EffectIntent intent, IReadOnlyList<RecordedCall> unused, JournaledPrompts prompts, string ending)
    {
        var (tool, actual) = (intent.Tool.Id, ValueOf(intent));
        var alike = unused.Where(call => call.State.Tool == tool).Select(call => (Call: call, Value: ValueOf(call, prompts))).ToList();
        if (alike.Count == 0)
        {
            return unused is [var next, ..]
                ? new(
                    tool,
                    $"call {next.Number} was {next.State.Tool}, and the agent now calls {tool}.",
                    Shown(next, prompts),
                    Shown(intent)
                )
                : new(tool, $"the agent calls {tool} after the last recorded call.", Nothing, Shown(intent)) { Hint = ending };
        }

        if (alike.Find(one => one.Call.State.ArgsHash == intent.ArgsHash).Call is { IsModelCall: true } same)
        {
            var (before, now) = (ModelAddress.In(same.Args)?.Model, intent.Model?.Name);
            return Between(
                tool,
                $"call {same.Number} asks another model",
                new JsonObject { ["model"] = before },
                new JsonObject { ["model"] = now }
            );
        }

        var (closest, recorded) = alike.MaxBy(one => EqualMessages(one.Value, actual));
        var what = $"call {closest.Number}, {tool}, has {(intent.Model is null ? "other arguments" : "another prompt")}";
        var skipped = unused[0] == closest ? null : $"The agent has not requested call {unused[0].Number}, {unused[0].State.Tool}, either.";
        if (recorded is null)
        {
            var why =
                closest.IsModelCall ? prompts.Find(closest.State.Key).Explanation
                : closest.HasIntent ? "The arguments exceeded 64 KB."
                : KeepHint;
            return new(tool, $"{what}.", "(not kept)", Shown(intent)) { Hint = $"{why} {skipped}".TrimEnd() };
        }

        return Between(tool, what, recorded, actual) with
        {
            Hint = skipped,
        };
    }

    public static Divergence OfSkipped(RecordedCall call, JournaledPrompts prompts) =>
        new(call.State.Tool, $"the agent returned without call {call.Number}, {call.State.Tool}.", Shown(call, prompts), Nothing);

    public static Divergence Between(string call, string what, JsonNode? recorded, JsonNode? actual)
    {
        var (path, left, right) = First("", recorded, actual) ?? ("", Json(recorded), Json(actual));
        var from = left.AsSpan().CommonPrefixLength(right) - Context is > 0 and var start ? start : 0;
        // A stored prompt has its less common options in the member "further".
        path = (
            path.StartsWith(".further", StringComparison.Ordinal) && call == JournalKind.ModelTool
                ? "options" + path[".further".Length..]
                : path
        ).TrimStart('.');
        return new(call, path.Length == 0 ? $"{what}." : $"{what}, first at {path}.", Excerpt(left, from), Excerpt(right, from))
        {
            Path = path.Length == 0 ? null : path,
        };
    }

    public static string Excerpt(string text, int from = 0) =>
        (from > 0 ? "…" : "") + (text.Length - from > MaxShown ? text[from..(from + MaxShown)] + "…" : text[from..]);

    private static (string Path, string Recorded, string Actual)? First(string path, JsonNode? recorded, JsonNode? actual)
    {
        (string, string, string)? Member(string at, bool isLeft, bool isRight, Func<JsonNode?> left, Func<JsonNode?> right) =>
            isLeft && isRight ? First(at, left(), right()) : (at, isLeft ? Json(left()) : Nothing, isRight ? Json(right()) : Nothing);

        return (recorded, actual) switch
        {
            (JsonObject left, JsonObject right) => left.Select(member => member.Key)
                .Union(right.Select(member => member.Key))
                .Select(name =>
                    Member($"{path}.{name}", left.ContainsKey(name), right.ContainsKey(name), () => left[name], () => right[name])
                )
                .FirstOrDefault(found => found is not null),
            (JsonArray left, JsonArray right) => Enumerable
                .Range(0, Math.Max(left.Count, right.Count))
                .Select(i => Member($"{path}[{i}]", i < left.Count, i < right.Count, () => left[i], () => right[i]))
                .FirstOrDefault(found => found is not null),
            _ => JsonNode.DeepEquals(recorded, actual) ? null : (path, Json(recorded), Json(actual)),
        };
    }

    /// <summary>Parallel conversations have several unused prompts. The one with the longest common history is the counterpart.</summary>
    private static int EqualMessages(JsonNode? recorded, JsonNode? actual) =>
        (recorded as JsonObject)?["messages"] is JsonArray left && (actual as JsonObject)?["messages"] is JsonArray right
            ? left.Zip(right).TakeWhile(pair => JsonNode.DeepEquals(pair.First, pair.Second)).Count()
            : 0;

    private static JsonNode? ValueOf(EffectIntent intent) =>
        intent.Prompt is { } prompt ? NodeOf(new JournaledPrompt(prompt.Value, PromptGap.None)) : NodeOf(UntrustedJson.Parse(intent.Args));

    private static JsonNode? ValueOf(RecordedCall call, JournaledPrompts prompts) =>
        !call.IsModelCall ? NodeOf(UntrustedJson.Parse(call.Args))
        : prompts.Find(call.State.Key) is { Gap: PromptGap.None } kept ? NodeOf(kept)
        : null;

    public static JsonObject? NodeOf(JournaledPrompt prompt) =>
        NodeOf(prompt.ToJson()) is JsonObject whole ? PromptHash.AsHashed(whole) : null;

    public static JsonNode? NodeOf(JsonElement? json) =>
        json is { } value ? JsonNode.Parse(value.GetRawText(), documentOptions: new JsonDocumentOptions { MaxDepth = 100 }) : null;

    private static string Shown(EffectIntent intent) => Shown(intent.Tool.Id, ValueOf(intent), intent.Model is not null);

    private static string Shown(RecordedCall call, JournaledPrompts prompts) =>
        Shown(call.State.Tool, ValueOf(call, prompts), call.IsModelCall);

    private static string Shown(string tool, JsonNode? value, bool isPrompt) =>
        value is null ? tool
        : isPrompt && value["messages"] is JsonArray { Count: > 0 } messages
            ? $"{tool} with {messages.Count} message(s), the last: {Excerpt(Json(messages[^1]))}"
        : $"{tool} {Excerpt(Json(value))}";

    public static string Json(JsonNode? value) =>
        value is null ? "null" : Encoding.UTF8.GetString(PlainJson.Text(writer => value.WriteTo(writer)));
}
