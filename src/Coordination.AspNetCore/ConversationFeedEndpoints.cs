using System.Diagnostics.CodeAnalysis;
using Coordination.AspNetCore;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Serves the live feeds of conversations in an ASP.NET Core application.</summary>
public static class ConversationFeedEndpoints
{
#pragma warning disable RS0026, RS0027 // The overloads differ in the number of parameters of their fourth argument.
    /// <summary>
    /// Serves the feed of a conversation as server-sent events, from the cursor in <c>Last-Event-ID</c> or <c>?after=</c>. The reader learns that a turn waits or
    /// fails, but gets neither its questions nor the reasons.
    /// </summary>
    /// <typeparam name="TInput">A message to the agent.</typeparam>
    /// <typeparam name="TOutput">Its reply.</typeparam>
    /// <param name="endpoints">The application or a route group.</param>
    /// <param name="pattern">Any route, such as <c>/chat/events</c>.</param>
    /// <param name="contract">The conversation's agent.</param>
    /// <param name="authorize">
    /// Returns the key of the conversation that this request may read, such as the id of the signed-in user. It is asked for every connection,
    /// and null is answered with 404. The reader gets every input and reply in full.
    /// </param>
    /// <param name="tenant">Returns the conversation's tenant, if the application passes one when it sends messages.</param>
    /// <exception cref="InvalidOperationException">The application has no <see cref="RunClient"/>.</exception>
    public static RouteHandlerBuilder MapConversationFeed<TInput, TOutput>(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern,
        AgentContract<TInput, TOutput> contract,
        Func<HttpContext, Task<string?>> authorize,
        Func<HttpContext, string?>? tenant = null
    ) => endpoints.MapConversationFeed(pattern, contract, authorize, (_, _) => Task.FromResult(false), tenant);

    /// <summary>Serves the feed of a conversation as server-sent events, with the questions that the application admits.</summary>
    /// <typeparam name="TInput">A message to the agent.</typeparam>
    /// <typeparam name="TOutput">Its reply.</typeparam>
    /// <param name="endpoints">The application or a route group.</param>
    /// <param name="pattern">Any route, such as <c>/chat/events</c>.</param>
    /// <param name="contract">The conversation's agent.</param>
    /// <param name="authorize">Returns the key of the conversation that this request may read, or null.</param>
    /// <param name="admitQuestion">
    /// Whether this request may see the text and the id of a question. It is also asked about approvals, effects in doubt, ballots and the questions of child runs.
    /// </param>
    /// <param name="tenant">Returns the conversation's tenant, if the application passes one when it sends messages.</param>
    /// <exception cref="InvalidOperationException">The application has no <see cref="RunClient"/>.</exception>
    public static RouteHandlerBuilder MapConversationFeed<TInput, TOutput>(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern,
        AgentContract<TInput, TOutput> contract,
        Func<HttpContext, Task<string?>> authorize,
        Func<HttpContext, FeedEvent, Task<bool>> admitQuestion,
        Func<HttpContext, string?>? tenant = null
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(contract);
        ArgumentNullException.ThrowIfNull(authorize);
        ArgumentNullException.ThrowIfNull(admitQuestion);
        FeedEndpoint.RequireClient(endpoints, nameof(MapConversationFeed));
        return endpoints.MapGet(pattern, (Delegate)OpenAsync);

        Task<IResult> OpenAsync(HttpContext http) =>
            FeedEndpoint.OpenAsync(
                http,
                async (runs, after) =>
                    await authorize(http) is { } key
                        ? Open(runs, contract, key, tenant?.Invoke(http), after, question => admitQuestion(http, question))
                        : Results.Problem("There is no such conversation.", statusCode: StatusCodes.Status404NotFound)
            );
    }
#pragma warning restore RS0026, RS0027

    private static IResult Open<TInput, TOutput>(
        RunClient runs,
        AgentContract<TInput, TOutput> contract,
        string key,
        string? tenant,
        string? after,
        Func<FeedEvent, Task<bool>> admitQuestion
    )
    {
        try
        {
            // The stream passes its token when it enumerates the events.
            var events = runs.Conversation(contract, key, tenant).WatchAsync(after, CancellationToken.None);
            return new FeedStream(token => CustomerEvents.OfAsync(events, admitQuestion, token));
        }
        catch (Exception refusal) when (refusal is ArgumentException or FormatException)
        {
            return Results.Problem(refusal.Message, statusCode: StatusCodes.Status400BadRequest);
        }
    }
}
