using System.Text.Json;

namespace Coordination.Api;

/// <summary>
/// Writes the chunks of the AI SDK's UI message stream that turn the message which a page has into the stored one. Pure. A stream can only append parts
/// and update some of them, so any other change withdraws the whole message, which is one step, and sends it again.
/// </summary>
/// <param name="shown">The parts that the page has at the start.</param>
internal sealed class UiChunks(IReadOnlyList<UiPart> shown)
{
    private const string TextId = "text";

    private readonly List<string> chunks = [];
    private IReadOnlyList<UiPart> sent = shown;
    private bool isInText;

    public static string Error(string text) => Json(new { type = "error", errorText = text });

    public static string Start(Guid runId, object? messageMetadata) =>
        Json(
            new
            {
                type = "start",
                messageId = runId,
                messageMetadata,
            }
        );

    public IReadOnlyList<string> ChangeTo(IReadOnlyList<UiPart> parts)
    {
        if (
            sent.Count > parts.Count
            || sent.Index().Any(had => !CanBecome(had.Item, parts[had.Index], isLast: had.Index == sent.Count - 1))
        )
        {
            Add(new { type = "reset-step" });
            (sent, isInText) = ([], false);
        }
        foreach (var (index, part) in parts.Index())
        {
            var had = sent.ElementAtOrDefault(index);
            if (had is null)
                EndText();
            if (had != part)
                Write(part, had);
        }
        sent = parts;
        return Take();
    }

    /// <summary>Ends the message with a finish reason, or with an error.</summary>
    public IReadOnlyList<string> End(string finishReason, string? error, object? messageMetadata)
    {
        EndText();
        if (error is null)
        {
            Add(
                new
                {
                    type = "finish",
                    finishReason,
                    messageMetadata,
                }
            );
            chunks.Add("[DONE]");
        }
        else
        {
            if (messageMetadata is not null)
                Add(new { type = "message-metadata", messageMetadata });
            chunks.Add(Error(error));
        }
        return Take();
    }

    private static bool CanBecome(UiPart had, UiPart part, bool isLast) =>
        (had, part) switch
        {
            (UiPart.Text before, UiPart.Text after) => isLast
                ? after.Value.StartsWith(before.Value, StringComparison.Ordinal)
                : before == after,
            (UiPart.Tool before, UiPart.Tool after) => before.Id == after.Id,
            (UiPart.Data before, UiPart.Data after) => (before.Type, before.Id) == (after.Type, after.Id),
            _ => had == part,
        };

    private void Write(UiPart part, UiPart? had)
    {
        switch (part)
        {
            case UiPart.Text text:
                if (!isInText)
                    Add(new { type = "text-start", id = TextId });
                isInText = true;
                Add(
                    new
                    {
                        type = "text-delta",
                        id = TextId,
                        delta = text.Value[((had as UiPart.Text)?.Value.Length ?? 0)..],
                    }
                );
                break;
            case UiPart.Reasoning reasoning:
                Add(new { type = "reasoning-start", reasoning.Id });
                Add(
                    new
                    {
                        type = "reasoning-delta",
                        reasoning.Id,
                        delta = reasoning.Value,
                    }
                );
                Add(new { type = "reasoning-end", reasoning.Id });
                break;
            case UiPart.Tool tool:
                WriteTool(tool);
                break;
            default:
                Add(part.Stored());
                break;
        }
    }

    private void WriteTool(UiPart.Tool tool)
    {
        var (toolCallId, providerExecuted) = (tool.Id, !tool.IsOpen);
        Add(
            new
            {
                type = "tool-input-available",
                toolCallId,
                toolName = tool.Name,
                dynamic = true,
                providerExecuted,
                input = JsonElement.Parse(tool.Input),
            }
        );
        if (tool.Output is { } output)
            Add(
                new
                {
                    type = "tool-output-available",
                    toolCallId,
                    output = JsonElement.Parse(output),
                    providerExecuted,
                }
            );
        else if (tool.Error is { } errorText)
            Add(
                new
                {
                    type = "tool-output-error",
                    toolCallId,
                    errorText,
                    providerExecuted,
                }
            );
    }

    private void EndText()
    {
        if (isInText)
            Add(new { type = "text-end", id = TextId });
        isInText = false;
    }

    private void Add(object chunk) => chunks.Add(Json(chunk));

    private string[] Take()
    {
        string[] taken = [.. chunks];
        chunks.Clear();
        return taken;
    }

    private static string Json(object chunk) => JsonSerializer.Serialize(chunk, ApiJson.Options);
}
