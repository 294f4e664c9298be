using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Makes the request <c>model</c>: one HTTP request of the program's own model client, as a journaled call.</summary>
internal sealed class ModelRequests(ModelBackends backends) : IRequestHandler
{
    public bool TryMake(RemoteRequest request)
    {
        if (request.Op != "model")
        {
            return false;
        }

        request.Await(CallAsync(request), answer => answer);
        return true;
    }

    public bool TryRecognize(RemoteRequest request) => request.Op == "model" && RecognizedCalls.TryRecognize(request);

    public void Describe(RemoteExecution execution, JsonObject start) => start["checksAnswers"] = true;

    private static ClientOptions OptionsOf(RemoteRequest request)
    {
        var (options, session) = (ClientOptions.Read(request.Json), request.Context.Session);
        if (options.Timeout is null || session.Defaults.HonorsClientOptions)
        {
            return options;
        }

        session.Warn("The gateway has ignored the timeout of a model's client. The defaults 0.6 apply it.");
        return options with { Timeout = null };
    }

    private static void Refuse(EffectSession session, string refusal) =>
        session.Warn(
            session.Defaults.HonorsClientOptions
                ? throw new PermanentFailure(refusal)
                : $"The gateway has dropped an option of a model's client. {refusal}"
        );

    /// <summary>
    /// A framework answers some calls itself: a handoff, a call of an unknown tool, and a call of a wrapped tool with
    /// invalid arguments. A function that has run inside a call is part of that call's recorded result.
    /// </summary>
    /// <returns>The ids of the tool calls that the prompt closes; null if a tool was reported, which every replay must do again.</returns>
    private static List<string>? ReportUnjournaledTools(RemoteRequest request, WireRequest wire)
    {
        if (!wire.Format.Generates || EffectScope.Current is not null)
        {
            return [];
        }

        var (tools, answered) = OpenToolCalls.Of(request).Unjournaled(wire.Messages());
        if (tools is [])
        {
            return answered;
        }

        var unwrapped = tools
            .Intersect(wire.Options().Tools?.Select(tool => tool.Name) ?? [])
            .Except(request.Json.Texts("wrappedTools"))
            .Where(name => !request.Context.Session.Settings.IsPureTool(name))
            .ToList();
        foreach (var name in unwrapped.Select(name => Text.Bounded(name, 100)))
        {
            request.Context.Session.Unrecorded.Repeated(
                $"The tool '{name}' has run outside the journal, so a replay runs it again. Wrap its function with ctx.tool. "
                    + $"If that is harmless, give the agent the option tools, with '{name}' as 'pure'."
            );
        }

        return unwrapped is [] ? answered : null;
    }

    private static byte[] BodyOf(RemoteRequest request) =>
        request.Recorded is { Body.Summary: var summary }
            ? JsonMarshal.GetRawUtf8Value(summary).ToArray()
            : request.Body ?? Encoding.UTF8.GetBytes(request.Json.Text("body"));

    private async Task<Answer> CallAsync(RemoteRequest request)
    {
        var (json, session) = (request.Json, request.Context.Session);
        var bytes = BodyOf(request);
        var wire = new WireRequest(WireFormat.Named(json.Text("format")), bytes, request.Execution.State(() => new KnownMessages()));
        ToolContainment.RequireExempt(session, wire.ToolsOtherThan(json.Texts("guardedTools")));
        var options = OptionsOf(request);
        var userAgent = options.Headers.FirstOrDefault(header => header.Name == "user-agent").Value;
        if (session.Defaults.JudgesOfferedTools)
        {
            OfferedTools.RequirePure(
                session,
                wire.Functions(userAgent).Except(json.Texts("wrappedTools")),
                "Wrap its function with ctx.tool under this name, before the model is called. "
                    + "If it only calls the context or has no function, name it as 'pure' in the agent's option tools."
            );
        }

        ToolScopes.Refuse(
            session,
            wire.FunctionsWithParameters().Intersect(json.Texts("unscopedTools")),
            "Name the arguments that identify its effect in its option scope. If one effect per step is right, set its option once."
        );
        if (BatchedEmbeddings.Of(request, wire, bytes, backends.IsScripted) is { } batches)
        {
            var joined = await batches.CallAsync(batch => ModelFor(request, new WireCall(batch, options)));
            return new(joined.Body, joined.RequestId, IsStream: false);
        }

        var answered = ReportUnjournaledTools(request, wire);
        var relay = new StreamRelay(request, wire, keepsEvents: session.Defaults.HonorsClientOptions);
        var call = new WireCall(wire, options)
        {
            Schema = session.Defaults.RepairsStructuredOutput ? wire.AnswerSchema : null,
            Check = json.Flag("check") && wire.Format.Generates ? new ProgramCheck(request, wire, userAgent).JudgeAsync : null,
            Seen = session.Defaults.HonorsClientOptions ? relay.Seen : null,
            Digest = request.Body is null || answered is null ? null : (RecognizedCalls.DigestOf(request), wire.Summary(answered)),
            Recorded = request.Recorded,
        };
        using var model = ModelFor(request, call);
        List<AIContent> contents = [];
        RecordedBody body;
        if (wire.IsStreamed)
        {
            body = await relay.RunAsync(model, contents);
        }
        else
        {
            var response = await model.GetResponseAsync(wire.Messages(), wire.Options(), request.Token);
            contents.AddRange(response.Messages.SelectMany(message => message.Contents));
            body = RecordedBody.Read(response.AdditionalProperties)!;
        }

        OpenToolCalls.Of(request).Note(contents);
        return new(body.Body, body.RequestId, wire.IsStreamed);
    }

    private IChatClient ModelFor(RemoteRequest request, WireCall call)
    {
        var (json, session) = (request.Json, request.Context.Session);
        Action<string> refuse = refusal => Refuse(session, refusal);
        return request.Context.Model(
            json.Member("backend") is null && json.TextOrNull("address") is { } address
                ? backends.ClientAt(address, call, session.Defaults, refuse)
                : backends.ClientFor(json.Text("backend"), call, session.Defaults, refuse)
        );
    }

    /// <summary>The value of the request.</summary>
    private sealed record Answer(string Body, string? RequestId, bool IsStream);
}
