using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Workers;

namespace Coordination.AgentFramework;

/// <summary>
/// The objects that the builder has asked to keep. An application builds its agent once, so the builder always sees their first values, and the
/// values of the last turn follow after it.
/// </summary>
internal sealed class StateObjects(AgentContext context)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(UsePrivateSetters),
    };

    private readonly Dictionary<string, LiveValue> first = new(StringComparer.Ordinal);
    private bool isBuilt;

    public IEnumerable<object> Values => first.Values.Select(one => one.Value);

    private Dictionary<string, Entry> Stored =>
        field ??= (context.IsInConversation ? context.Conversation.State<Saved>().Value?.Objects : null) ?? [];

    public void Add(string name, object value)
    {
        if (isBuilt)
        {
            throw new InvalidOperationException("Only the builder can call State, before it returns the agent.");
        }

        if (first.ContainsKey(name))
        {
            throw new ArgumentException($"The agent already has state with the name '{name}'. Pass another name to State.", nameof(name));
        }

        var given = new LiveValue(value, Options.GetTypeInfo(value.GetType()));
        var json = Stored.TryGetValue(name, out var entry)
            ? entry.First
            : JsonElement.Parse(
                context.Session.Policy.TakeValue(new Request(RequestKind.Value, $"the state {name}"), given.Json.GetRawText)
            );
        Restore(name, given, new(json, []));
        first[name] = given.Now();
    }

    public void RestoreLastTurn()
    {
        isBuilt = true;
        foreach (var (name, value) in first.Where(one => Stored.ContainsKey(one.Key)))
        {
            Restore(name, value, Stored[name].Last);
        }
    }

    public Dictionary<string, LiveValue> Now() => first.ToDictionary(one => one.Key, one => one.Value.Now(), StringComparer.Ordinal);

    public void Save()
    {
        if (context.IsInConversation && first.Count > 0)
        {
            var entries = first.ToDictionary(one => one.Key, one => new Entry(one.Value.Json, one.Value.Now().Since(one.Value)));
            context.Conversation.State<Saved>().Set(new(entries));
        }
    }

    private static void Restore(string name, LiveValue value, StoredState stored)
    {
        try
        {
            value.Take(stored);
        }
        catch (Exception error) when (LiveValue.IsRefusal(error))
        {
            throw new PermanentFailure($"The stored values of the state '{name}' do not fit its type. {error.Message}");
        }
    }

    private static void UsePrivateSetters(JsonTypeInfo type)
    {
        foreach (var member in type.Kind == JsonTypeInfoKind.Object ? type.Properties : [])
        {
            if (member is { Get: not null, Set: null, AttributeProvider: PropertyInfo { CanWrite: true } property })
            {
                member.Set = property.SetValue;
            }
        }
    }

    private sealed record Entry(JsonElement First, StoredState Last);

    /// <summary>The agent's session has a further member in the conversation's state.</summary>
    private sealed record Saved(Dictionary<string, Entry>? Objects = null);
}
