using System.Text.Json;

namespace Coordination.Client;

/// <summary>Where a file stops being JSON, and why, in a line.</summary>
internal static class JsonFault
{
    public static string In(string file, JsonException fault)
    {
        // The reader adds the place to its reason, and advice for programmers.
        var reason = fault.Message.Split(" LineNumber:")[0].Replace(" Change the reader options.", "", StringComparison.Ordinal);
        var position = fault.LineNumber is null ? "" : $"line {fault.LineNumber + 1}, byte {fault.BytePositionInLine + 1}: ";
        return $"{file} is not JSON: {position}{reason}";
    }
}
