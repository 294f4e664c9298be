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

        if (format == WireFormat.OpenAIChat)
            await context.Response.WriteAsync("data: [DONE]\n\n", token);

        async Task WriteAsync(object data)
        {
            var json = JsonSerializer.SerializeToNode(data)!;
            var name = format is WireFormat.OpenAIResponses or WireFormat.Anthropic ? $"event: {json.Type()}\n" : "";
            var text = reply.Rewrite(json.ToJsonString());
            await context.Response.WriteAsync(format == WireFormat.Ollama ? $"{text}\n" : $"{name}data: {text}\n\n", token);
            await context.Response.Body.FlushAsync(token);
        }
    }
}
