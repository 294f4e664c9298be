using Coordination.AspNetCore;
using Coordination.Workers;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Translates the routes for conversations into calls of <see cref="ToolConversations"/>.</summary>
internal sealed class ConversationRoutes(
    ToolCatalog catalog,
    ToolConversations conversations,
    ToolRuns runs,
    ToolRunReads reads,
    RunRoutes runRoutes,
    StreamLimit streams,
    KeySpellings spellings,
    TimeProvider time
)
{
    public const int MaxPage = 100;
    public const int DefaultPage = 50;

    public async Task<IResult> SendAsync(HttpContext http)
    {
        var (started, token) = (time.GetTimestamp(), http.RequestAborted);
        var conversation = await OpenAsync(http);
        var (wait, body) = (ApiRequests.Wait(http.Request, conversation.Tool), await ApiRequests.TurnAsync(http.Request));
        var id =
            body.Id
            ?? await spellings.ChooseAsync(
                conversation.Caller,
                $"turns {conversation.Stored}",
                ApiRequests.FurtherKey(http.Request)!,
                key => conversations.KnowsMessageAsync(conversation, key, token),
                token
            );
        var turn = await conversations.SendAsync(conversation, id, body.Input ?? ApiRequests.NoInput, [.. body.Labels ?? []], token);
        ApiRun? run = null;
        try
        {
            var state = await runs.StateAsync(conversation.Caller, $"{turn.RunId}", wait - time.GetElapsedTime(started), token);
            run = await runRoutes.ViewAsync(http, state);
            turn = await conversations.FindByMessageAsync(conversation, turn.MessageId, token) ?? turn;
        }
        catch (Exception error) when (error is ToolRefusal { Code: RefusalCode.NotFound } || Unavailability.Is(error))
        {
            // The turn is stored, and it outlives its run.
        }
        http.Response.Headers.Location = $"{RequestPath.Above(http.Request, 5)}/runs/{turn.RunId}";
        return Results.Json(ApiTurn.Of(turn, run), ApiJson.Options, statusCode: turn.EndedAt is null ? 202 : 200);
    }

    public async Task<IResult> ListAsync(HttpContext http)
    {
        var conversation = await OpenAsync(http);
        var (before, limit) = (
            ApiRequests.Number(http.Request, "before", 1, int.MaxValue),
            ApiRequests.Number(http.Request, "limit", 1, MaxPage)
        );
        var turns = await conversations.TurnsAsync(conversation, before, limit ?? DefaultPage, http.RequestAborted);
        if (turns.Count > 0)
            await conversations.NoteReadAsync(conversation.Caller, conversation.Tool, http.RequestAborted);
        return Results.Json(new ApiTurnList([.. turns.Select(turn => ApiTurn.Of(turn, run: null))]), ApiJson.Options);
    }

    public Task<IResult> FollowAsync(HttpContext http) =>
        FeedEndpoint.OpenAsync(
            http,
            async (_, after) =>
            {
                var conversation = await OpenAsync(http);
                streams.Enter(http);
                try
                {
                    var events = conversations.WatchAsync(conversation, after);
                    return new FeedStream(token =>
                        CustomerEvents.OfAsync(events, question => MayAnswerAsync(conversation.Caller, question, token), token)
                    );
                }
                catch (FormatException invalid)
                {
                    throw new ToolRefusal(RefusalCode.InvalidRequest, invalid.Message);
                }
            }
        );

    public async Task<IResult> DeleteAsync(HttpContext http) =>
        await conversations.DeleteAsync(await OpenAsync(http), http.RequestAborted)
            ? Results.NoContent()
            : throw new ToolRefusal(RefusalCode.NotFound, "There is no such conversation.");

    /// <summary>With shared keys, the turn may be another caller's.</summary>
    private async Task<bool> MayAnswerAsync(Caller caller, FeedEvent question, CancellationToken cancellationToken) =>
        await reads.FindRootAsync(question.RunId, cancellationToken) is { } turn
        && await runs.MayAnswerAsync(caller, turn, question.QuestionId, cancellationToken);

    private Task<CallerConversation> OpenAsync(HttpContext http) =>
        conversations.OpenAsync(
            Caller.Of(http),
            catalog.Get(RequestPath.Parameter(http, "name")),
            RequestPath.Parameter(http, "key"),
            http.RequestAborted
        );
}
