using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Coordination.Testing.Providers.Wire;

/// <summary>One server-sent event of a provider.</summary>
/// <param name="Data">Its JSON.</param>
/// <param name="IsWord">It carries a word of the answer's text.</param>
/// <param name="Finishes">It carries the finish reason.</param>
internal sealed record StreamEvent(object Data, bool IsWord = false, bool Finishes = false);

/// <summary>Sends an answer as server-sent events, at the script's pace and with its fault.</summary>
internal static class EventStream
{
    public static async Task SendAsync(HttpContext context, ModelRequest request, JsonNode answer, Reply reply)
    {
        var (format, token, words) = (request.Format, context.RequestAborted, 0);
        context.Response.ContentType = "text/event-stream";
        // Kestrel closes the connection of a response that is too short, and unlike an abort, that loses no data.
        context.Response.ContentLength = reply.Ending == StreamEnding.Cut ? int.MaxValue : null;
        var hasTerminator = reply.Ending != StreamEnding.WithoutTerminator;
        foreach (
            var next in reply.FailsInsideSuccess ? [new(Errors.AsEvent(format, answer))] : StreamEvents.Of(request, answer, reply.Report)
        )
        {
            if (next.IsWord && reply.BeforeWord is { } pace)
                await pace(words, token);
            if (reply.Breaks is var (how, after) && (next.Finishes || (next.IsWord && words == after)))
            {
                if (how == StreamFault.ErrorEvent)
                    await WriteAsync(StreamEvents.Error(format));
                if (how == StreamFault.Reset)
                    context.Abort();
                return;
            }

            words += next.IsWord ? 1 : 0;
            await WriteAsync(next.Data);
        }

        if (format == WireFormat.OpenAIChat && hasTerminator)
            await context.Response.WriteAsync("data: [DONE]\n\n", token);
        if (reply.Ending == StreamEnding.KeptOpen)
            await Task.Delay(Timeout.Infinite, token);

        async Task WriteAsync(object data)
        {
            var json = JsonSerializer.SerializeToNode(data)!;
            if (!hasTerminator && json.Type() == "message_stop")
                return;
            var name = format is WireFormat.OpenAIResponses or WireFormat.Anthropic ? $"event: {json.Type()}\n" : "";
            var text = reply.Rewrite(json.ToJsonString());
            await context.Response.WriteAsync(format == WireFormat.Ollama ? $"{text}\n" : $"{name}data: {text}\n\n", token);
            await context.Response.Body.FlushAsync(token);
        }
    }
}
