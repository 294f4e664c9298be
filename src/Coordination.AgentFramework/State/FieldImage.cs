using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>The data in an object's fields at one time, private ones included. The objects of libraries and those outside the attempt count as opaque.</summary>
/// <param name="Type">The object's type.</param>
/// <param name="Leaf">A plain value, or an object outside the attempt.</param>
/// <param name="Parts">The fields or items of any other object.</param>
internal sealed record FieldImage(Type Type, object? Leaf, List<(string? Name, FieldImage? Image)>? Parts)
{
    private const int MaxDepth = 24;
    private const int MaxObjects = 20_000;

    /// <param name="root">The object.</param>
    /// <param name="walk">Knows the application's types.</param>
    /// <param name="isOutside">Whether an object is outside the attempt, given the object that holds it.</param>
    public static FieldImage? Of(object? root, ObjectWalk walk, Func<object, object?, bool> isOutside)
    {
        var (path, count) = (new HashSet<object>(ReferenceEqualityComparer.Instance), 0);
        return Take(root, holder: null);

        FieldImage? Take(object? value, object? holder)
        {
            if (value is null or AIAgent or IChatClient or Delegate)
            {
                return null;
            }

            var type = value.GetType();
            var isCollection = ObjectWalk.IsCollection(type) && value is not JsonNode;
            if (!isCollection && !walk.IsOfApplication(type) || type.IsEnum)
            {
                return PlainValue(value) is { } plain ? new(type, plain, null) : null;
            }

            if (!type.IsValueType && isOutside(value, holder))
            {
                return new(type, value, null);
            }

            if (++count > MaxObjects || path.Count > MaxDepth || !path.Add(value))
            {
                return new(type, null, null);
            }

            var fields = ObjectWalk
                .FieldsOf(type)
                .Where(field => isCollection ? value is not IEnumerable : walk.IsOfApplication(field.DeclaringType!));
            List<(string?, FieldImage?)> parts =
            [
                .. fields.Select(field => (isCollection ? null : NameOf(field), Take(field.GetValue(value), value))),
            ];
            if (value is IEnumerable items && IsOrExtendsCollection(type) && !IsUnset(value))
            {
                parts.AddRange(items.Cast<object?>().Take(MaxObjects).Select(item => ((string?)null, Take(item, value))));
            }

            path.Remove(value);
            // A copy may be another kind of collection.
            return new(isCollection ? typeof(IEnumerable) : type, null, parts);
        }
    }

    /// <summary>Returns the name of the innermost field that differs; null if none does. A copy of an outside object counts as that object.</summary>
    public static string? Difference(FieldImage? before, FieldImage? after, string name) =>
        (before, after) switch
        {
            (null, null) => null,
            (null, _) or (_, null) => name,
            ({ Parts: { } first }, { Parts: { } second }) => before.Type != after.Type || first.Count != second.Count
                ? name
                : first.Zip(second, (a, b) => Difference(a.Image, b.Image, a.Name ?? name)).FirstOrDefault(found => found is not null),
            ({ Parts: null }, { Parts: null }) => Equals(before.Leaf, after.Leaf) ? null : name,
            _ => (before.Leaf ?? after.Leaf) is string or ValueType ? name : null,
        };

    private static object? PlainValue(object value) =>
        value switch
        {
            JsonElement json => json.ToString(),
            JsonNode node => node.ToJsonString(),
            StringBuilder or Uri => value.ToString(),
            string or (ValueType and IComparable) => value,
            _ => null,
        };

    private static bool IsOrExtendsCollection(Type? type) =>
        type is not null && (ObjectWalk.IsCollection(type) || IsOrExtendsCollection(type.BaseType));

    /// <summary>The default of an immutable array throws instead of being empty.</summary>
    private static bool IsUnset(object value) => value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType()));

    /// <summary>Leaves out what the compiler adds to the names of properties, parameters and closures.</summary>
    private static string NameOf(FieldInfo field)
    {
        var name =
            field.Name.StartsWith('<') && field.Name.IndexOf('>', StringComparison.Ordinal) is > 1 and var end
                ? field.Name[1..end]
                : field.Name;
        return field.DeclaringType!.IsDefined(typeof(CompilerGeneratedAttribute)) ? name : $"{field.DeclaringType!.Name}.{name}";
    }
}
