using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>A member that <see cref="AgentJson.Options"/> does not write.</summary>
/// <param name="Owner">The path of its object: names of members, and positions in arrays and dictionaries.</param>
/// <param name="Name">Its JSON name.</param>
/// <param name="Value">Its value.</param>
/// <param name="Type">Its declared type.</param>
/// <param name="IsReadable">Whether <see cref="AgentJson.Reading"/> can restore it.</param>
internal sealed record OmittedMember(object[] Owner, string Name, object? Value, Type Type, bool IsReadable);

/// <summary>Finds the data that JSON drops from a value without an error.</summary>
/// <param name="withUnreadable">Besides public fields, finds internal properties, comparers, the members of derived types and the state of types without public members.</param>
internal sealed class OmittedMembers(bool withUnreadable)
{
    private static readonly ConcurrentDictionary<Type, bool> MayHaveFields = new();
    private static readonly ConcurrentDictionary<Type, (string Name, FieldInfo Field)[]> Fields = new();
    private static readonly ConcurrentDictionary<Type, PropertyInfo[]> InternalProperties = new();

    private readonly List<OmittedMember> found = [];
    private readonly List<object> path = [];

    /// <summary>The value must have been serialized, which proves that it has no cycle.</summary>
    public static List<OmittedMember> Of(object? value, Type type, bool withUnreadable)
    {
        var search = new OmittedMembers(withUnreadable);
        search.Visit(value, type);
        return search.found;
    }

    private static JsonTypeInfo ContractOf(Type type) => AgentJson.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private static (string Name, FieldInfo Field)[] FieldsOf(JsonTypeInfo contract) =>
        Fields.GetOrAdd(contract.Type, static (_, known) => [.. MemberAccess.OmittedFields(known)], contract);

    private static IEnumerable<JsonPropertyInfo> Written(JsonTypeInfo contract) =>
        contract.Properties.Where(property => property.Get is not null);

    private static bool ReachesFields(Type type, HashSet<Type> seen) =>
        type == typeof(object)
        || (
            seen.Add(type)
            && ContractOf(type) is var contract
            && (
                contract.PolymorphismOptions is not null
                || FieldsOf(contract).Length > 0
                || (contract.ElementType is { } element && contract.Kind != JsonTypeInfoKind.None && ReachesFields(element, seen))
                || Written(contract).Any(property => property.CustomConverter is null && ReachesFields(property.PropertyType, seen))
            )
        );

    private static bool IsDefault(object? value) =>
        value is null || (value.GetType().IsValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType())));

    /// <summary>A dictionary or set that ignores case is read back as one that does not.</summary>
    private static bool HasLostComparer(object value, JsonTypeInfo contract) =>
        (contract.KeyType ?? contract.ElementType) == typeof(string)
        && ComparerOf(value) is { } comparer
        && comparer.Equals("a", "A")
        && (contract.CreateObject is null || ComparerOf(contract.CreateObject())?.Equals("a", "A") is not true);

    private static IEqualityComparer<string>? ComparerOf(object collection) =>
        collection.GetType().GetProperties().FirstOrDefault(property => property.Name == "Comparer")?.GetValue(collection)
        as IEqualityComparer<string>;

    private bool MayOmit(Type type) =>
        withUnreadable
            ? type == typeof(object) || ContractOf(type).Kind != JsonTypeInfoKind.None
            : MayHaveFields.GetOrAdd(type, static one => ReachesFields(one, []));

    private void Visit(object? value, Type type)
    {
        if (value is null || !MayOmit(type))
        {
            return;
        }

        var declared = ContractOf(type);
        var isWrittenAsItIs =
            type == typeof(object) || declared.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == value.GetType()) is true;
        var contract = isWrittenAsItIs ? ContractOf(value.GetType()) : declared;
        if (contract.Kind == JsonTypeInfoKind.Object)
        {
            VisitObject(value, contract);
        }
        else if (withUnreadable && HasLostComparer(value, contract))
        {
            found.Add(new([.. path], "comparer", Value: null, typeof(object), IsReadable: false));
        }

        if (
            contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary
            && value is IEnumerable items
            && MayOmit(contract.ElementType!)
        )
        {
            foreach (var (index, item) in items.Cast<object?>().Index())
            {
                var element =
                    contract.Kind == JsonTypeInfoKind.Dictionary
                        ? item?.GetType().GetProperty(nameof(DictionaryEntry.Value))?.GetValue(item)
                        : item;
                Visit(index, element, contract.ElementType!);
            }
        }
    }

    private void Visit(object step, object? value, Type type)
    {
        path.Add(step);
        Visit(value, type);
        path.RemoveAt(path.Count - 1);
    }

    private void VisitObject(object value, JsonTypeInfo contract)
    {
        foreach (
            var property in Written(contract)
                .Where(one => one is { CustomConverter: null, IsExtensionData: false } && MayOmit(one.PropertyType))
        )
        {
            Visit(property.Name, property.Get!(value), property.PropertyType);
        }

        object? blank = null;
        foreach (var (name, field) in FieldsOf(contract))
        {
            // An unset field stays out, so that its value keeps its hash and an older reader accepts it.
            var content = field.GetValue(value);
            var isUnset =
                IsDefault(content) && ((blank ??= contract.CreateObject?.Invoke()) is null || Equals(content, field.GetValue(blank)));
            if (!isUnset || (content is not null && Nullable.GetUnderlyingType(field.FieldType) is not null))
            {
                found.Add(new([.. path], name, content, field.FieldType, IsReadable: true));
            }
        }

        foreach (
            var (name, content) in withUnreadable
                ? Unreadable(value, contract).Concat(Internal(value, contract)).Where(one => !IsDefault(one.Value))
                : []
        )
        {
            found.Add(new([.. path], name, content, typeof(object), IsReadable: false));
        }
    }

    private static IEnumerable<(string Name, object? Value)> Unreadable(object value, JsonTypeInfo contract)
    {
        var actual = value.GetType();
        if (value is BigInteger number)
        {
            return [("value", number.ToString(CultureInfo.InvariantCulture))];
        }

        // A proxy, as of EF Core, adds no data.
        if (actual != contract.Type && !actual.Assembly.IsDynamic)
        {
            return from property in actual.GetProperties(BindingFlags.Instance | BindingFlags.Public)
                let name = JsonNamingPolicy.CamelCase.ConvertName(property.Name)
                where property is { CanRead: true } && property.GetIndexParameters().Length == 0 && IsStored(property)
                where
                    contract.Type.GetProperties().All(known => known.Name != property.Name)
                    && contract.Properties.All(known => known.Name != name)
                select (name, property.GetValue(value));
        }

        return contract.Properties.Count > 0 || FieldsOf(contract).Length > 0
            ? []
            : from field in actual.GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            where IsPlain(field.FieldType)
            select (field.Name, field.GetValue(value));
    }

    /// <summary>Returns the internal properties that hold plain values. Those of a signed assembly are a library's own state.</summary>
    private static IEnumerable<(string Name, object? Value)> Internal(object value, JsonTypeInfo contract) =>
        from property in InternalProperties.GetOrAdd(
            contract.Type,
            static type =>
                [
                    .. type.GetProperties(BindingFlags.Instance | BindingFlags.NonPublic)
                        .Where(one => one.GetMethod is { IsAssembly: true } && IsStored(one) && IsPlain(one.PropertyType))
                        .Where(one => one.DeclaringType!.Assembly.GetName().GetPublicKeyToken() is null or [])
                        .Where(one => !one.IsDefined(typeof(System.Text.Json.Serialization.JsonIncludeAttribute))),
                ]
        )
        select (JsonNamingPolicy.CamelCase.ConvertName(property.Name), property.GetValue(value));

    private static bool IsPlain(Type type) =>
        Nullable.GetUnderlyingType(type) is { } inner ? IsPlain(inner) : Type.GetTypeCode(type) != TypeCode.Object || type == typeof(Guid);

    private static bool IsStored(PropertyInfo property) =>
        property.GetMethod!.IsDefined(typeof(CompilerGeneratedAttribute))
        && !property.IsDefined(typeof(System.Text.Json.Serialization.JsonIgnoreAttribute));
}
