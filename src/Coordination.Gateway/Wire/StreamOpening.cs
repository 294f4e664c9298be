using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Writes the beginning of a stream. Of a stream that was cancelled under the defaults 0.5, the history has only the text that the program saw.</summary>
internal static class StreamOpening
{
    public static string Of(WireFormat format, string text)
    {
        var quoted = JsonSerializer.Serialize(text);
        const string InPart = """ "item_id":"","output_index":0,"content_index":0 """;
        return format == WireFormat.Chat
                ? $$$"""data: {"id":"","object":"chat.completion.chunk","created":0,"model":"","choices":[{"index":0,"delta":{"role":"assistant","content":{{{quoted}}}}}]}"""
                    + "\n\n"
            : format == WireFormat.Responses
                ? Event("response.created", """ "response":{"id":"","object":"response","created_at":0,"model":"","output":[]} """)
                    + Event(
                        "response.output_item.added",
                        """ "output_index":0,"item":{"id":"","type":"message","role":"assistant","content":[]} """
                    )
                    + Event("response.content_part.added", InPart + """, "part":{"type":"output_text","text":"","annotations":[]} """)
                    + Event("response.output_text.delta", $"""{InPart}, "logprobs":[],"delta":{quoted} """)
            : Event(
                "message_start",
                """ "message":{"id":"","type":"message","role":"assistant","model":"","content":[],"usage":{"input_tokens":0,"output_tokens":0}} """
            )
                + Event("content_block_start", """ "index":0,"content_block":{"type":"text","text":""} """)
                + Event("content_block_delta", $$""" "index":0,"delta":{"type":"text_delta","text":{{quoted}} } """);
    }

    private static string Event(string type, string members) => $"event: {type}\ndata: {{\"type\":\"{type}\",{members}}}\n\n";
}
