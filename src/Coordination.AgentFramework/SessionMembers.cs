using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.AgentFramework;

/// <summary>Divides a serialized session between a conversation's state, where workers of release 0.4 look for it, and its notes. Pure.</summary>
internal static class SessionMembers
{
    /// <summary>The session's share of the state, in characters. The rest belongs to the agent's tools.</summary>
    private const int MaxInState = 512;

    /// <summary>Has one member for each provider.</summary>
    private const string Bag = "stateBag";

    public static (JsonElement Small, JsonElement? Large) Split(JsonElement session)
    {
        if (session.ValueKind != JsonValueKind.Object)
        {
            return (session, null);
        }

        var (small, room) = (JsonObject.Create(session)!, MaxInState);
        var large = TakeLarge(small);
        return (JsonSerializer.SerializeToElement(small), large.Count == 0 ? null : JsonSerializer.SerializeToElement(large));

        JsonObject TakeLarge(JsonObject members)
        {
            JsonObject taken = [];
            foreach (var (name, value) in members.ToList())
            {
                if (name == Bag && value is JsonObject bag)
                {
                    if (TakeLarge(bag) is { Count: > 0 } inner)
                    {
                        taken[name] = inner;
                    }
                }
                else if (
                    name + value?.ToJsonString() is var json
                    && json.Length <= room
                    && !json.Contains(@"\u0000", StringComparison.Ordinal)
                )
                {
                    room -= json.Length;
                }
                else
                {
                    members.Remove(name);
                    taken[name] = value;
                }
            }

            return taken;
        }
    }

    /// <summary>A member is in both only if a worker of release 0.4 has missed the large one and begun it anew.</summary>
    public static JsonElement? Join(JsonElement? small, JsonElement? large) =>
        (small, large) is ({ ValueKind: JsonValueKind.Object } first, { } second)
            ? JsonSerializer.SerializeToElement(Join(JsonObject.Create(first)!, second))
            : small;

    private static JsonObject Join(JsonObject small, JsonElement large)
    {
        foreach (var member in large.EnumerateObject())
        {
            if (member is { Name: Bag, Value.ValueKind: JsonValueKind.Object } && small[Bag] is JsonObject bag)
            {
                Join(bag, member.Value);
            }
            else
            {
                small[member.Name] = JsonSerializer.SerializeToNode(member.Value);
            }
        }

        return small;
    }
}
