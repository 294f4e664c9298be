using System.Collections;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>
/// Compares a value with its copy field by field. That finds the losses which <see cref="CopyComparison"/> accepts: members that JSON ignores, the private
/// state of a library's type, and what a converter drops. Pure.
/// </summary>
internal sealed class HiddenState
{
    private readonly HashSet<object> seen = new(ReferenceEqualityComparer.Instance);

    private HiddenState() { }

    /// <summary>Returns the pointer of the first member that differs, without the keys of dictionaries; null if none does.</summary>
    public static string? Difference(object? original, object? copy) => new HiddenState().Compare(original, copy, "");

    private string? Compare(object? original, object? copy, string pointer)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        if (ReferenceEquals(original, copy) || !StateFields.IsData((original ?? copy)!) && (original is null || copy is null))
        {
            return null;
        }

        if (original is null || copy is null)
        {
            return (original ?? copy) is JsonElement { ValueKind: JsonValueKind.Null or JsonValueKind.Undefined } ? null : pointer;
        }

        var type = original.GetType();
        return original switch
        {
            JsonElement or JsonNode => null,
            _ when PlainValues.IsScalar(type) => original.Equals(copy) ? null : pointer,
            StringBuilder text => text.Equals(copy as StringBuilder) ? null : pointer,
            _ when !seen.Add(original) => null,
            _ => CompareObjects(original, copy, StateFields.ContractOf(type), pointer),
        };
    }

    private string? CompareObjects(object original, object copy, JsonTypeInfo? contract, string pointer)
    {
        var (type, isConverted) = (original.GetType(), contract?.Kind == JsonTypeInfoKind.None);
        var isEqual = StateFields.HasEquality(type) ? original.Equals(copy) : (bool?)null;
        if (isConverted && (isEqual is true || StateFields.IsPlatform(type)))
        {
            return null;
        }

        if (original is IEnumerable items && copy is IEnumerable copies)
        {
            return CompareItems(items, copies, pointer)
                ?? (type == copy.GetType() ? CompareFields(original, copy, isEqual, pointer) : null);
        }

        if (!copy.GetType().IsInstanceOfType(original))
        {
            return StateFields.IsData(original) && !type.Assembly.IsDynamic && !copy.GetType().Assembly.IsDynamic ? pointer : null;
        }

        if (!StateFields.IsPlatform(type) || (type.IsValueType && contract?.Kind != JsonTypeInfoKind.Enumerable))
        {
            return StateFields.IsData(original) ? CompareFields(original, copy, isEqual, pointer) : null;
        }

        // A class of the platform is compared by its equality, or else by the members that are read, which may hold the application's values.
        var members = (contract?.Properties ?? []).Where(one =>
            one.Get is not null && (one.Set ?? (object?)one.AssociatedParameter) is not null
        );
        return members.Any() && isEqual is not true
                ? First(members, member => Compare(member.Get!(original), member.Get!(copy), JsonPointer.Append(pointer, member.Name)))
            : isEqual is false && !type.IsValueType && StateFields.IsData(original) ? pointer
            : null;
    }

    private string? CompareFields(object original, object copy, bool? isEqual, string pointer) =>
        First(
            StateFields.Of(copy.GetType()),
            state =>
            {
                // A mutable field that the type's own equality disregards is a cache. A property may show a default for a field that is null.
                var value = state.ValueIn(original);
                var isExcused = !state.IsAutomatic && (state.Property is null ? isEqual is true && !state.Field.IsInitOnly : value is null);
                var found = isExcused ? null : Compare(value, state.ValueIn(copy), JsonPointer.Append(pointer, state.Name));
                // The private layout of a struct, such as that of a library's date, tells the reader nothing.
                return found is not null && original is ValueType && state is { Property: null, Field.IsPublic: false } ? pointer : found;
            }
        );

    private string? CompareItems(IEnumerable original, IEnumerable copy, string pointer)
    {
        // An iterator may yield other items each time, and a query would be executed.
        if (original is IEnumerator or IQueryable || IsUnset(original) || IsUnset(copy))
        {
            return original is IEnumerator or IQueryable || IsUnset(original) == IsUnset(copy) ? null : pointer;
        }

        if (original is IDictionary map && copy is IDictionary other)
        {
            return map.Count != other.Count
                ? pointer
                : First(map.Keys.Cast<object>().Where(other.Contains), key => Compare(map[key], other[key], $"{pointer}/*"));
        }

        var (items, copies) = (original.Cast<object?>().ToList(), copy.Cast<object?>().ToList());
        return items.Count != copies.Count
            ? pointer
            : First(items.Index(), one => Compare(one.Item, copies[one.Index], $"{pointer}/{one.Index}"));
    }

    /// <summary>A default <c>ImmutableArray</c> cannot be enumerated.</summary>
    private static bool IsUnset(IEnumerable items) =>
        items is ValueType && items.Equals(RuntimeHelpers.GetUninitializedObject(items.GetType()));

    private static string? First<T>(IEnumerable<T> parts, Func<T, string?> compare) =>
        parts.Select(compare).FirstOrDefault(found => found is not null);
}
