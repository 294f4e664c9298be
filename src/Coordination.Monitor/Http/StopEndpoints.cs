using System.Net;
using Coordination.AspNetCore;
using Coordination.Workers;

namespace Coordination.Monitor;

/// <summary>Work that somebody wants stopped.</summary>
internal sealed record StopRequest
{
    /// <summary>
    /// <c>everything</c>, <c>tenant</c>, <c>owner</c> of agent types, <c>agent</c>, <c>tool</c>, <c>model</c> or its provider, <c>run</c>, or <c>tree</c>: a run with all above
    /// and below it.
    /// </summary>
    public required string What { get; init; }

    /// <summary>Which: its name, or the run's id.</summary>
    public string? Name { get; init; }

    /// <summary>Why, for others to read: up to 500 characters.</summary>
    public string? Note { get; init; }

    /// <summary>It ends by itself after so long; null: when somebody ends it.</summary>
    public long? Seconds { get; init; }
}

/// <summary>Stops, the newest first.</summary>
internal sealed record StopList(IReadOnlyList<FleetStop> Rows);

internal static class StopEndpoints
{
    private static readonly string[] Kinds = ["everything", "tenant", "owner", "agent", "tool", "model", "run", "tree"];

    public static void MapStop(this RouteGroupBuilder api)
    {
        api.MapGet(
            "/stops",
            async (bool? all, StopClient stops, CancellationToken ct) => Answer.Of(new StopList(await stops.ListAsync(all == true, ct)))
        );
        api.MapPost("/stops", SetAsync).Accepts<StopRequest>("application/json").Requires(MonitorRole.Operator);
        api.MapPost("/stops/{id:guid}/end", EndAsync).Requires(MonitorRole.Operator);
    }

    private static async Task<Answer<StopInForce>> SetAsync(HttpContext context, StopService stops)
    {
        var request = await JsonBody.ReadAsync<StopRequest>(context.Request, context.RequestAborted);
        if (PlainText.Fault(request.Note) is { } fault)
            throw Bad("note", fault);
        var viewer = Admission.Of(context);
        var id = KeyOf(context.Request);
        try
        {
            var length = request.Seconds is { } seconds ? TimeSpan.FromSeconds(Math.Clamp(seconds, 0, int.MaxValue)) : (TimeSpan?)null;
            // The stop must not depend on the client's connection.
            return Answer.Of(await stops.SetAsync(viewer, id, Target(request), request.Note, length, CancellationToken.None));
        }
        catch (StopIdTakenException)
        {
            throw Refusal.Of(
                HttpStatusCode.Conflict,
                "ID_TAKEN",
                "The Idempotency-Key belongs to another stop",
                "Use a new UUID for each stop. Reuse one only to retry the same request."
            );
        }
        catch (ArgumentException bad)
        {
            throw Bad(
                bad.ParamName switch
                {
                    "note" => "note",
                    "length" => "seconds",
                    _ => "name",
                },
                Client.Text.Cause(bad)
            );
        }
    }

    private static async Task<Answer<FleetStop>> EndAsync(Guid id, HttpContext context, StopClient stops, StopService service)
    {
        var stop = await FindAsync() ?? throw Refusal.NotFound($"There is no stop {id}");
        if (!await service.EndAsync(Admission.Of(context), stop, CancellationToken.None))
            throw Refusal.Of(HttpStatusCode.Conflict, "REFUSED", "The stop has already ended");
        return Answer.Of((await FindAsync())!);

        async Task<FleetStop?> FindAsync() =>
            (await stops.ListAsync(ended: true, context.RequestAborted)).FirstOrDefault(one => one.Id == id);
    }

    private static StopTarget Target(StopRequest request)
    {
        var kind = Choice.OneOf("what", request.What, Kinds) ?? throw Bad("what", $"'what' is one of {string.Join(", ", Kinds)}.");
        if (kind == "everything")
            return request.Name is null ? StopTarget.Everything : throw Bad("name", "A stop of everything takes no name.");
        var name = request.Name ?? throw Bad("name", $"The name of the {kind} is required.");
        return kind switch
        {
            "tenant" => StopTarget.Tenant(name),
            "owner" => StopTarget.Owner(name),
            "agent" => StopTarget.Agent(name),
            "tool" => StopTarget.Tool(name),
            "model" => StopTarget.Model(name),
            _ when !Guid.TryParse(name, out _) => throw Bad("name", "The name of a run is its id."),
            "run" => StopTarget.Run(Guid.Parse(name)),
            _ => StopTarget.Tree(Guid.Parse(name)),
        };
    }

    private const string Key = "Idempotency-Key";

    /// <summary>The stop's id: a request that is sent again with its key is answered for the first stop. One without a key is a stop of its own.</summary>
    private static Guid KeyOf(HttpRequest request) =>
        request.Headers[Key].ToString() is not { Length: > 0 } key ? Guid.CreateVersion7()
        : Guid.TryParse(IdempotencyHeader.KeyOf(key), out var id) && id != Guid.Empty ? id
        : throw Refusal.BadRequest(
            "The Idempotency-Key is not a UUID",
            new BodyProblem("NO_KEY", Key, "Send a new UUID in the header, and the same one when you send the same request again.")
        );

    private static Refusal Bad(string member, string message) =>
        Refusal.BadRequest("The stop request is invalid", new BodyProblem("BAD_STOP", member, message));
}
