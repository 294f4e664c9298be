using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>A member of a call's result that does not survive the journal. Pure.</summary>
/// <param name="Pointer">The member, as a JSON pointer.</param>
internal sealed record ResultLoss(string Pointer)
{
    private const string Prefix = "JSON does not restore ";
    private const string Remedy =
        "Make the member public and give it a setter, list its type with [JsonDerivedType], mark it [JsonIgnore], or return a record of plain values.";

    /// <summary>How the call's outcome records the loss.</summary>
    public string Detail => Text.Bounded(Prefix + Pointer, 500);

    public static ResultLoss? In(string? detail) =>
        detail?.StartsWith(Prefix, StringComparison.Ordinal) is true ? new(detail[Prefix.Length..]) : null;

    /// <summary>Returns the first member that reading the result's JSON would lose or change.</summary>
    public static ResultLoss? Of<T>(T result, byte[] json)
    {
        try
        {
            if (result is null || AgentJson.Options.GetTypeInfo(typeof(T)).Kind == JsonTypeInfoKind.None)
            {
                return null;
            }

            var written = JsonElement.Parse(json);
            var differences = Differences(written, WholeJson.Of(AgentJson.Read<T>(written, ReadRules.Tolerant.Json)), "").ToList();
            // A member that is computed from the clock differs between any two writes.
            var changing = differences.Count == 0 ? [] : Differences(written, WholeJson.Of(result), "");
            return differences.Except(changing, StringComparer.Ordinal).FirstOrDefault() is { } pointer ? new(pointer) : Unwritten(result);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The result cannot be read at all, which its reader reports.
            return null;
        }
    }

    /// <summary>Returns the first member in which a copy, which another serializer has made, differs from its original.</summary>
    public static ResultLoss? Between(object original, Func<object> copy)
    {
        try
        {
            var whole = WholeJson.Identifying(original);
            var differences = Differences(whole, WholeJson.Identifying(copy()), "");
            var changing = Differences(whole, WholeJson.Identifying(original), "");
            return differences.Except(changing, StringComparer.Ordinal).FirstOrDefault() is { } pointer ? new(pointer) : null;
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException or JsonException or ArgumentException)
        {
            // The receiver may have a type of its own that can be read.
            return null;
        }
    }

    /// <summary>Returns the first member that the value's JSON lacks.</summary>
    public static ResultLoss? Unwritten<T>(T value) =>
        OmittedMembers.Of(value, typeof(T), withUnreadable: true).Find(member => !member.IsReadable) is { } omitted
            ? new($"/{string.Join('/', [.. omitted.Owner, omitted.Name])}")
            : null;

    /// <summary>Whether the type still has the member, and still reads another value for it than the journal has.</summary>
    public bool Persists<T>(JsonElement recorded, T restored) =>
        JsonPointer.Find(recorded, Pointer) is { } before
        && JsonPointer.Find(WholeJson.Of(restored), Pointer) is { } now
        && !JsonElement.DeepEquals(before, now);

    public string Describe(string tool) => $"A replay cannot restore the member {Pointer} of the result of {tool}. {Remedy}";

    public string DescribeInOutput() => $"The step's output lacks the member {Pointer}, which JSON does not carry. {Remedy}";

    public PermanentFailure ToFailure(string tool) => new(Describe(tool), ReasonCode.ContractInvalid);

    private static IEnumerable<string> Differences(JsonElement before, JsonElement after, string pointer) =>
        (before.ValueKind, after.ValueKind) switch
        {
            _ when JsonElement.DeepEquals(before, after) => [],
            (JsonValueKind.Object, JsonValueKind.Object) => before
                .EnumerateObject()
                .SelectMany(member =>
                    after.TryGetProperty(member.Name, out var other)
                        ? Differences(member.Value, other, Child(pointer, member.Name))
                        : [Child(pointer, member.Name)]
                ),
            (JsonValueKind.Array, JsonValueKind.Array) when before.GetArrayLength() == after.GetArrayLength() => before
                .EnumerateArray()
                .Zip(after.EnumerateArray())
                .SelectMany((pair, index) => Differences(pair.First, pair.Second, $"{pointer}/{index}")),
            _ => [pointer],
        };

    private static string Child(string pointer, string name) =>
        $"{pointer}/{name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}";
}
