using System.Globalization;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api;

/// <summary>Serves conversations to the AI SDK's <c>useChat</c>. A turn is two messages: the user's, and the assistant's, which has the id of the run.</summary>
internal sealed class ChatEndpoints(
    ToolCatalog catalog,
    ToolConversations conversations,
    ToolRuns runs,
    TurnQueue queue,
    ChatReads reads,
    ChatRevisions revisions,
    ChatStream stream,
    StreamLimit streams,
    ReleaseDefaults? defaults = null
)
{
    public static void Add(IServiceCollection services) =>
        services
            .AddSingleton<TurnStream>()
            .AddSingleton<TurnQueue>()
            .AddSingleton<ChatStream>()
            .AddSingleton<ChatReads>()
            .AddSingleton<ChatRevisions>()
            .AddSingleton<ChatEndpoints>();

    public static void Map(RouteGroupBuilder api)
    {
        var chat = ((IEndpointRouteBuilder)api).ServiceProvider.GetRequiredService<ChatEndpoints>();
        api.MapGet("/agents/{name}/chat", (HttpRequest request) => chat.ListChatsAsync(request.HttpContext));
        api.MapPost("/agents/{name}/chat", (HttpRequest request) => chat.SendAsync(request.HttpContext));
        api.MapGet("/agents/{name}/chat/{key}/stream", (HttpRequest request) => chat.ResumeAsync(request.HttpContext));
        api.MapGet("/agents/{name}/chat/{key}/messages", (HttpRequest request) => chat.ListAsync(request.HttpContext));
    }

    private async Task<IResult> SendAsync(HttpContext http)
    {
        var (request, token) = (UiRequest.Read(await RequestBody.ReadAsync(http.Request, ChatText.SendLess)), http.RequestAborted);
        var conversation = await OpenAsync(http, request.ChatId);
        streams.Enter(http);
        if (!request.IsAnswer)
        {
            var input = ChatText.InputOf(conversation.Tool, request.Text, request.Files);
            conversation = WithBody(conversation, request);
            var (id, drop) = await revisions.PrepareAsync(conversation, request, input, token);
            var turn = await conversations.SendAsync(conversation, id, input, labels: null, token, drop);
            return Respond(http, conversation, turn.RunId, shown: [], queued: turn.Status == TurnStatus.Queued ? turn : null);
        }

        if (
            !Guid.TryParse(request.MessageId, out var runId)
            || await conversations.FindByRunAsync(conversation.Caller, conversation.Tool, runId, token) is not var (found, continued)
            || found.Stored != conversation.Stored
        )
            throw new ToolRefusal(RefusalCode.NotFound, "The conversation has no such message.");
        // Each question has its own key, so a repeated answer cannot answer the next one.
        await runs.AnswerAsync(conversation.Caller, $"{runId}", request.AnswerTo, token, precedingText: request.Text);
        return Respond(http, conversation, runId, request.Parts, queued: continued.Status == TurnStatus.Queued ? continued : null);
    }

    /// <summary>Earlier releases ignored a page's body, so without the new defaults a large one is still ignored.</summary>
    private CallerConversation WithBody(CallerConversation conversation, UiRequest request)
    {
        if (StoredRequest.Fits(StoredRequest.Of(conversation.Caller.IdentityFor(conversation.Tool), request.Body)))
            return conversation with { Caller = conversation.Caller with { PageBody = request.Body } };
        return defaults?.MarksChatMessages is true ? throw new ToolRefusal(RefusalCode.TooLarge, StoredRequest.TooLarge) : conversation;
    }

    /// <summary>Repeats the current turn from its beginning. If all have ended it repeats the last one, because the page may have missed its end.</summary>
    private async Task<IResult> ResumeAsync(HttpContext http)
    {
        var (conversation, token) = (await OpenAsync(http, RequestPath.Parameter(http, "key")), http.RequestAborted);
        if (await reads.TurnsAsync(conversation, before: null, token, limit: 1) is not ([var turn], _))
            return Results.NoContent();
        streams.Enter(http);
        var running = await queue.RunningBeforeAsync(conversation, turn, token);
        // The sender of the queued turn may have lost its connection.
        if (running is not null && turn.Status == TurnStatus.Queued && defaults?.InterruptsQuestions is true)
            await queue.PassAsync(conversation, turn, token);
        return Respond(http, conversation, (running ?? turn).RunId, shown: [], queued: null);
    }

    private async Task<IResult> ListAsync(HttpContext http)
    {
        var (conversation, token) = (await OpenAsync(http, RequestPath.Parameter(http, "key")), http.RequestAborted);
        var number = TurnBefore(http.Request);
        // The version is read first, so that it is never newer than the messages.
        var (version, isAsking) = await reads.VersionAsync(conversation, token);
        if (http.Request.Query["version"] == version)
            return Results.NoContent();
        var (turns, before) = await reads.TurnsAsync(conversation, number, token);
        if (turns.Count > 0)
            await conversations.NoteReadAsync(conversation.Caller, conversation.Tool, token);
        List<object> messages = [];
        foreach (var turn in turns)
            messages.AddRange(await reads.MessagesAsync(conversation.Tool, turn, token));
        var running = turns.FirstOrDefault(turn => turn.EndedAt is null)?.RunId;
        return Results.Json(
            new Dictionary<string, object?>(StringComparer.Ordinal)
            {
                ["messages"] = messages,
                ["before"] = before,
                ["version"] = version,
                ["running"] = running,
                ["asking"] = isAsking,
            },
            ApiJson.Options
        );
    }

    private static int? TurnBefore(HttpRequest request) =>
        !request.Query.TryGetValue("before", out var given) ? null
        : int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var before) ? before
        : throw new ToolRefusal(RefusalCode.InvalidRequest, "The parameter before must be the number of a turn.");

    private async Task<IResult> ListChatsAsync(HttpContext http)
    {
        // Any key checks the caller's access to the entry.
        var any = await OpenAsync(http, "list");
        DateTimeOffset? before =
            !http.Request.Query.TryGetValue("before", out var given) ? null
            : DateTimeOffset.TryParse(given, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? time.ToUniversalTime()
            : throw new ToolRefusal(RefusalCode.InvalidRequest, "The parameter before must be the member before of the previous page.");
        return Results.Json(await reads.ChatsAsync(any.Caller, any.Tool, before, http.RequestAborted), ApiJson.Options);
    }

    private TurnResponse Respond(
        HttpContext http,
        CallerConversation conversation,
        Guid runId,
        IReadOnlyList<UiPart> shown,
        StoredTurn? queued
    )
    {
        http.Response.Headers["X-Vercel-AI-UI-Message-Stream"] = "v1";
        return new TurnResponse(token => stream.FollowAsync(conversation, runId, shown, queued, token), UiChunks.Error);
    }

    private async Task<CallerConversation> OpenAsync(HttpContext http, string? key)
    {
        var conversation = await conversations.OpenAsync(
            Caller.Of(http),
            catalog.Get(RequestPath.Parameter(http, "name")),
            key,
            http.RequestAborted
        );
        return conversation.Tool.Chat is null
            ? throw new ToolRefusal(RefusalCode.NotFound, "This agent serves no chat. Its entry needs the member chat.")
            : conversation;
    }
}
