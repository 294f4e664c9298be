using System.Collections;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>
/// Finds the state that <see cref="WholeJson.Identifying"/> leaves out of a call's arguments, so that two different calls would count as one. Arguments
/// need not be readable: an object passes if its JSON shows all its fields, or else if a copy has them. Pure.
/// </summary>
/// <param name="scope">The pointers of the members from which the call's key is derived. There, an object's type must be recorded too.</param>
internal sealed class UnrecordedArguments(string[] scope)
{
    /// <summary>Returns the pointer of the first such member, without the keys of dictionaries; null if there is none.</summary>
    /// <param name="arguments">The value.</param>
    /// <param name="json">What has been written for it.</param>
    /// <param name="scope">The paths of an effect's scope, with dots.</param>
    public static string? In(object? arguments, JsonElement json, IEnumerable<string> scope) =>
        ValueLoss.Try(() =>
            scope.Any() || !PlainValues.Includes(arguments, typeof(object), isUntyped: true)
                ? new UnrecordedArguments([.. scope.Select(path => $"/{path.Replace('.', '/')}/")]).Visit(
                    arguments,
                    typeof(object),
                    json,
                    ""
                )
                : null
        );

    private string? Visit(object? value, Type declared, JsonElement json, string pointer)
    {
        if (value is null or JsonElement or BigInteger || PlainValues.IsScalar(value.GetType()))
        {
            return null;
        }

        var contract = MemberAccess.ContractOf(value is IEnumerable && declared != typeof(object) ? declared : value.GetType());
        if (
            contract.Kind == JsonTypeInfoKind.None
            || MemberAccess.ContractOf(declared) is { Kind: JsonTypeInfoKind.None, Type: var type } && type != typeof(object)
        )
        {
            // A converter that cannot read is trusted.
            return
                CopyOf(json, declared == typeof(object) ? contract.Type : declared) is { } copy
                && HiddenState.Difference(value, copy) is { } lost
                ? pointer + lost
                : null;
        }

        return contract.Kind == JsonTypeInfoKind.Object
            ? Untyped(value, declared, json, pointer)
                ?? Unwritten(value, contract, json, pointer)
                ?? InMembers(value, contract, json, pointer)
            : InItems(value, contract, json, pointer);
    }

    private string? InMembers(object value, JsonTypeInfo contract, JsonElement json, string pointer) =>
        contract
            .Properties.Where(member => member is { Get: not null, CustomConverter: null } && json.At(member.Name).ValueKind != default)
            .Select(member =>
                Visit(member.Get!(value), member.PropertyType, json.At(member.Name), JsonPointer.Append(pointer, member.Name))
            )
            .FirstOrDefault(found => found is not null);

    private string? InItems(object value, JsonTypeInfo contract, JsonElement json, string pointer) =>
        json.AsItems()
            .Concat(json.AsMembers().Select(member => member.Value))
            .Zip(
                MemberAccess.EntriesOf(value, contract),
                (part, entry) =>
                    Visit(entry.Value, contract.ElementType!, part, $"{pointer}/{(contract.KeyType is null ? entry.Key : "*")}")
            )
            .FirstOrDefault(found => found is not null);

    /// <summary>Two derived types can have the same members. The same holds for any two types without members.</summary>
    private string? Untyped(object value, Type declared, JsonElement json, string pointer)
    {
        var actual = value.GetType();
        var isLost =
            declared == typeof(object)
                ? json.GetPropertyCount() == 0 && actual != declared && !PlainValues.IsAnonymous(actual)
                : MemberAccess.ContractOf(declared) is var known
                    && known.Type != actual
                    && !actual.Assembly.IsDynamic
                    && known.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == actual) is not true;
        return isLost && scope.Any(member => $"{pointer}/".StartsWith(member, StringComparison.Ordinal)) ? pointer : null;
    }

    private static string? Unwritten(object value, JsonTypeInfo contract, JsonElement json, string pointer)
    {
        var written = contract.Properties.Where(member => member.Get is not null).ToList();
        var unwritten = StateFields.Of(value.GetType()).Where(state => IsSet(state.ValueIn(value)) && !IsShown(state)).ToList();
        if (unwritten.Count == 0)
        {
            return null;
        }

        var copy = CopyOf(json, value.GetType());
        return unwritten.Find(state => copy is null || HiddenState.Difference(state.ValueIn(value), state.ValueIn(copy)) is not null) switch
        {
            null => null,
            { Property: null, Field.IsPublic: false } when value is ValueType => pointer,
            var state => JsonPointer.Append(pointer, state.Name),
        };

        // Identifying adds public fields, internal properties, and the plain fields of a type without members.
        bool IsShown(StateField state) =>
            state.IsAutomatic || state.Field.IsPublic
                ? json.At(state.Name).ValueKind != default
                    || written.Exists(member => NameOf(member) == (state.Property?.Name ?? state.Field.Name))
                : json.At(state.Field.Name).ValueKind != default && written.Count == 0
                    || written.Exists(member =>
                        !IsAutomatic(member) && HiddenState.Difference(state.ValueIn(value), member.Get!(value)) is null
                    );
    }

    private static string? NameOf(JsonPropertyInfo member) => (member.AttributeProvider as MemberInfo)?.Name;

    private static bool IsAutomatic(JsonPropertyInfo member) =>
        member.AttributeProvider is not PropertyInfo property || property.GetMethod!.IsDefined(typeof(CompilerGeneratedAttribute));

    private static bool IsSet(object? content) =>
        content is not null
        && StateFields.IsData(content)
        && !(content is ValueType && content.Equals(RuntimeHelpers.GetUninitializedObject(content.GetType())));

    private static object? CopyOf(JsonElement json, Type type) => ValueLoss.Try(() => AgentJson.ReadAs(json, type, AgentJson.Results));
}
