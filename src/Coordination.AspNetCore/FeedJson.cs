using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Workers;

namespace Coordination.AspNetCore;

/// <summary>The wire format of a feed's events, independent of the application's JSON settings.</summary>
internal static class FeedJson
{
    // The default encoder escapes everything but printable ASCII, so an event is one line and has no terminal escapes.
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter<FeedEventKind>(JsonNamingPolicy.CamelCase) },
    };

    public static string Of(FeedEvent item) => JsonSerializer.Serialize(item, Options);
}
