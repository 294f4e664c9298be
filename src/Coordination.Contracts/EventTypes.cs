namespace Coordination.Contracts;

/// <summary>
/// The names of domain events: <c>Namespace:Type</c>, with a <c>+</c> before a nested type. The colon distinguishes them from endpoint
/// names.
/// </summary>
internal static class EventTypes
{
    public const int MaxEvents = 20;
    public const int MaxBytes = 32 * 1024;

    public static bool IsValid(string name) =>
        name.Length <= 200 && name.Split(':') is { Length: 2 } parts && parts[0].Split('.').Concat(parts[1].Split('+')).All(IsIdentifier);

    private static bool IsIdentifier(string part) =>
        part.Length > 0 && part.All(c => c is (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '_');
}
