using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>
/// Writes the input of a typed step without its unset optional members. A new optional member then changes neither the plan's hash nor what an
/// older agent receives.
/// </summary>
internal static class ContractInput
{
    private static readonly JsonSerializerOptions WithoutUnset = Omitting(IsUnset);
    private static readonly JsonSerializerOptions WithoutDefaults = Omitting(IsDeclaredDefault);

    /// <summary>Returns the shortest form from which the agent reads the same value. A null property with an initializer, for example, must be written.</summary>
    public static JsonElement Of(object? value, Type type)
    {
        var whole = WholeJson.Of(value, type);
        foreach (var options in (JsonSerializerOptions[])[WithoutUnset, WithoutDefaults])
        {
            var shorter = WholeJson.Of(value, type, options);
            if (JsonElement.DeepEquals(shorter, whole) || IsReadAs(shorter, whole, type))
            {
                return shorter;
            }
        }

        return whole;
    }

    /// <summary>Whether the member is an optional constructor parameter that has its default value.</summary>
    public static bool IsDeclaredDefault(JsonPropertyInfo member, object? value) =>
        member is { IsRequired: false, AssociatedParameter: { HasDefaultValue: true } parameter }
        && Equals(parameter.DefaultValue ?? DefaultOf(member.PropertyType), value);

    private static bool IsUnset(JsonPropertyInfo member, object? value) =>
        IsDeclaredDefault(member, value)
        || (value is null && member is { IsRequired: false, AssociatedParameter: null or { IsMemberInitializer: true } });

    private static object? DefaultOf(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null ? RuntimeHelpers.GetUninitializedObject(type) : null;

    /// <summary>Whether the type reads the shorter JSON as the value whose JSON is <paramref name="whole"/>.</summary>
    /// <remarks>It reads without <see cref="StackOrder"/>, as earlier releases did, because plans' hashes and turns' ids depend on its answer.</remarks>
    public static bool IsReadAs(JsonElement shorter, JsonElement whole, Type type)
    {
        try
        {
            return JsonElement.DeepEquals(WholeJson.Of(shorter.Deserialize(type, AgentJson.Reading), type), whole);
        }
        catch (Exception error) when (error is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return false;
        }
    }

    private static JsonSerializerOptions Omitting(Func<JsonPropertyInfo, object?, bool> isOmitted) =>
        new(AgentJson.Options)
        {
            TypeInfoResolver = new DefaultJsonTypeInfoResolver
            {
                Modifiers =
                {
                    type =>
                    {
                        foreach (var member in type.Properties.Where(member => member.ShouldSerialize is null))
                        {
                            member.ShouldSerialize = (_, value) => !isOmitted(member, value);
                        }
                    },
                },
            },
        };
}
