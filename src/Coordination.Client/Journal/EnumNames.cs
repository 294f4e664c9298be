namespace Coordination.Client;

/// <summary>Converts enum members to their stored names.</summary>
internal static class EnumNames
{
    public static string Of<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();
}
