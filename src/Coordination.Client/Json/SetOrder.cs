using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>Sorts the arrays that stand for sets in a value's JSON, so that equal sets have the same hash. Pure.</summary>
internal sealed class SetOrder
{
    private static readonly ConcurrentDictionary<Type, bool> MayHaveSets = new();
    private static readonly ConcurrentDictionary<Type, Order> Orders = new();

    private readonly List<object[]> found = [];
    private readonly List<object> path = [];
    private readonly Order sorted;

    private SetOrder(Order sorted) => this.sorted = sorted;

    private enum Order
    {
        Meaningful,
        Arbitrary,

        /// <summary>The order differs between processes, so no stored hash can depend on it.</summary>
        Random,
    }

    /// <param name="json">The JSON of the value, in which a set's items may have any order.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="sortsAll">Whether every set is sorted. Otherwise only those are whose order differs between processes.</param>
    public static JsonElement Apply(JsonElement json, object? value, Type type, bool sortsAll)
    {
        var search = new SetOrder(sortsAll ? Order.Arbitrary : Order.Random);
        search.Visit(json, value, type);
        if (search.found.Count == 0)
        {
            return json;
        }

        var root = JsonSerializer.SerializeToNode(json);
        foreach (var set in search.found.Select(steps => steps.Aggregate(root, WholeJson.Child)).OfType<JsonArray>())
        {
            var items = set.OrderBy(TextOf, StringComparer.Ordinal).ToList();
            set.Clear();
            items.ForEach(set.Add);
        }

        return JsonSerializer.SerializeToElement(root, Deep);
    }

    /// <summary>Whether the value has a set whose order differs between processes.</summary>
    public static bool HasRandom(JsonElement json, object? value, Type type)
    {
        var search = new SetOrder(Order.Random);
        search.Visit(json, value, type);
        return search.found.Count > 0;
    }

    private static JsonSerializerOptions Deep { get; } = new() { Encoder = AgentJson.Options.Encoder };

    private static string TextOf(JsonNode? item) =>
        Encoding.UTF8.GetString(CanonicalForms.Verbatim(JsonSerializer.SerializeToElement(item)));

    private static Order OrderOf(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        var isSet = type.GetInterfaces()
            .Any(one =>
                one.IsGenericType
                && one.GetGenericTypeDefinition() is var face
                && (face == typeof(ISet<>) || face == typeof(IReadOnlySet<>))
            );
        return definition == typeof(ImmutableHashSet<>) && HasRandomHash(type.GenericTypeArguments[0], depth: 0) ? Order.Random
            : definition == typeof(SortedSet<>) || definition == typeof(ImmutableSortedSet<>) ? Order.Meaningful
            : isSet || definition == typeof(ConcurrentBag<>) ? Order.Arbitrary
            : Order.Meaningful;
    }

    /// <summary>Each process seeds the hash codes of strings and tuples anew, and a record combines those of its fields.</summary>
    private static bool HasRandomHash(Type type, int depth) =>
        type == typeof(string)
        || (type.IsValueType && type.IsAssignableTo(typeof(ITuple)))
        || (
            depth < 4
            && type.GetMethod(nameof(GetHashCode), [])?.IsDefined(typeof(CompilerGeneratedAttribute)) is true
            && type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .Any(field => HasRandomHash(field.FieldType, depth + 1))
        );

    private static bool ReachesSets(Type type, HashSet<Type> seen) =>
        type == typeof(object)
        || (
            seen.Add(type)
            && StateFields.ContractOf(type) is { Kind: not JsonTypeInfoKind.None } contract
            && (
                contract.PolymorphismOptions is not null
                || (contract.Kind == JsonTypeInfoKind.Enumerable && (type.IsInterface || OrderOf(type) != Order.Meaningful))
                || (contract.ElementType is { } item && ReachesSets(item, seen))
                || contract.Properties.Any(member => member.Get is not null && ReachesSets(member.PropertyType, seen))
            )
        );

    private void Visit(JsonElement json, object? value, Type type)
    {
        if (value is null || json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            return;
        }

        type = type == typeof(object) ? value.GetType() : type;
        if (!MayHaveSets.GetOrAdd(type, static one => ReachesSets(one, [])))
        {
            return;
        }

        var contract = MemberAccess.ContractOf(type);
        contract = contract.PolymorphismOptions is null ? contract : MemberAccess.ContractOf(value.GetType());
        foreach (var member in contract.Properties.Where(one => one is { Get: not null, CustomConverter: null }))
        {
            if (json.At(member.Name) is { ValueKind: JsonValueKind.Object or JsonValueKind.Array } part)
            {
                Visit(member.Name, part, member.Get!(value), member.PropertyType);
            }
        }

        if (contract.ElementType is { } item && MayHaveSets.GetOrAdd(item, static one => ReachesSets(one, [])))
        {
            var parts = json.AsItems().Concat(json.AsMembers().Select(member => member.Value));
            foreach (var (index, (part, entry)) in parts.Zip(MemberAccess.EntriesOf(value, contract)).Index())
            {
                Visit(index, part, entry.Value, item);
            }
        }

        // An inner set comes first, because sorting the outer one changes its path.
        if (contract.Kind == JsonTypeInfoKind.Enumerable && value is IEnumerable && Orders.GetOrAdd(value.GetType(), OrderOf) >= sorted)
        {
            found.Add([.. path]);
        }
    }

    private void Visit(object step, JsonElement json, object? value, Type type)
    {
        path.Add(step);
        Visit(json, value, type);
        path.RemoveAt(path.Count - 1);
    }
}
