using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>Validates every object that a deserialized value contains. The serializer and <see cref="Validator"/> both stop short of that.</summary>
internal sealed class ObjectGraph
{
    private const int MaxFaults = 10;

    private readonly NullabilityInfoContext nullability = new();
    private readonly HashSet<object> seen = new(ReferenceEqualityComparer.Instance);

    private ObjectGraph() { }

    /// <summary>What is wrong, each fault with its JSON path below <paramref name="root"/>.</summary>
    public static IReadOnlyList<string> Faults(object value, string root) =>
        [.. new ObjectGraph().Of(value, root, declared: null).Take(MaxFaults)];

    /// <summary>The violations of an object's own data annotations.</summary>
    public static IEnumerable<string> OwnFaults(object value, string path)
    {
        var results = new List<ValidationResult>();
        Validator.TryValidateObject(value, new ValidationContext(value), results, validateAllProperties: true);
        return results.Select(r =>
            $"{path}.{string.Join(",", r.MemberNames.Select(JsonNamingPolicy.CamelCase.ConvertName))}: {r.ErrorMessage}"
        );
    }

    private IEnumerable<string> Of(object value, string path, NullabilityInfo? declared)
    {
        var type = AgentJson.Options.GetTypeInfo(value.GetType());
        return type.Kind switch
        {
            JsonTypeInfoKind.None => [],
            _ when !seen.Add(value) => [],
            JsonTypeInfoKind.Object => OwnFaults(value, path).Concat(type.Properties.SelectMany(member => OfMember(value, path, member))),
            _ => OwnFaults(value, path).Concat(Items(value, path).SelectMany(item => OfItem(item.Value, item.Path, type, declared))),
        };
    }

    private IEnumerable<string> OfMember(object owner, string path, JsonPropertyInfo member)
    {
        // A computed property is not part of what was read.
        if (member.Get is null || (member.Set is null && member.AssociatedParameter is null))
        {
            return [];
        }

        var (value, at) = (member.Get(owner), $"{path}.{member.Name}");
        var faults = ParameterFaults(owner, member, value, at);
        // Only a collection needs the declared nullability, which is costly to read.
        var declared =
            value is IEnumerable and not string && member.AttributeProvider is PropertyInfo property ? nullability.Create(property) : null;
        return value is null ? faults : faults.Concat(Of(value, at, declared));
    }

    /// <summary>An annotation on a record's positional parameter is in the schema, but Validator looks at properties only.</summary>
    private static IEnumerable<string> ParameterFaults(object owner, JsonPropertyInfo member, object? value, string path)
    {
        if (
            member.AssociatedParameter?.AttributeProvider is not { } parameter
            || !parameter.IsDefined(typeof(ValidationAttribute), inherit: true)
        )
        {
            return [];
        }

        var results = new List<ValidationResult>();
        var annotations = parameter.GetCustomAttributes(inherit: true).OfType<ValidationAttribute>();
        Validator.TryValidateValue(value, new ValidationContext(owner) { DisplayName = member.Name }, results, annotations);
        return results.Select(result => $"{path}: {result.ErrorMessage}");
    }

    private IEnumerable<string> OfItem(object? item, string path, JsonTypeInfo collection, NullabilityInfo? declared)
    {
        var element = declared?.ElementType ?? declared?.GenericTypeArguments.LastOrDefault();
        // The nullability of a top-level collection's items is not known at run time; only its own classes are then taken to exclude null.
        var excludesNull = element is null
            ? collection.ElementType is { IsValueType: false } type && AgentJson.Options.GetTypeInfo(type).Kind != JsonTypeInfoKind.None
            : element.ReadState == NullabilityState.NotNull;
        return item is not null ? Of(item, path, element)
            : excludesNull ? [$"{path}: null is not allowed here."]
            : [];
    }

    private static IEnumerable<(object? Value, string Path)> Items(object collection, string path) =>
        collection switch
        {
            // Keys are content, which a failure's detail does not repeat.
            IDictionary map => map.Values.Cast<object?>().Select((value, index) => (value, $"{path}[entry {index}]")),
            IEnumerable list => list.Cast<object?>().Select((value, index) => (value, $"{path}[{index}]")),
            _ => [],
        };
}
