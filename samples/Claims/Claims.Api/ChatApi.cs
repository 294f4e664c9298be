using Claims.Contracts;
using Coordination.Workers;

namespace Claims.Api;

public static class ChatApi
{
    /// <summary>Maps the chat's page, its feed and its messages. A real API takes the customer from the signed-in user, never from the route.</summary>
    public static void MapChat(this IEndpointRouteBuilder app)
    {
        var chat = app.MapGroup("/chat/{customer}");
        chat.MapGet("", () => Results.Stream(typeof(ChatApi).Assembly.GetManifestResourceStream("chat.html")!, "text/html"));
        chat.MapConversationFeed("/events", Agents.Chat, http => Task.FromResult(http.GetRouteValue("customer") as string));
        chat.MapPut("/messages/{id}", SendAsync);
    }

    /// <summary>Adds a turn. The page chooses the id, so a message that it sends again is answered once.</summary>
    private static async Task<IResult> SendAsync(string customer, string id, Line line, RunClient runs, CancellationToken token)
    {
        try
        {
            await runs.Conversation(Agents.Chat, customer).SendAsync(line, id, new() { Labels = [new("customer", customer)] }, token);
            return Results.Accepted();
        }
        catch (Exception refusal) when (refusal is ArgumentException or InvalidOperationException)
        {
            // For example, too many messages are waiting for an answer.
            return Results.Problem(refusal.Message, statusCode: StatusCodes.Status400BadRequest);
        }
    }
}
