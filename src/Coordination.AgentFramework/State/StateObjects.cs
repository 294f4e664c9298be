using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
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

    /// <summary>What the effects of unfinished turns have changed in the agent's session since it was last stored.</summary>
    public Dictionary<string, StoredState?> SessionChanges => Earlier.SessionChanges ?? [];

    private Saved Earlier => field ??= (context.IsInConversation ? context.Conversation.State<Saved>().Value : null) ?? new();

    private Dictionary<string, Entry> Stored => Earlier.Objects ?? [];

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

        var contract = Options.GetTypeInfo(value.GetType());
        var given = new LiveValue(value, contract);
        StateMembers.Require(context.Session, name, [.. contract.Properties.Select(member => member.Name)]);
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
            if (LostMember(Stored[name].Last.Json, value.Now().Json) is { } lost)
            {
                context.Session.Warn(
                    $"The state '{name}' no longer has the member '{Text.Bounded(lost, 100)}', so its stored value is lost."
                );
            }
        }
    }

    public Dictionary<string, LiveValue> Now() => first.ToDictionary(one => one.Key, one => one.Value.Now(), StringComparer.Ordinal);

    public void Save()
    {
        if (context.IsInConversation && first.Count + SessionChanges.Count > 0)
        {
            context.Conversation.State<Saved>().Set(new(Entries()));
        }
    }

    /// <summary>Returns the conversation's state for a turn that ends now, without completing.</summary>
    /// <param name="stored">The state at the turn's start.</param>
    /// <param name="sessionChanges">What tools have changed in the agent's session since it was stored.</param>
    public JsonObject Interim(JsonElement? stored, Dictionary<string, StoredState?> sessionChanges)
    {
        var state = stored is { ValueKind: JsonValueKind.Object } members ? JsonObject.Create(members)! : [];
        foreach (var (name, value) in JsonSerializer.SerializeToNode(new Saved(Entries(), sessionChanges), AgentJson.Options)!.AsObject())
        {
            state[name] = value?.DeepClone();
        }

        return state;
    }

    /// <summary>Returns the name of a stored member that the restored value lacks, because a deployment has renamed or removed it.</summary>
    private static string? LostMember(JsonElement stored, JsonElement restored) =>
        (stored.ValueKind, restored.ValueKind) switch
        {
            (JsonValueKind.Array, JsonValueKind.Array) when stored.GetArrayLength() == restored.GetArrayLength() => stored
                .EnumerateArray()
                .Zip(restored.EnumerateArray(), LostMember)
                .FirstOrDefault(lost => lost is not null),
            (JsonValueKind.Object, JsonValueKind.Object) => stored
                .EnumerateObject()
                .Select(member => restored.TryGetProperty(member.Name, out var now) ? LostMember(member.Value, now) : member.Name)
                .FirstOrDefault(lost => lost is not null),
            _ => null,
        };

    private Dictionary<string, Entry> Entries() =>
        first.ToDictionary(one => one.Key, one => new Entry(one.Value.Json, one.Value.Now().Since(one.Value)));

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
    private sealed record Saved(Dictionary<string, Entry>? Objects = null, Dictionary<string, StoredState?>? SessionChanges = null);
}
