using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Store;

/// <summary>The parts of a message that no query filters on, stored as JSON in one column.</summary>
internal sealed record MessageMeta
{
    public IReadOnlyDictionary<string, string>? Headers { get; init; }
    public Guid? CorrelationId { get; init; }
    public Guid? ConversationId { get; init; }
    public Guid? InitiatorId { get; init; }
    public Guid? RequestId { get; init; }
    public string? SourceAddress { get; init; }
    public string? ResponseAddress { get; init; }
    public string? FaultAddress { get; init; }
    public bool? Urgent { get; init; }

    private static readonly MessageMeta Empty = new();

    public static string? Write(OutgoingMessage message)
    {
        var meta = new MessageMeta
        {
            Headers = message.Headers.Count > 0 ? message.Headers : null,
            CorrelationId = message.CorrelationId,
            ConversationId = message.ConversationId,
            InitiatorId = message.InitiatorId,
            RequestId = message.RequestId,
            SourceAddress = message.SourceAddress,
            ResponseAddress = message.ResponseAddress,
            FaultAddress = message.FaultAddress,
            Urgent = message.Urgent ? true : null,
        };
        return meta == Empty ? null : JsonSerializer.Serialize(meta, MessageMetaJson.Default.MessageMeta);
    }

    /// <summary>Parses the column. A team can store any text; invalid JSON yields no headers, so that message is parked and blocks no other.</summary>
    public static MessageMeta Read(string? json)
    {
        try
        {
            var meta = json is null ? null : JsonSerializer.Deserialize(json, MessageMetaJson.Default.MessageMeta);
            return meta is null || meta.Headers?.Values.Any(value => value is null) is true ? Empty : meta;
        }
        catch (JsonException)
        {
            return Empty;
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(MessageMeta))]
internal sealed partial class MessageMetaJson : JsonSerializerContext;
