using System.ComponentModel;

namespace Coordination.Store;

/// <summary>What a setting's value must look like, in words.</summary>
internal static class SettingKind
{
    /// <summary>What is wrong with a value that cannot be of this type; null when it can, or when a text does not tell.</summary>
    public static string? Fault(Type type, string? value)
    {
        var kind = Nullable.GetUnderlyingType(type) ?? type;
        if (value is null || Words(kind) is not { } words)
            return null;
        try
        {
            return TypeDescriptor.GetConverter(kind).ConvertFromInvariantString(value) is null ? $"must be {words}" : null;
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException or OverflowException or NotSupportedException)
        {
            return $"must be {words}";
        }
    }

    private static string? Words(Type kind) =>
        kind == typeof(TimeSpan) ? "a duration as hours:minutes:seconds, for example 00:00:30"
        : kind == typeof(bool) ? "true or false"
        : kind == typeof(int) || kind == typeof(long) ? "a whole number"
        : kind == typeof(double) ? "a number such as 0.5"
        : kind.IsEnum ? $"one of {string.Join(", ", Enum.GetNames(kind))}"
        : null;
}
