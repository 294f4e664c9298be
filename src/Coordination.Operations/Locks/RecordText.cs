using System.Text.Encodings.Web;
using System.Text.Json;

namespace Coordination.Operations;

/// <summary>Formats a record's value for people. Pure.</summary>
internal static class RecordText
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Indented(string json)
    {
        try
        {
            return JsonSerializer.Serialize(JsonElement.Parse(json), Readable);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            // A team can store any JSON text through the database function, however deep.
            return json;
        }
    }
}
