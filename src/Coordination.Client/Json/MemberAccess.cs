using System.Collections;
using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>Reaches the members that System.Text.Json skips without an error: private setters, read-only properties, public fields and comparers.</summary>
internal static class MemberAccess
{
    private const BindingFlags AnyInstance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConcurrentDictionary<Type, Func<object, object?>> Comparers = new();

    /// <summary>Returns the contract by which a type is read.</summary>
    public static JsonTypeInfo ContractOf(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        try
        {
            return AgentJson.Reading.GetTypeInfo(type);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException)
        {
            // The type has a field that JSON cannot describe.
            return AgentJson.Options.GetTypeInfo(type);
        }
    }

    /// <summary>Returns the type of a member that the contract or one of its listed derived types has; null if none has it.</summary>
    public static Type? TypeOf(JsonTypeInfo contract, string member) =>
        (contract.PolymorphismOptions?.DerivedTypes ?? [])
            .Select(derived => ContractOf(derived.DerivedType))
            .Prepend(contract)
            .SelectMany(one => one.Properties)
            .FirstOrDefault(property => property.Name == member)
            ?.PropertyType;

    /// <summary>Returns the items of a collection, each with its key or its position. Any other value has none.</summary>
    public static IEnumerable<(object? Key, object? Value)> EntriesOf(object value, JsonTypeInfo contract) =>
        (contract.Kind, value) switch
        {
            (JsonTypeInfoKind.Dictionary, IDictionary map) => map.Keys.Cast<object?>().Zip(map.Values.Cast<object?>()),
            (JsonTypeInfoKind.Dictionary, IEnumerable pairs) => pairs
                .Cast<object>()
                .Select(pair => (pair.GetType().GetProperty("Key")?.GetValue(pair), pair.GetType().GetProperty("Value")?.GetValue(pair))),
            (JsonTypeInfoKind.Enumerable, IEnumerable items) => items.Cast<object?>().Select((item, index) => ((object?)index, item)),
            _ => [],
        };

    /// <summary>Returns the comparer of a set or a dictionary; null if it has none, or one that works like the default.</summary>
    public static object? ComparerOf(object collection) => Comparers.GetOrAdd(collection.GetType(), ComparerGetterOf)(collection);

    /// <summary>Returns the public fields of the type that hold data and that its contract lacks, with their JSON names.</summary>
    public static IEnumerable<(string Name, FieldInfo Field)> OmittedFields(JsonTypeInfo contract) =>
        from field in contract.Kind == JsonTypeInfoKind.Object ? contract.Type.GetFields(BindingFlags.Instance | BindingFlags.Public) : []
        where field.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always }
        where !field.FieldType.IsPointer && !field.FieldType.IsAssignableTo(typeof(Delegate))
        let name = field.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.CamelCase.ConvertName(field.Name)
        where contract.Properties.All(property => property.Name != name)
        select (name, field);

    public static void AddFields(JsonTypeInfo contract)
    {
        foreach (var (name, field) in OmittedFields(contract).DistinctBy(one => one.Name).ToList())
        {
            var added = contract.CreateJsonPropertyInfo(field.FieldType, name);
            (added.Get, added.Set) = (field.GetValue, field.SetValue);
            contract.Properties.Add(added);
        }
    }

    /// <summary>Changes a contract so that reading restores these members.</summary>
    public static void MakeSettable(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        AddFields(contract);
        foreach (var property in contract.Properties)
        {
            if (
                property is
                { Get: not null, Set: null, AssociatedParameter: null, IsExtensionData: false, AttributeProvider: PropertyInfo member }
            )
            {
                property.Set = SetterOf(member);
            }
        }

        // An entity often has a private constructor for its mapper, and a public one whose parameters are not its properties.
        if (
            contract is { CreateObject: null, Type.IsAbstract: false }
            && !HasBoundConstructor(contract)
            && contract.Type.GetConstructor(AnyInstance, []) is { } blank
        )
        {
            contract.CreateObject = () => blank.Invoke(null);
        }
    }

    private static Func<object, object?> ComparerGetterOf(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (definition == typeof(ReadOnlyDictionary<,>) || definition == typeof(ReadOnlySet<>))
        {
            var wrapped = Array.Find(type.GetProperties(AnyInstance), one => one.Name is "Dictionary" or "Set");
            return collection => wrapped?.GetValue(collection) is { } inner ? ComparerOf(inner) : null;
        }

        if (
            Array.Find(type.GetProperties(), one => one.Name is "Comparer" or "KeyComparer")
            is not { PropertyType.GenericTypeArguments: [var key] } property
        )
        {
            return _ => null;
        }

        var sorts = property.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var usual = (sorts ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(key).GetProperty("Default")!.GetValue(null);
        return collection =>
            property.GetValue(collection) is { } comparer && !comparer.Equals(usual) && (sorts || !StringComparer.Ordinal.Equals(comparer))
                ? comparer
                : null;
    }

    private static bool HasBoundConstructor(JsonTypeInfo contract) =>
        contract.ConstructorAttributeProvider is ConstructorInfo constructor
        && constructor.GetParameters().Length == contract.Properties.Count(property => property.AssociatedParameter is not null);

    /// <summary>Returns null for a computed property.</summary>
    private static Action<object, object?>? SetterOf(PropertyInfo property)
    {
        if (property.SetMethod is { } setter)
        {
            return (target, value) => setter.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, [value], culture: null);
        }

        // A read-only view of a collection usually has a field of its own name behind it.
        var name = JsonNamingPolicy.CamelCase.ConvertName(property.Name);
        var isCollection = property.PropertyType != typeof(string) && property.PropertyType.IsAssignableTo(typeof(IEnumerable));
        var field = FieldOf($"<{property.Name}>k__BackingField") ?? (isCollection ? FieldOf($"_{name}") ?? FieldOf(name) : null);
        return field is null ? null : Set;

        FieldInfo? FieldOf(string fieldName) => property.DeclaringType!.GetField(fieldName, AnyInstance);

        void Set(object target, object? value)
        {
            if (value is null || field.FieldType.IsInstanceOfType(value))
            {
                field.SetValue(target, value);
            }
        }
    }
}
