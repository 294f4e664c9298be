using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Coordination.Api;

/// <summary>A route, with what the OpenAPI document says about it.</summary>
internal sealed record ApiRoute(string Method, string Path, string Id, string Summary, Func<HttpContext, Task<IResult>> Handle)
{
    /// <summary>The names of its query and header parameters.</summary>
    public IReadOnlyList<string> Parameters { get; init; } = [];
    public Type? Request { get; init; }
    public Type? Response { get; init; }
    public IReadOnlyList<int> Statuses { get; init; } = [200];
    public bool IsStream { get; init; }

    /// <summary>Answers a request whose <c>Idempotency-Key</c> has taken effect. Null if the route changes nothing, or uses the key itself.</summary>
    public Func<HttpContext, Task<IResult>>? Repeat { get; init; }
}

/// <summary>The table of routes, from which both the endpoints and the OpenAPI document are made.</summary>
internal sealed class ApiRoutes(
    ToolCatalog catalog,
    RunRoutes runs,
    ConversationRoutes conversations,
    ScheduleRoutes schedules,
    RequestKeys keys,
    KeySpellings spellings
)
{
    private const string Conversation = "/agents/{name}/conversations/{key}";
    private const string Schedule = "/agents/{name}/schedules/{key}";
    private const string DocumentPath = "/openapi.json";

    public IReadOnlyList<ApiRoute> All =>
        [
            new("GET", "/agents", "listAgents", "Lists the agents that the caller may use.", ListAsync) { Response = typeof(ApiAgentList) },
            new(
                "POST",
                "/agents/{name}/runs",
                "startRun",
                "Starts a run. The status is 200 if it has ended, even if it has failed.",
                runs.StartAsync
            )
            {
                Parameters = ["wait"],
                Request = typeof(ApiRunRequest),
                Response = typeof(ApiRun),
                Statuses = [200, 202],
            },
            new("GET", "/runs", "listRuns", "Lists the caller's runs, or those of a schedule.", runs.ListAsync)
            {
                Parameters = ["agent", "status", "schedule", "limit", "cursor"],
                Response = typeof(ApiRunList),
            },
            new("GET", "/runs/{id}", "getRun", "Returns a run.", runs.GetAsync) { Parameters = ["wait"], Response = typeof(ApiRun) },
            new(
                "GET",
                "/runs/{id}/state/{name}",
                "getState",
                "Returns a value that the run shows. The status is 204 if it has shown none.",
                runs.ShownAsync
            )
            {
                Response = typeof(ApiShownValue),
                Statuses = [200, 204],
            },
            new("GET", "/runs/{id}/events", "followRun", "Streams a run's feed. The status is 204 after its last event.", runs.FollowAsync)
            {
                Parameters = ["after", "Last-Event-ID"],
                Statuses = [200, 204],
                IsStream = true,
            },
            new("POST", "/runs/{id}/answers", "answerQuestion", "Answers a question of the run or of a child run.", runs.AnswerAsync)
            {
                Request = typeof(ApiAnswerRequest),
                Repeat = Accepted,
                Statuses = [202],
            },
            new(
                "POST",
                "/runs/{id}/ballot-answers",
                "answerBallot",
                "Answers a ballot of the run or of a child run. The status is 204 once the answer counts.",
                runs.AnswerBallotAsync
            )
            {
                Request = typeof(ApiBallotAnswerRequest),
                Repeat = NoContent,
                Statuses = [204],
            },
            new("POST", "/runs/{id}/messages", "sendMessage", "Sends a message to the run.", runs.SendAsync)
            {
                Request = typeof(ApiMessageRequest),
                Response = typeof(ApiMessageReceipt),
                Statuses = [202],
            },
            new("POST", "/runs/{id}/cancel", "cancelRun", "Requests cancellation, unless the run has ended.", runs.CancelAsync)
            {
                Repeat = Accepted,
                Statuses = [202],
            },
            new(
                "POST",
                $"{Conversation}/turns",
                "sendTurn",
                "Sends the next turn. The status is 200 if it has ended.",
                conversations.SendAsync
            )
            {
                Parameters = ["wait"],
                Request = typeof(ApiTurnRequest),
                Response = typeof(ApiTurn),
                Statuses = [200, 202],
            },
            new("GET", $"{Conversation}/turns", "listTurns", "Returns the latest turns.", conversations.ListAsync)
            {
                Parameters = ["before", "limit"],
                Response = typeof(ApiTurnList),
            },
            new("GET", $"{Conversation}/events", "followConversation", "Streams the feed of all turns.", conversations.FollowAsync)
            {
                Parameters = ["after", "Last-Event-ID"],
                IsStream = true,
            },
            new(
                "DELETE",
                Conversation,
                "deleteConversation",
                "Deletes a conversation and cancels its open turns.",
                conversations.DeleteAsync
            )
            {
                Repeat = NoContent,
                Statuses = [204],
            },
            new("PUT", Schedule, "putSchedule", "Adds or replaces a schedule. It needs the role operator.", schedules.PutAsync)
            {
                Request = typeof(ApiScheduleRequest),
                Repeat = schedules.GetAsync,
                Response = typeof(ApiSchedule),
            },
            new("GET", Schedule, "getSchedule", "Returns a schedule.", schedules.GetAsync) { Response = typeof(ApiSchedule) },
            new("DELETE", Schedule, "deleteSchedule", "Deletes a schedule. Its runs continue.", schedules.DeleteAsync)
            {
                Repeat = NoContent,
                Statuses = [204],
            },
        ];

    public void Map(RouteGroupBuilder api)
    {
        foreach (var route in All)
            api.MapMethods(route.Path, [route.Method], (HttpRequest request) => HandleAsync(route, request.HttpContext));
        api.MapGet(DocumentPath, (HttpRequest request) => DescribeAsync(request.HttpContext));
        // The gate answers preflight requests, which have no credentials. Other paths below the prefix may be the application's.
        foreach (var path in (string[])["/agents/{**rest}", "/runs/{**rest}", DocumentPath])
            api.Map(path, NoRoute).WithOrder(int.MaxValue - 1).AllowAnonymous();
    }

    /// <summary>Each of these changes may be made twice at once, except for an answer, which therefore commits the key itself.</summary>
    private async Task<IResult> HandleAsync(ApiRoute route, HttpContext http)
    {
        if (route.Repeat is null || ApiRequests.FurtherKey(http.Request) is not { } given)
            return await route.Handle(http);
        var content = route.Request is null ? "" : InputIdentity.Of(await RequestBody.ReadAsync(http.Request));
        var (caller, target) = (Caller.Of(http), $"{route.Method} {http.Request.Path}");
        var key = await KeyOfAsync(await spellings.ChooseAsync(caller, target, given, IsStoredAsync, http.RequestAborted));
        if (await keys.IsRepeatAsync(key, http.RequestAborted))
            return await route.Repeat(http);
        http.Features.Set(key);
        try
        {
            var result = await route.Handle(http);
            await keys.RememberAsync(key);
            return result;
        }
        catch (ToolRefusal refusal) when (refusal.Code == RefusalCode.QuestionClosed)
        {
            // A concurrent repeat may have answered.
            if (await keys.IsRepeatAsync(key, http.RequestAborted))
                return await route.Repeat(http);
            throw;
        }

        Task<RequestKey> KeyOfAsync(string spelling) => keys.OfAsync(caller, target, spelling, content, http.RequestAborted);

        async Task<bool> IsStoredAsync(string spelling) =>
            await keys.ContentAsync(await KeyOfAsync(spelling), http.RequestAborted) is not null;
    }

    private static Task<IResult> Accepted(HttpContext http) => Task.FromResult(Results.Accepted());

    private static Task<IResult> NoContent(HttpContext http) => Task.FromResult(Results.NoContent());

    private static IResult NoRoute(HttpRequest request) =>
        ApiProblem.ResultOf(request.HttpContext, new ToolRefusal(RefusalCode.NotFound, "There is no route with this method and path."));

    private async Task<IResult> ListAsync(HttpContext http) =>
        Results.Json(new ApiAgentList([.. (await ServedAsync(http)).Select(ApiAgent.Of)]), ApiJson.Options);

    private async Task<IResult> DescribeAsync(HttpContext http) =>
        Results.Json(new ApiDocument(All).Build(RequestPath.Above(http.Request, 1), await ServedAsync(http)), ApiJson.Options);

    private Task<IReadOnlyList<ResolvedTool>> ServedAsync(HttpContext http) =>
        catalog.ResolveAsync(tool => tool.Admits(Caller.Of(http).Viewer), http.RequestAborted);
}
