using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>Finds what differs between a value and its copy although their JSON is equal: types, comparers and private state. Pure.</summary>
internal sealed class CopyComparison
{
    /// <summary>The last token of the pointer to a collection's comparer.</summary>
    public const string Comparer = "comparer";

    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, Part[]> Parts = new();

    private readonly HashSet<object> seen = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether a value is compared with itself, to find the members that change between two reads.</summary>
    private readonly bool isSelf;

    private CopyComparison(bool isSelf) => this.isSelf = isSelf;

    /// <summary>Returns the pointers of the members that differ.</summary>
    public static IEnumerable<string> Differences(object original, object? copy, Type type) =>
        new CopyComparison(ReferenceEquals(original, copy)).Compare(original, copy, type, "");

    private IEnumerable<string> Compare(object? original, object? copy, Type type, string pointer)
    {
        if (!isSelf && ReferenceEquals(original, copy))
        {
            return [];
        }

        if (IsNull(original) || IsNull(copy))
        {
            return IsNull(original) == IsNull(copy) ? [] : [pointer];
        }

        var (contract, actual) = (MemberAccess.ContractOf(type), original!.GetType());
        if (contract.Kind == JsonTypeInfoKind.None && type != typeof(object))
        {
            // A converter's author decides what belongs to a value.
            return PlainValues.IsScalar(actual) && !original.Equals(copy) ? [pointer] : [];
        }

        if (actual == copy!.GetType())
        {
            contract = MemberAccess.ContractOf(actual);
        }
        // Any collection can stand behind an interface, and a proxy, as of EF Core or MassTransit, adds no data.
        else if (
            !(type.IsInterface && contract.ElementType is not null)
            && !actual.Assembly.IsDynamic
            && !copy.GetType().Assembly.IsDynamic
        )
        {
            return [pointer];
        }

        var (isNew, isNewCopy) = (seen.Add(original), seen.Add(copy));
        if (!isNew && !isNewCopy)
        {
            return [];
        }

        return Parts
            .GetOrAdd(contract.Type, static (_, known) => [.. PartsOf(known)], contract)
            .SelectMany(part => Compare(part.Get(original), part.Get(copy), part.Type, JsonPointer.Append(pointer, part.Name)))
            .Concat(contract.ElementType is null ? [] : CompareItems(original, copy, contract, pointer));
    }

    private IEnumerable<string> CompareItems(object original, object copy, JsonTypeInfo contract, string pointer)
    {
        var (comparer, other) = (MemberAccess.ComparerOf(original), MemberAccess.ComparerOf(copy));
        if (comparer is not null && !comparer.Equals(other) && (comparer is StringComparer || comparer.GetType() != other?.GetType()))
        {
            return [$"{pointer}/{Comparer}"];
        }

        var (entries, copies) = (MemberAccess.EntriesOf(original, contract).ToList(), MemberAccess.EntriesOf(copy, contract).ToList());
        // An iterator may yield other items each time.
        if (entries.Count != copies.Count && original is not IEnumerator)
        {
            return [pointer];
        }

        var byKey = copies.ToLookup(entry => entry.Key, entry => entry.Value);
        return entries.SelectMany(
            (entry, index) => byKey[entry.Key].SelectMany(item => Compare(entry.Value, item, contract.ElementType!, $"{pointer}/{index}"))
        );
    }

    private static bool IsNull(object? value) => value is null or JsonElement { ValueKind: JsonValueKind.Null };

    /// <summary>Returns the members that are read, and the private fields that belong to none.</summary>
    private static IEnumerable<Part> PartsOf(JsonTypeInfo contract)
    {
        foreach (var member in contract.Properties.Where(one => one is { Get: not null, CustomConverter: null, IsExtensionData: false }))
        {
            // A public field has no attribute provider, and may hold what is no data, such as a stream.
            var isData = member.AttributeProvider is not null || member.PropertyType == typeof(object) || IsData(member.PropertyType);
            if (isData && (member.Set is not null || member.AssociatedParameter is not null))
            {
                yield return new(member.Name, member.PropertyType, member.Get!);
            }
        }

        // Its properties have only its length.
        if (contract.Type == typeof(StringBuilder))
        {
            yield return new("text", typeof(string), builder => builder.ToString());
        }

        var isOpaque = contract is { Kind: JsonTypeInfoKind.Object, Properties.Count: 0 };
        for (var owner = contract.Type; owner is not null && contract.Kind != JsonTypeInfoKind.None; owner = owner.BaseType)
        {
            foreach (var field in owner.GetFields(Declared).Where(one => !one.IsDefined(typeof(JsonIgnoreAttribute))))
            {
                // The compiler calls a field <Name>k__BackingField or <name>P.
                var name = field.Name.TrimStart('<', '_').Split('>')[0];
                var isKnown = contract
                    .Properties.Select(member => (member.AttributeProvider as MemberInfo)?.Name ?? member.Name)
                    .Concat(owner.GetProperties(Declared).Where(one => one.IsDefined(typeof(JsonIgnoreAttribute))).Select(one => one.Name))
                    .Contains(name, StringComparer.OrdinalIgnoreCase);
                if (!isKnown && (IsSigned(owner) ? isOpaque && PlainValues.IsScalar(field.FieldType) : IsData(field.FieldType)))
                {
                    yield return new(JsonNamingPolicy.CamelCase.ConvertName(name), field.FieldType, field.GetValue);
                }
            }
        }
    }

    /// <summary>False for a lock, a logger, a task and the like.</summary>
    private static bool IsData(Type type) =>
        Nullable.GetUnderlyingType(type) is { } inner
            ? IsData(inner)
            : PlainValues.IsScalar(type)
                || type.IsAssignableTo(typeof(IEnumerable))
                || type.IsAssignableTo(typeof(ITuple))
                || !(IsSigned(type) || type.IsPointer || type.IsFunctionPointer || type.IsAssignableTo(typeof(Delegate)));

    /// <summary>The private state of a signed assembly's type is the library's own concern.</summary>
    private static bool IsSigned(Type type) => type.Assembly.GetName().GetPublicKeyToken() is { Length: > 0 };

    private sealed record Part(string Name, Type Type, Func<object, object?> Get);
}
