using Coordination.AspNetCore;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Translates the routes for runs into calls of <see cref="ToolRuns"/>.</summary>
internal sealed class RunRoutes(
    ToolCatalog catalog,
    ToolRuns runs,
    ToolSchedules schedules,
    ToolRunReads reads,
    StreamLimit streams,
    KeySpellings spellings
)
{
    public async Task<IResult> StartAsync(HttpContext http)
    {
        var tool = catalog.Get(RequestPath.Parameter(http, "name"));
        var body = await ApiRequests.RunAsync(http.Request);
        var request = new ToolRequest(ApiRequests.Key(http.Request), body.Input ?? ApiRequests.NoInput)
        {
            Labels = [.. body.Labels ?? []],
            Title = ToolRequest.TitleOf(http.Request.Headers[Caller.KeyHeader], [.. body.Labels ?? []]),
            StartAt = body.StartAt,
            Limits = new RequestedLimits(body.Budget, body.DeadlineMs, body.Calls, body.Retry),
        };
        var wait = ApiRequests.Wait(http.Request, tool);
        var run = await runs.StartAsync(Caller.Of(http), tool, request, wait, http.RequestAborted, spellings);
        http.Response.Headers.Location = $"{RequestPath.Above(http.Request, 3)}/runs/{run.Id}";
        return Results.Json(await ViewAsync(http, run), ApiJson.Options, statusCode: run.Outcome is null ? 202 : 200);
    }

    public async Task<IResult> GetAsync(HttpContext http)
    {
        var run = await runs.StateAsync(Caller.Of(http), IdOf(http), ApiRequests.Wait(http.Request), http.RequestAborted);
        return Results.Json(await ViewAsync(http, run), ApiJson.Options);
    }

    public async Task<IResult> ListAsync(HttpContext http)
    {
        var (caller, request) = (Caller.Of(http), http.Request);
        var tool = request.Query.TryGetValue("agent", out var name) ? catalog.Get(name) : null;
        var requester = caller.Requester;
        if (request.Query.TryGetValue("schedule", out var key))
        {
            var entry = tool ?? throw new ToolRefusal(RefusalCode.InvalidRequest, "The parameter schedule needs the parameter agent.");
            var schedule = await schedules.OpenAsync(caller, entry, key.ToString(), AuditKind.ScheduleRead, http.RequestAborted);
            requester = ScheduleRuns.Requester(schedule.Name);
            caller = caller with { ChosenTenant = schedule.Tenant };
        }
        var query = new RunListQuery(
            requester,
            tool?.Name,
            ApiRequests.Word(request, "status", RunStatuses.All),
            RunListQuery.PlaceOf(request.Query["cursor"]),
            ApiRequests.Number(request, "limit", 1, ConversationRoutes.MaxPage) ?? ConversationRoutes.DefaultPage
        );
        var (page, next) = await runs.ListAsync(caller, query, http.RequestAborted);
        return Results.Json(new ApiRunList([.. page.Select(ApiRunSummary.Of)], next), ApiJson.Options);
    }

    public async Task<IResult> ShownAsync(HttpContext http) =>
        await runs.ShownAsync(Caller.Of(http), IdOf(http), RequestPath.Parameter(http, "name"), http.RequestAborted) is { } value
            ? Results.Json(new ApiShownValue(value), ApiJson.Options)
            : Results.NoContent();

    public Task<IResult> FollowAsync(HttpContext http) =>
        FeedEndpoint.OpenAsync(
            http,
            async (client, after) =>
            {
                var caller = Caller.Of(http);
                var run = await runs.OwnAsync(caller, IdOf(http), http.RequestAborted);
                streams.Enter(http);
                return await client.CheckFeedAsync(run.Id, after, http.RequestAborted) switch
                {
                    FeedCheck.BadCursor => throw new ToolRefusal(RefusalCode.InvalidRequest, "The cursor is not from this run's feed."),
                    FeedCheck.Ended => Results.NoContent(),
                    _ => new FeedStream(token =>
                        CustomerEvents.OfAsync(
                            client.WatchAsync(run.Id, after, token),
                            question => runs.MayAnswerAsync(caller, run, question.QuestionId, token),
                            token
                        )
                    ),
                };
            }
        );

    public async Task<IResult> AnswerAsync(HttpContext http)
    {
        var caller = Caller.Of(http);
        var run = await runs.OwnAsync(caller, IdOf(http), http.RequestAborted);
        var body = await ApiRequests.AnswerAsync(http.Request);
        await runs.RequireAnswerableAsync(caller, run, body.QuestionId, http.RequestAborted);
        return
            await runs.AnswerAsync(
                caller,
                IdOf(http),
                question => IsMeant(question) ? body.Answer : null,
                http.RequestAborted,
                http.Features.Get<RequestKey>()
            ) > 0
            ? Results.Accepted()
            : throw new ToolRefusal(
                RefusalCode.QuestionClosed,
                "The question is not open. It was answered, has expired, or was never asked."
            );

        bool IsMeant(RunQuestion question) =>
            (question.RunId, question.StepId, question.Asked.QuestionId, question.Key)
            == (body.RunId ?? run.Id, body.StepId, body.QuestionId, body.Key ?? question.Key);
    }

    public async Task<IResult> AnswerBallotAsync(HttpContext http)
    {
        var body = await ApiRequests.BallotAnswerAsync(http.Request);
        await runs.AnswerBallotAsync(Caller.Of(http), IdOf(http), body.BallotId, body.Option, body.Note, http.RequestAborted);
        return Results.NoContent();
    }

    public async Task<IResult> SendAsync(HttpContext http)
    {
        var body = await ApiRequests.MessageAsync(http.Request);
        var id = body.Id ?? await MessageIdAsync(http);
        var receipt = await runs.SendAsync(Caller.Of(http), IdOf(http), body.Name, body.Payload, id, http.RequestAborted);
        return Results.Json(new ApiMessageReceipt(receipt.Id, receipt.IsRepeat), ApiJson.Options, statusCode: 202);
    }

    public async Task<IResult> CancelAsync(HttpContext http)
    {
        await runs.CancelAsync(Caller.Of(http), IdOf(http), http.RequestAborted);
        return Results.Accepted();
    }

    /// <summary>Omits the cost and the waits during an outage, because the caller of an accepted run needs its id.</summary>
    public async Task<ApiRun> ViewAsync(HttpContext http, ToolRun run)
    {
        try
        {
            var waits = run.EndedAt is null ? await reads.WaitsAsync(run.Id, http.RequestAborted) : [];
            return ApiRun.Of(
                run,
                run.Outcome?.Cost ?? await reads.CostAsync(run.Id, http.RequestAborted),
                ApiWait.Of(waits, Caller.Of(http).Viewer)
            );
        }
        catch (Exception error) when (Unavailability.Is(error))
        {
            return ApiRun.Of(run, cost: null, waits: []);
        }
    }

    /// <summary>Returns the id that the request's key gives a message; null without a key.</summary>
    private async Task<string?> MessageIdAsync(HttpContext http)
    {
        if (ApiRequests.FurtherKey(http.Request) is not { } sent)
            return null;
        var (caller, token) = (Caller.Of(http), http.RequestAborted);
        var run = await runs.OwnAsync(caller, IdOf(http), token);
        return ApiRequests.MessageIdOf(await spellings.ChooseAsync(caller, $"messages {run.Id}", sent, IsStoredAsync, token));

        Task<bool> IsStoredAsync(string key) => runs.HasMessageAsync(run, ApiRequests.MessageIdOf(key), token);
    }

    private static string IdOf(HttpContext http) => RequestPath.Parameter(http, "id");
}
