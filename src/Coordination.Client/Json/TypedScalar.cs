using System.Text.Json;

namespace Coordination.Client;

/// <summary>A number, text, time or id that is declared as <see cref="object"/>, with the name of its type in the namespace <c>System</c>.</summary>
internal sealed record TypedScalar(string Type, JsonElement Value)
{
    /// <summary>Returns null for any other value, and for a number that JSON cannot write.</summary>
    public static TypedScalar? Of(object? value) =>
        value?.GetType() is { IsEnum: false } type && PlainValues.IsScalar(type)
            ? ValueLoss.Try(() => new TypedScalar(type.Name, JsonSerializer.SerializeToElement(value)))
            : null;

    public object? Restore() =>
        typeof(object).Assembly.GetType($"System.{Type}") is { } type && PlainValues.IsScalar(type) ? Value.Deserialize(type) : Value;
}
