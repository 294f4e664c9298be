using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Store;

/// <summary>
/// The failed attempts of a message at one endpoint, in order. Beyond <see cref="Most"/> attempts, only the first and the last ones are
/// retained, which leaves a gap in the numbering.
/// </summary>
internal static class AttemptList
{
    public const int First = 10;
    public const int Last = 10;
    public const int Most = First + Last;

    /// <summary>Appends later attempts, continuing the numbering of the earlier ones.</summary>
    public static IReadOnlyList<FailedAttempt> Then(this IReadOnlyList<FailedAttempt> earlier, IReadOnlyList<FailedAttempt> later)
    {
        var count = Count(earlier);
        return Bounded([.. earlier, .. later.Select(attempt => attempt with { Number = count + attempt.Number })]);
    }

    /// <summary>Returns the total number of attempts, including omitted ones.</summary>
    public static int Count(IReadOnlyList<FailedAttempt> attempts) => attempts.Count == 0 ? 0 : attempts[^1].Number;

    public static string? Write(IReadOnlyList<FailedAttempt> attempts) =>
        attempts.Count == 0 ? null : JsonSerializer.Serialize(attempts, AttemptListJson.Default.IReadOnlyListFailedAttempt);

    /// <summary>Parses the list. A team can store any text, so invalid JSON counts as an empty list.</summary>
    public static IReadOnlyList<FailedAttempt> Read(string? json)
    {
        try
        {
            var attempts = json is null ? null : JsonSerializer.Deserialize(json, AttemptListJson.Default.IReadOnlyListFailedAttempt);
            return attempts is not null && attempts.All(attempt => attempt?.Code is not null) ? attempts : [];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    private static IReadOnlyList<FailedAttempt> Bounded(IReadOnlyList<FailedAttempt> attempts) =>
        attempts.Count <= Most ? attempts : [.. attempts.Take(First), .. attempts.TakeLast(Last)];
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(IReadOnlyList<FailedAttempt>))]
internal sealed partial class AttemptListJson : JsonSerializerContext;
