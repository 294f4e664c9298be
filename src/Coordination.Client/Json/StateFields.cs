using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>A field that holds a part of a value's state.</summary>
/// <param name="Field">The field.</param>
/// <param name="Name">Its name in a JSON pointer.</param>
/// <param name="Property">The property of the same name, if there is one.</param>
internal sealed record StateField(FieldInfo Field, string Name, PropertyInfo? Property)
{
    public bool IsAutomatic => Field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal);

    /// <summary>An ignored property may cache what it computes, so it is read instead of its field.</summary>
    public object? ValueIn(object owner) =>
        !IsAutomatic && Property is { GetMethod: not null } && StateFields.IsIgnored(Property)
            ? Property.GetValue(owner)
            : Field.GetValue(owner);
}

/// <summary>Tells a value's state from what only serves it, such as a lock, a logger or a collection's buffer. Pure.</summary>
internal static class StateFields
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, StateField[]> Fields = new();
    private static readonly ConcurrentDictionary<Assembly, bool> Platform = new();

    /// <summary>Returns the fields of a type and of its base types, except those that a class of the platform or a proxy declares.</summary>
    public static StateField[] Of(Type type) => Fields.GetOrAdd(type, static one => [.. Find(one)]);

    /// <summary>Whether the type is part of .NET, of Microsoft's libraries or of Coordination.</summary>
    public static bool IsPlatform(Type type) =>
        Platform.GetOrAdd(
            type.Assembly,
            static assembly =>
                assembly == typeof(StateFields).Assembly
                || (
                    assembly.GetName() is { Name: { } name } identity
                    && identity.GetPublicKeyToken() is { Length: > 0 }
                    && name.Split('.')[0] is "System" or "Microsoft"
                )
        );

    /// <summary>A class of the platform is data only if it is a collection or has an equality of its own, as a <see cref="Uri"/> has.</summary>
    public static bool IsData(object value) =>
        value switch
        {
            Delegate or Pointer or MemberInfo or CancellationToken or IQueryable or Stream or Task => false,
            IEnumerable or ValueType or StringBuilder or JsonNode => true,
            _ => !IsPlatform(value.GetType()) || HasEquality(value.GetType()),
        };

    public static bool HasEquality(Type type) =>
        type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType is { } owner
        && owner != typeof(object)
        && owner != typeof(ValueType);

    public static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    /// <summary>Returns null for a type that JSON cannot describe, which a private field may have.</summary>
    public static JsonTypeInfo? ContractOf(Type type)
    {
        try
        {
            return MemberAccess.ContractOf(type);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static IEnumerable<StateField> Find(Type type)
    {
        var isCollection = type.IsAssignableTo(typeof(IEnumerable));
        for (var owner = type; owner is not null; owner = owner.BaseType)
        {
            var isOpen = !owner.Assembly.IsDynamic && (!IsPlatform(owner) || (owner.IsValueType && !isCollection));
            foreach (var field in isOpen ? owner.GetFields(Declared) : [])
            {
                // The compiler calls a field <Name>k__BackingField or <name>P.
                var name = field.Name.Split('>')[0].TrimStart('<').Trim('_');
                var property = Array.Find(owner.GetProperties(Declared), one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
                var state = new StateField(field, JsonNamingPolicy.CamelCase.ConvertName(name), property);
                // The items of a collection stand for its other fields.
                if (!IsWaived(field, property) && (state.IsAutomatic || !isCollection))
                {
                    yield return state;
                }
            }
        }
    }

    /// <summary>On a public member, <see cref="JsonIgnoreAttribute"/> usually serves a web API. On any other it can only be meant for this check.</summary>
    private static bool IsWaived(FieldInfo field, PropertyInfo? property) =>
        field.IsDefined(typeof(NonSerializedAttribute))
        || (IsIgnored(field) && !field.IsPublic)
        || (property is { GetMethod.IsPublic: false } && IsIgnored(property));
}
