using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>The exception that a call's function has thrown, as the journal stores it in the result of the failed outcome.</summary>
/// <param name="Thrown">Its class, text and data. Only the language that has written it reads it.</param>
/// <param name="IsUnexplained">Whether the library could not tell from the exception if another call may succeed.</param>
internal sealed record RecordedError(JsonElement? Thrown, bool IsUnexplained)
{
    private const int MaxBytes = 32 * 1024;

    /// <summary>Whether an irreversible function was refused, and has not declared that it has executed nothing else.</summary>
    [JsonPropertyName(JournalKind.UndeclaredMember), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUndeclared { get; init; }

    public static RecordedError? Read(byte[]? json) =>
        json is null ? null : JsonSerializer.Deserialize<RecordedError>(json, JsonSerializerOptions.Web);

    public byte[] Write() =>
        JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web) is { Length: <= MaxBytes } json
            ? json
            : (this with { Thrown = null }).Write();

    /// <summary>Describes a .NET exception as a <see cref="DotNetException"/>.</summary>
    public static JsonElement Describe(Exception error) =>
        JsonSerializer.SerializeToElement(DotNetException.Of(error, room: MaxBytes - 1024), JsonSerializerOptions.Web);

    /// <summary>Returns a copy of a .NET exception; null if this program lacks its class, or the class has changed.</summary>
    public Exception? Restore()
    {
        try
        {
            return Thrown?.Deserialize<DotNetException>(JsonSerializerOptions.Web)?.Restore();
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
