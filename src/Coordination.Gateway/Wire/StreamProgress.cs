using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>One server-sent event.</summary>
/// <param name="Text">Its lines, as the provider has sent them.</param>
/// <param name="Payload">Its data.</param>
/// <param name="Json">Its data as JSON, which is undefined if it is none.</param>
internal sealed record ServerEvent(string Text, string Payload, JsonElement Json)
{
    public string? Type => Json.At("type").AsString();

    public bool IsError =>
        Type is "error" or "response.failed" || Json.At("error").ValueKind is JsonValueKind.Object or JsonValueKind.String;

    /// <summary>Whether a part of its JSON is missing.</summary>
    public bool IsDamaged => Payload.StartsWith('{') && Json.ValueKind == JsonValueKind.Undefined;

    public bool HasUsage => Json.At("usage").ValueKind == JsonValueKind.Object;

    /// <summary>Whether it has something that an agent may want to show, as opposed to the frame around an answer.</summary>
    public bool HasContent =>
        Type switch
        {
            null => Json.At("choices")
                .AsItems()
                .SelectMany(choice => choice.At("delta").AsMembers())
                .Any(member => member.Name != "role" && $"{member.Value}" is not ("" or "[]" or "{}")),
            "content_block_start" => Json.At("content_block").At("type").AsString() is not ("text" or "thinking"),
            "message_start"
            or "content_block_stop"
            or "ping"
            or "keepalive"
            or "response.created"
            or "response.queued"
            or "response.in_progress" => false,
            var other => other.Split('.')[^1] is not ("added" or "done"),
        };
}

/// <summary>Decides from a stream's events whether its answer is complete, whatever the connection does. Pure.</summary>
/// <param name="choices">The number of choices that the request asks for.</param>
internal sealed class StreamProgress(long choices)
{
    private readonly HashSet<long> begun = [];
    private readonly HashSet<long> finished = [];
    private bool hasFailed;

    /// <summary>Whether the protocol's last event has arrived.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>
    /// Whether every choice has finished. After the last event, a server may also have ignored <c>n</c>, or be one that
    /// never sends a finish reason.
    /// </summary>
    public bool IsComplete =>
        !hasFailed && begun.Count > 0 && (HasEnded ? finished.Count == 0 || finished.Count == begun.Count : finished.Count >= choices);

    public void Read(ServerEvent next)
    {
        foreach (var choice in next.Json.At("choices").AsItems())
        {
            Note(choice.At("index").AsInteger() ?? 0, choice.At("finish_reason").AsString());
        }

        var isResponse = next.Type is "response.completed" or "response.incomplete" or "response.done";
        if (isResponse || next.Type is "content_block_stop" or "message_delta")
        {
            Note(0, isResponse ? next.Json.At("response").At("status").AsString() : next.Json.At("delta").At("stop_reason").AsString());
        }

        hasFailed |= next.IsError;
        HasEnded |= hasFailed || isResponse || next.Type == "message_stop" || next.Payload.StartsWith("[DONE]", StringComparison.Ordinal);
    }

    private void Note(long choice, string? reason)
    {
        begun.Add(choice);
        if (!string.IsNullOrEmpty(reason))
        {
            finished.Add(choice);
            hasFailed |= AnswerReader.FinishOf(reason) is null;
        }
    }
}
