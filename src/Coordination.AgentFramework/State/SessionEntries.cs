using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Workers;
using Microsoft.Agents.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// The entries of a session's state bag. The framework offers an entry only to a caller that knows its type, and a provider may hold on to an entry's
/// object. So this class looks into the bag. It finds its parts by their types, and stops the step if a release has other parts.
/// </summary>
internal sealed class SessionEntries(AgentSessionStateBag bag)
{
    private readonly IDictionary entries = EntriesOf(bag);

    public Dictionary<string, Entry> Now() =>
        bag.Serialize()
            .EnumerateObject()
            .ToDictionary(one => one.Name, one => EntryOf(one.Value, entries[one.Name]), StringComparer.Ordinal);

    /// <param name="changes">The new value of each changed entry; null for a removed one.</param>
    public void Apply(Dictionary<string, StoredState?> changes)
    {
        var now = changes.Count > 0 ? Now() : [];
        foreach (var (key, stored) in changes)
        {
            if (stored?.Kept.Contains("") is true && now.GetValueOrDefault(key)?.Live is { } live)
            {
                live.Take(stored);
            }
            else
            {
                Replace(key, stored?.Json);
            }
        }
    }

    /// <summary>Sets an entry that its next reader deserializes, or removes it.</summary>
    private void Replace(string key, JsonElement? json)
    {
        if (json is null)
        {
            bag.TryRemoveValue(key);
            return;
        }

        var one = new JsonObject { [key] = JsonSerializer.SerializeToNode(json) };
        entries[key] = EntriesOf(AgentSessionStateBag.Deserialize(JsonSerializer.SerializeToElement(one)))[key];
    }

    /// <summary>Puts an earlier entry back, with its object.</summary>
    public void Revert(string key, Entry? before)
    {
        if (before is not { Live: { } live, Type: { } type })
        {
            Replace(key, before?.Json);
            return;
        }

        live.Revert();
        typeof(AgentSessionStateBag)
            .GetMethod(nameof(bag.SetValue))!
            .MakeGenericMethod(type)
            .Invoke(bag, [key, live.Value, before.Options]);
    }

    private static IDictionary EntriesOf(AgentSessionStateBag bag) =>
        PartsOf(bag).OfType<IDictionary>().FirstOrDefault() ?? throw Unknown();

    private static IEnumerable<object?> PartsOf(object owner) =>
        ObjectWalk.FieldsOf(owner.GetType()).Select(field => field.GetValue(owner));

    private static Entry EntryOf(JsonElement json, object? entry)
    {
        var cache = ObjectWalk.FieldsOf(entry!.GetType()).Where(field => Nullable.GetUnderlyingType(field.FieldType) is not null).ToList();
        return cache is not [var field] ? throw Unknown()
            : field.GetValue(entry) is not { } cached ? new(json)
            : PartsOf(cached).ToList() is not [var value, Type type, JsonSerializerOptions options] ? throw Unknown()
            : new(json, value is null ? null : new LiveValue(value, options.GetTypeInfo(type)), type, options);
    }

    private static PermanentFailure Unknown() =>
        new(
            "This version of Microsoft.Agents.AI stores a session's state in an unknown way. Update Coordination.AgentFramework, or use the version that it names."
        );

    /// <summary>An entry has an object only after code has read or set it.</summary>
    public sealed record Entry(JsonElement Json, LiveValue? Live = null, Type? Type = null, JsonSerializerOptions? Options = null);
}
