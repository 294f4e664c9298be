using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>
/// Recognizes the values that are certain to come back equal, so that they need not be read back: scalars, the usual collections, and objects that consist of
/// automatic properties. Each type is examined once. A value is looked at only where it could have a derived type or a comparer.
/// </summary>
internal static class PlainValues
{
    private static readonly HashSet<Type> Scalars =
    [
        typeof(string),
        typeof(decimal),
        typeof(Guid),
        typeof(DateTime),
        typeof(DateTimeOffset),
        typeof(DateOnly),
        typeof(TimeOnly),
        typeof(TimeSpan),
    ];

    private static readonly HashSet<Type> Collections =
    [
        typeof(IEnumerable<>),
        typeof(ICollection<>),
        typeof(IReadOnlyCollection<>),
        typeof(IList<>),
        typeof(IReadOnlyList<>),
        typeof(List<>),
        typeof(ImmutableArray<>),
        typeof(ImmutableList<>),
        typeof(ISet<>),
        typeof(HashSet<>),
        typeof(IDictionary<,>),
        typeof(IReadOnlyDictionary<,>),
        typeof(Dictionary<,>),
    ];

    private static readonly ConcurrentDictionary<Type, Shape> Shapes = new();

    /// <summary>The value must have been serialized, which proves that it has no cycle.</summary>
    /// <param name="value">The value.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="isUntyped">Whether the reader chooses a type for what an anonymous object or a collection declares as <see cref="object"/>.</param>
    public static bool Includes(object? value, Type type, bool isUntyped)
    {
        if (value is null or JsonElement || (type == typeof(object) && isUntyped && value.GetType() == type))
        {
            return true;
        }

        if (type == typeof(object))
        {
            return isUntyped && Includes(value, value.GetType(), isUntyped);
        }

        return ShapeOf(type) switch
        {
            { IsAlwaysPlain: true } => true,
            { Contract: { ElementType: { } item } contract } => (type.IsInterface || value.GetType() == contract.Type)
                && MemberAccess.ComparerOf(value) is null
                && (
                    ShapeOf(item).IsAlwaysPlain || MemberAccess.EntriesOf(value, contract).All(one => Includes(one.Value, item, isUntyped))
                ),
            { Contract: { } contract } shape => value.GetType() == contract.Type
                && Array.TrueForAll(
                    shape.Varying,
                    member => Includes(member.Get!(value), member.PropertyType, isUntyped && shape.IsAnonymous)
                ),
            _ => false,
        };
    }

    public static bool IsScalar(Type type) =>
        Nullable.GetUnderlyingType(type) is { } inner ? IsScalar(inner) : type.IsPrimitive || type.IsEnum || Scalars.Contains(type);

    public static bool IsAnonymous(Type type) => type.Name.Contains("AnonymousType", StringComparison.Ordinal) && type.Namespace is null;

    private static Shape ShapeOf(Type type) => Shapes.TryGetValue(type, out var known) ? known : Examine(type, []);

    private static Shape Examine(Type type, Type[] enclosing) =>
        // A type that contains itself is never always plain, which is all that its members' owners ask.
        enclosing.Contains(type)
        || enclosing.Length == AgentJson.Options.MaxDepth
            ? new(IsAlwaysPlain: false)
            : Shapes.GetOrAdd(type, static (one, outer) => Classify(Nullable.GetUnderlyingType(one) ?? one, [.. outer, one]), enclosing);

    private static Shape Classify(Type type, Type[] enclosing)
    {
        if (type.IsEnum)
        {
            // Names that differ only in case can be written alike.
            var names = Enum.GetNames(type);
            return new(
                !type.IsDefined(typeof(JsonConverterAttribute)) && names.Distinct(StringComparer.OrdinalIgnoreCase).Count() == names.Length
            );
        }

        if (
            IsScalar(type)
            || type == typeof(JsonElement)
            || type == typeof(byte[])
            || type == typeof(Uri)
            || type.IsAssignableTo(typeof(JsonNode))
        )
        {
            return new(IsAlwaysPlain: true);
        }

        var contract = MemberAccess.ContractOf(type);
        if (type.IsSZArray || (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition())))
        {
            return contract.KeyType is { } key && !IsAlwaysPlain(key)
                ? new(IsAlwaysPlain: false)
                : new(type.IsSealed && IsAlwaysPlain(contract.ElementType!), contract);
        }

        if (!ConsistsOfProperties(contract))
        {
            return new(IsAlwaysPlain: false);
        }

        JsonPropertyInfo[] varying = [.. contract.Properties.Where(member => !IsAlwaysPlain(member.PropertyType))];
        return new(type.IsSealed && varying.Length == 0, contract) { Varying = varying, IsAnonymous = IsAnonymous(type) };

        bool IsAlwaysPlain(Type part) => Examine(part, enclosing).IsAlwaysPlain;
    }

    /// <summary>Whether all state of an object is in properties that are always written, and that reading sets without running code of the type.</summary>
    private static bool ConsistsOfProperties(JsonTypeInfo contract)
    {
        if (
            contract is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, OnDeserialized: null, Type.IsAbstract: false }
            || contract.PreferredPropertyObjectCreationHandling is JsonObjectCreationHandling.Populate
            || contract.Properties.Any(member =>
                member
                    is not {
                        Get: not null,
                        ShouldSerialize: null,
                        CustomConverter: null,
                        IsExtensionData: false,
                        ObjectCreationHandling: null
                    }
            )
        )
        {
            return false;
        }

        var parameters = contract.Properties.Count(member => member.AssociatedParameter is not null);
        var constructor = contract.ConstructorAttributeProvider as ConstructorInfo;
        var canCreate = parameters == 0 ? contract.CreateObject is not null : parameters == constructor?.GetParameters().Length;
        return IsAnonymous(contract.Type) || (canCreate && FieldsOf(contract.Type).All(IsRestored));

        bool IsRestored(FieldInfo field) =>
            contract.Properties.Any(member =>
                member.AttributeProvider is PropertyInfo property
                && property.DeclaringType == field.DeclaringType
                && field.Name == $"<{property.Name}>k__BackingField"
                && property.GetAccessors(nonPublic: true).All(accessor => accessor.IsDefined(typeof(CompilerGeneratedAttribute)))
                && (member.AssociatedParameter is { } parameter ? Assigns(constructor!, parameter.Position, field) : member.Set is not null)
            );
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null
            ? []
            : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
                .Concat(FieldsOf(type.BaseType));

    /// <summary>Whether the constructor stores its parameter unchanged. Only the code tells a positional record from one that computes its members.</summary>
    private static bool Assigns(ConstructorInfo constructor, int position, FieldInfo field)
    {
        byte[] load = position < 3 ? [(byte)(OpCodes.Ldarg_1.Value + position)] : [(byte)OpCodes.Ldarg_S.Value, (byte)(position + 1)];
        byte[] assignment =
        [
            (byte)OpCodes.Ldarg_0.Value,
            .. load,
            (byte)OpCodes.Stfld.Value,
            .. BitConverter.GetBytes(field.MetadataToken),
        ];
        return constructor.GetMethodBody()?.GetILAsByteArray() is { } code && code.AsSpan().IndexOf(assignment) >= 0;
    }

    /// <summary>What is known about all values of a type.</summary>
    /// <param name="IsAlwaysPlain">Whether no value of the type can lose anything.</param>
    /// <param name="Contract">Null if no value can be recognized as plain by its parts.</param>
    private sealed record Shape(bool IsAlwaysPlain, JsonTypeInfo? Contract = null)
    {
        /// <summary>The members whose values decide.</summary>
        public JsonPropertyInfo[] Varying { get; init; } = [];

        public bool IsAnonymous { get; init; }
    }
}
