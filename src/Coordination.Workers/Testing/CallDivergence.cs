using System.Text.Json.Nodes;
using static Coordination.Workers.Divergence;

namespace Coordination.Workers;

/// <summary>Describes how the calls of an offline replay differ from the recorded ones. Pure.</summary>
internal static class CallDivergence
{
    private const string KeepHint = "Set AgentOptions.KeepPrompts for the agent, and later exports will show the recorded value.";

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
        if (intent.Tool.Class != EffectClass.Pure && closest.State.ArgsHash == intent.ArgsHash && closest.State.Key != intent.Key)
        {
            return new(tool, $"call {closest.Number}, {tool}, has equal arguments and another key.", closest.State.Key, intent.Key)
            {
                HasOtherKey = true,
                Hint = "The effect's key or scope has changed, so the target would not recognize the call as a repeat.",
            };
        }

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

    /// <summary>Parallel conversations have several unused prompts. The one with the longest common history is the counterpart.</summary>
    private static int EqualMessages(JsonNode? recorded, JsonNode? actual) =>
        (recorded as JsonObject)?["messages"] is JsonArray left && (actual as JsonObject)?["messages"] is JsonArray right
            ? left.Zip(right).TakeWhile(pair => JsonNode.DeepEquals(pair.First, pair.Second)).Count()
            : 0;

    private static JsonNode? ValueOf(EffectIntent intent) =>
        intent.Prompt is { } prompt
            ? PromptOf(new JournaledPrompt(prompt.Value, PromptGap.None))
            : NodeOf(UntrustedJson.Parse(intent.Args));

    private static JsonNode? ValueOf(RecordedCall call, JournaledPrompts prompts) =>
        !call.IsModelCall ? NodeOf(UntrustedJson.Parse(call.Args))
        : prompts.Find(call.State.Key) is { Gap: PromptGap.None } kept ? PromptOf(kept)
        : null;

    private static JsonObject? PromptOf(JournaledPrompt prompt) =>
        NodeOf(prompt.ToJson()) is JsonObject whole ? PromptHash.AsHashed(whole) : null;

    private static string Shown(EffectIntent intent) => Shown(intent.Tool.Id, ValueOf(intent), intent.Model is not null);

    private static string Shown(RecordedCall call, JournaledPrompts prompts) =>
        Shown(call.State.Tool, ValueOf(call, prompts), call.IsModelCall);

    private static string Shown(string tool, JsonNode? value, bool isPrompt) =>
        value is null ? tool
        : isPrompt && value["messages"] is JsonArray { Count: > 0 } messages
            ? $"{tool} with {messages.Count} message(s), the last: {Excerpt(Json(messages[^1]))}"
        : $"{tool} {Excerpt(Json(value))}";
}
