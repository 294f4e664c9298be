using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Makes the requests that start another run: <c>child</c>, <c>start</c> and <c>vote</c>. Like <see cref="ContextRequests"/>, each advances its flow.</summary>
internal static class RunRequests
{
    public static bool TryAwait(RemoteRequest request)
    {
        switch (request.Op)
        {
            case "child":
                request.Await(ChildAsync(request), output => Checked(request, output));
                return true;
            case "start":
                request.Await(StartAsync(request), runId => runId);
                return true;
            case "vote":
                request.Await(VoteAsync(request), result => result);
                return true;
            default:
                return false;
        }
    }

    private static Task<JsonElement> ChildAsync(RemoteRequest request)
    {
        var (json, name) = (request.Json, request.Json.Text("name"));
        var input = InputOf(json, $"the child run '{Text.Bounded(name, 100)}'");
        return request.Context.CallAsync(name, RemoteContracts.Of(json), input, RunSettings.Of(json), request.Token);
    }

    private static Task<Guid> StartAsync(RemoteRequest request)
    {
        var json = request.Json;
        var plan = PlanBuilder.OneStep(RemoteContracts.Of(json), InputOf(json, "a run"), RunSettings.Of(json));
        var options = new SubmitOptions { Detached = json.Choice("detached"), IdempotencyKey = json.TextOrNull("key") };
        return request.Context.SubmitAsync(plan, options, request.Token);
    }

    private static Task<VoteOutput> VoteAsync(RemoteRequest request)
    {
        var json = request.Json;
        return request.Context.VoteAsync(
            json.Text("name"),
            json.Text("policy"),
            json.Text("question"),
            json.Member("subject"),
            json.Texts("options"),
            request.Token
        );
    }

    private static JsonElement InputOf(JsonElement json, string run) =>
        json.Member("input") is { ValueKind: not JsonValueKind.Object }
            ? throw new ArgumentException($"The input of {run} must be an object.", nameof(json))
            : json.Value("input");

    private static JsonElement Checked(RemoteRequest request, JsonElement output)
    {
        var session = request.Context.Session;
        if (session.Defaults.CheckOutputsInSdks && SchemaMatch.Renaming(output, request.Json.Items("outputSchemas")) is { } notice)
        {
            session.WarnOrRefuse($"The output of the child run '{Text.Bounded(request.Json.Text("name"), 100)}' may be misread. {notice}");
        }

        return output;
    }
}
