using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>What a completed execution hands to its run. Pure.</summary>
/// <param name="Output">The agent's output.</param>
/// <param name="Events">The events that it has emitted.</param>
/// <param name="State">The JSON of its conversation's new state; null if it has not changed one.</param>
internal sealed record StepResult(JsonElement Output, IReadOnlyList<StepEvent> Events, string? State)
{
    public JsonObject ToNode() =>
        new()
        {
            ["output"] = Divergence.NodeOf(Output),
            ["events"] = new JsonArray([.. Events.Select(one => new JsonObject { [one.Type] = Divergence.NodeOf(one.Message) })]),
            ["state"] = State is null ? null : JsonNode.Parse(State),
        };

    /// <summary>Returns the first difference, or null. Only one execution's events and state are stored, so they may have the clock's time and random ids.</summary>
    public Divergence? DifferenceFrom(StepResult other)
    {
        var (own, others) = (ToNode(), other.ToNode());
        var part = own.Select(member => member.Key).FirstOrDefault(name => !AreEqual(own[name], others[name], isExact: name == "output"));
        return part is null
            ? null
            : Divergence.Between(part, part == "events" ? "The emitted events differ" : $"The {part} differs", own[part], others[part]);
    }

    private static bool AreEqual(JsonNode? left, JsonNode? right, bool isExact) =>
        JsonNode.DeepEquals(left, right) || (!isExact && Masked(left) == Masked(right));

    private static string Masked(JsonNode? value) => OutlinePart.Of(PartRole.Other, JsonSerializer.SerializeToElement(value)).Hash;
}
