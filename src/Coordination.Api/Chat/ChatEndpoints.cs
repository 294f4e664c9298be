using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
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
    TurnStream turns,
    StreamLimit streams,
    TimeProvider time
)
{
    private const int PageTurns = 50;
    private static readonly TimeSpan QueueInterval = TimeSpan.FromMilliseconds(500);

    public static void Add(IServiceCollection services) => services.AddSingleton<TurnStream>().AddSingleton<ChatEndpoints>();

    public static void Map(RouteGroupBuilder api)
    {
        var chat = ((IEndpointRouteBuilder)api).ServiceProvider.GetRequiredService<ChatEndpoints>();
        api.MapPost("/agents/{name}/chat", (HttpRequest request) => chat.SendAsync(request.HttpContext));
        api.MapGet("/agents/{name}/chat/{key}/stream", (HttpRequest request) => chat.ResumeAsync(request.HttpContext));
        api.MapGet("/agents/{name}/chat/{key}/messages", (HttpRequest request) => chat.ListAsync(request.HttpContext));
    }

    /// <summary>An edit repeats a message's id with another text, so the conversation refuses it.</summary>
    private async Task<IResult> SendAsync(HttpContext http)
    {
        var (request, token) = (UiRequest.Read(await RequestBody.ReadAsync(http.Request)), http.RequestAborted);
        var conversation = await OpenAsync(http, request.ChatId);
        streams.Enter(http);
        if (!request.IsAnswer)
        {
            var input = ChatText.InputOf(conversation.Tool, request.Text);
            var turn = await conversations.SendAsync(conversation, request.MessageId, input, labels: null, token);
            return Respond(http, conversation, turn.RunId, queued: turn.Status == TurnStatus.Queued ? turn : null);
        }

        if (
            !Guid.TryParse(request.MessageId, out var runId)
            || (await conversations.FindByRunAsync(conversation.Caller, conversation.Tool, runId, token))?.Conversation.Stored
                != conversation.Stored
        )
            throw new ToolRefusal(RefusalCode.NotFound, "The conversation has no such message.");
        // Each question has its own key, so a repeated answer cannot answer the next one.
        await runs.AnswerAsync(
            conversation.Caller,
            $"{runId}",
            open => request.Questions.FirstOrDefault(one => one.Key == open.Key)?.Answer,
            token
        );
        return Respond(http, conversation, runId, continued: request);
    }

    /// <summary>Repeats the current turn from its beginning. If all have ended it repeats the last one, because the page may have missed its end.</summary>
    private async Task<IResult> ResumeAsync(HttpContext http)
    {
        var conversation = await OpenAsync(http, RequestPath.Parameter(http, "key"));
        if (await conversations.TurnsAsync(conversation, before: null, limit: 1, http.RequestAborted) is not [var turn])
            return Results.NoContent();
        streams.Enter(http);
        return Respond(http, conversation, (await RunningBeforeAsync(conversation, turn, http.RequestAborted) ?? turn).RunId);
    }

    private async Task<IResult> ListAsync(HttpContext http)
    {
        var conversation = await OpenAsync(http, RequestPath.Parameter(http, "key"));
        var before = int.MaxValue;
        if (
            http.Request.Query.TryGetValue("before", out var given)
            && !int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out before)
        )
            throw new ToolRefusal(RefusalCode.InvalidRequest, "The parameter before must be the number of a turn.");
        var page = await conversations.TurnsAsync(conversation, before, PageTurns, http.RequestAborted);
        if (page.Count > 0)
            await conversations.NoteReadAsync(conversation, http.RequestAborted);
        return Results.Json(
            new
            {
                messages = page.SelectMany(turn => MessagesOf(conversation.Tool, turn)),
                before = page is [{ Number: > 1 } first, ..] ? first.Number : (int?)null,
            },
            JsonSerializerOptions.Web
        );
    }

    /// <summary>A turn without a reply has an empty message, whose place a resumed stream takes.</summary>
    private static object[] MessagesOf(ServedTool tool, StoredTurn turn)
    {
        var reply = turn.Reply is null ? "" : ChatText.ReplyOf(tool, JsonElement.Parse(turn.Reply));
        return
        [
            new
            {
                id = turn.MessageId,
                role = "user",
                parts = PartsOf(ChatText.MessageOf(tool, JsonElement.Parse(turn.Input))),
            },
            new
            {
                id = turn.RunId,
                role = "assistant",
                parts = reply.Length == 0 ? [] : PartsOf(reply),
            },
        ];

        static object[] PartsOf(string text) =>
            [
                new
                {
                    type = "text",
                    text,
                    state = "done",
                },
            ];
    }

    private TurnResponse Respond(
        HttpContext http,
        CallerConversation conversation,
        Guid runId,
        UiRequest? continued = null,
        StoredTurn? queued = null
    )
    {
        http.Response.Headers["X-Vercel-AI-UI-Message-Stream"] = "v1";
        return new TurnResponse(ChunksAsync, UiChunks.Error);

        async IAsyncEnumerable<string> ChunksAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            foreach (var chunk in UiChunks.Start(runId, continued?.Questions ?? []))
                yield return chunk;
            if (queued is not null)
                await PassQuestionsAsync(conversation, queued, cancellationToken);
            var chunks = new UiChunks();
            await foreach (
                var happened in turns.FollowAsync(conversation.Caller, conversation.Tool, runId, continued?.Text ?? "", cancellationToken)
            )
            {
                foreach (var chunk in chunks.Of(happened))
                    yield return chunk;
            }
        }
    }

    /// <summary>Waits for the earlier turns, and cancels each that asks the caller. A page answers only in its last message, so both would wait forever.</summary>
    private async Task PassQuestionsAsync(CallerConversation conversation, StoredTurn queued, CancellationToken cancellationToken)
    {
        Guid? cancelled = null;
        while (await RunningBeforeAsync(conversation, queued, cancellationToken) is { } earlier)
        {
            var (caller, id) = (conversation.Caller, $"{earlier.RunId}");
            try
            {
                if (
                    earlier.RunId != cancelled
                    && await runs.StateAsync(caller, id, TimeSpan.Zero, cancellationToken) is { Questions.Count: > 0 }
                )
                {
                    await runs.CancelAsync(caller, id, cancellationToken);
                    cancelled = earlier.RunId;
                }
            }
            catch (ToolRefusal refusal) when (refusal.Code is RefusalCode.NotFound or RefusalCode.Gone)
            {
                // With shared keys, the turn may be another caller's.
            }

            await Task.Delay(QueueInterval, time, cancellationToken);
        }
    }

    /// <summary>Returns the running turn if it precedes this one. Only a completed turn proves that none does, because a queued one can be cancelled.</summary>
    private async Task<StoredTurn?> RunningBeforeAsync(
        CallerConversation conversation,
        StoredTurn turn,
        CancellationToken cancellationToken
    )
    {
        const int Few = 5;
        for (
            var oldest = turn;
            oldest.Status is not (TurnStatus.Running or TurnStatus.Completed)
                && turn.Number - oldest.Number < ConversationRules.MaxOpenTurns;

        )
        {
            var page = await conversations.TurnsAsync(conversation, oldest.Number, Few, cancellationToken);
            if (page.LastOrDefault(one => one.Status is TurnStatus.Running or TurnStatus.Completed) is { } found)
                return found.Status == TurnStatus.Running ? found : null;
            if (page.Count == 0)
                break;
            oldest = page[0];
        }

        return null;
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
