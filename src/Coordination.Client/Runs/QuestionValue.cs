using System.Text.Encodings.Web;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>Writes a question's subject or default answer for people to read. Pure.</summary>
internal static class QuestionValue
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Returns indented JSON, in which no value can pose as another member. It is not escaped for HTML or a terminal.</summary>
    public static string? TextOf(JsonElement? value) => value is { } json ? JsonSerializer.Serialize(json, Readable) : null;
}
