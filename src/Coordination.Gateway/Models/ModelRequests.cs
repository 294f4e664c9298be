using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Makes the request <c>model</c>: one HTTP request of the program's own model client, as a journaled call.</summary>
internal sealed class ModelRequests(ModelBackends backends) : IRequestHandler
{
    /// <summary>A program can choose neither the account nor the credentials.</summary>
    private static readonly string[] ForwardedHeaders = ["anthropic-beta", "anthropic-version", "openai-beta"];

    public bool TryMake(RemoteRequest request)
    {
        if (request.Op != "model")
        {
            return false;
        }

        request.Await(CallAsync(request), body => new { body });
        return true;
    }

    /// <summary>Sends a live stream's parts as they arrive, and returns the rest of the provider's text.</summary>
    private static async Task<string> StreamAsync(RemoteRequest request, WireRequest wire, IChatClient model, List<AIContent> contents)
    {
        var (sent, body) = (0, (string?)null);
        await foreach (var update in model.GetStreamingResponseAsync(wire.Messages(), wire.Options(), request.Token))
        {
            contents.AddRange(update.Contents.OfType<FunctionCallContent>());
            body ??= RecordedBody.Read(update.AdditionalProperties);
            // A recorded answer has a finish reason. Text without one is what the program saw before it cancelled the stream.
            var part = update switch
            {
                { RawRepresentation: WirePart live } => live.Text,
                { RawRepresentation: null, FinishReason: null, Text: not "" } => StreamOpening.Of(wire.Format, update.Text),
                _ => "",
            };
            if (part is not "")
            {
                sent += part.Length;
                request.Send("part", new() { ["text"] = part });
            }
        }

        return body![sent..];
    }

    private static IEnumerable<(string, string)> HeadersOf(JsonElement json) =>
        from header in json.Value("headers").AsMembers()
        where ForwardedHeaders.Contains(header.Name, StringComparer.OrdinalIgnoreCase)
        let value = header.Value.ToString()
        select value.All(c => c is >= ' ' and <= '~') ? (header.Name, value) : throw JsonMembers.Invalid(header.Name, "printable ASCII");

    private async Task<string> CallAsync(RemoteRequest request)
    {
        var json = request.Json;
        var wire = new WireRequest(WireFormat.Named(json.Text("format")), json.Text("body")) { Headers = [.. HeadersOf(json)] };
        using var model = request.Context.Model(backends.ClientFor(json.Text("backend"), wire));
        List<AIContent> contents = [];
        string body;
        if (wire.IsStreamed)
        {
            body = await StreamAsync(request, wire, model, contents);
        }
        else
        {
            var response = await model.GetResponseAsync(wire.Messages(), wire.Options(), request.Token);
            contents.AddRange(response.Messages.SelectMany(message => message.Contents));
            body = RecordedBody.Read(response.AdditionalProperties)!;
        }

        OpenToolCalls.Of(request).Note(contents);
        return body;
    }
}
