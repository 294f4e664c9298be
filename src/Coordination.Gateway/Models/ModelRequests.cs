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

    /// <summary>
    /// A framework answers some calls itself: a handoff, a call of an unknown tool, and a call of a wrapped tool with
    /// invalid arguments. A function that has run inside a call is part of that call's recorded result.
    /// </summary>
    private static void ReportUnjournaledTools(RemoteRequest request, WireRequest wire)
    {
        if (EffectScope.Current is not null || OpenToolCalls.Of(request).Unjournaled(wire.Messages()) is not [_, ..] tools)
        {
            return;
        }

        var harmless = request
            .Execution.Agent.Value("tools")
            .AsMembers()
            .Where(tool => tool.Value.ValueEquals("pure"))
            .Select(tool => tool.Name);
        var unwrapped = tools
            .Intersect(wire.Options().Tools?.Select(tool => tool.Name) ?? [])
            .Except([.. harmless, .. request.Json.Texts("wrappedTools")]);
        foreach (var name in unwrapped.Select(name => Text.Bounded(name, 100)))
        {
            request.Execution.Unrecorded.Repeated(
                $"The tool '{name}' has run outside the journal, so a replay runs it again. Wrap its function with ctx.tool. "
                    + $"If that is harmless, give the agent the option tools, with '{name}' as 'pure'."
            );
        }
    }

    private async Task<string> CallAsync(RemoteRequest request)
    {
        var json = request.Json;
        var wire = new WireRequest(WireFormat.Named(json.Text("format")), json.Text("body")) { Headers = [.. HeadersOf(json)] };
        ReportUnjournaledTools(request, wire);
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
