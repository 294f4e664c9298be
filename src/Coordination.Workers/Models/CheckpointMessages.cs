using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Writes the chat messages anywhere in a checkpoint as a conversation stores them, with the results of tools and the provider's own items. A step
/// that continues at the checkpoint then sends the prompts that it sent before.
/// </summary>
internal sealed class CheckpointMessages : ICheckpointFormat
{
    public static readonly CheckpointMessages Instance = new();

    private static readonly JsonSerializerOptions Options = WithMessages();

    /// <summary>How the serializer on this thread writes and reads a message.</summary>
    [ThreadStatic]
    private static Func<ChatMessage, string>? write;

    [ThreadStatic]
    private static Func<JsonElement, ChatMessage>? read;

    public byte[]? Write<T>(T value, string subject, EffectSession session)
    {
        Queue<ChatMessage> messages = [];
        var outline = value is JsonElement ? null : ValueLoss.Try(() => Serialize(value, Collect));
        if (outline is null || messages.Count == 0)
        {
            return null;
        }

        // The copy has the original's messages, so the check sees only what lies around them.
        if (
            value is not (ChatMessage or ChatMessage[] or List<ChatMessage>)
            && ValueLoss.Between(value!, typeof(T), () => Deserialize<T>(outline, _ => messages.Dequeue()), OutlineOf) is { } loss
        )
        {
            session.WarnOrRefuse(loss.Describe(subject));
        }

        return StoredValue.Written(
            value,
            typeof(T),
            subject,
            () => Serialize(value, message => StoredMessages.Write([message], session.Conversations))
        );

        string Collect(ChatMessage message)
        {
            messages.Enqueue(message);
            return "[]";
        }

        static JsonElement OutlineOf(object? one) => JsonElement.Parse(Serialize((T)one!, _ => "[]"));
    }

    public T Read<T>(byte[] json, EffectSession session) =>
        Deserialize<T>(json, stored => StoredMessages.Read(stored.GetRawText(), session.Conversations).Single());

    private static byte[] Serialize<T>(T value, Func<ChatMessage, string> writeMessage)
    {
        try
        {
            write = writeMessage;
            return JsonSerializer.SerializeToUtf8Bytes(value, Options);
        }
        finally
        {
            write = null;
        }
    }

    private static T Deserialize<T>(byte[] json, Func<JsonElement, ChatMessage> readMessage)
    {
        try
        {
            read = readMessage;
            return AgentJson.Read<T>(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = Options.MaxDepth }), Options)!;
        }
        finally
        {
            read = null;
        }
    }

    private static JsonSerializerOptions WithMessages()
    {
        // A message has its own depth, in addition to that of the value around it.
        var options = new JsonSerializerOptions(AgentJson.Reading) { MaxDepth = 128 };
        options.Converters.Insert(0, new Converter());
        return options;
    }

    private sealed class Converter : JsonConverter<ChatMessage>
    {
        public override ChatMessage Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            read!(JsonElement.ParseValue(ref reader).GetProperty(CheckpointPieces.MessageMember));

        public override void Write(Utf8JsonWriter writer, ChatMessage value, JsonSerializerOptions options)
        {
            writer.WriteStartObject();
            writer.WritePropertyName(CheckpointPieces.MessageMember);
            writer.WriteRawValue(write!(value), skipInputValidation: true);
            writer.WriteEndObject();
        }
    }
}
