using Claims.Contracts;

namespace Claims.Api;

public static class ChatApi
{
    /// <summary>Maps the chat's page, its feed and its messages. A real API takes the customer from the signed-in user, never from the route.</summary>
    public static void MapChat(this IEndpointRouteBuilder app)
    {
        var chat = app.MapGroup("/chat/{customer}");
        chat.MapGet("", () => Results.Stream(typeof(ChatApi).Assembly.GetManifestResourceStream("chat.html")!, "text/html"));
        chat.MapConversationFeed("/events", Agents.Chat, http => Task.FromResult(http.GetRouteValue("customer") as string));
        chat.MapPut("/messages/{id}", PutAsync);
    }

    /// <summary>Adds a turn. A message that is sent again with the same id is answered once.</summary>
    public static Task<RunHandle<Line>> SendChatAsync(
        this RunClient runs,
        string customer,
        string id,
        Line line,
        WhenBusy whenBusy = WhenBusy.Queue,
        CancellationToken token = default
    )
    {
        var options = new SubmitOptions
        {
            Labels = [new("customer", customer)],
            WhenBusy = whenBusy,
            ConversationBudget = new() { Usd = 1 },
        };
        return runs.Conversation(Agents.Chat, customer, plan: plan => plan.Within(TimeSpan.FromDays(3)))
            .SendAsync(line, id, options, token);
    }

    private static async Task<IResult> PutAsync(
        string customer,
        string id,
        bool? interrupt,
        Line line,
        RunClient runs,
        CancellationToken token
    )
    {
        try
        {
            await runs.SendChatAsync(customer, id, line, interrupt is true ? WhenBusy.Interrupt : WhenBusy.Queue, token);
            return Results.Accepted();
        }
        catch (Exception refusal) when (refusal is ArgumentException or InvalidOperationException)
        {
            // For example, too many messages are waiting for an answer.
            return Results.Problem(refusal.Message, statusCode: StatusCodes.Status400BadRequest);
        }
    }
}
