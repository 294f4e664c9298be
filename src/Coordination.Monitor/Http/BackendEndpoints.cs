namespace Coordination.Monitor;

/// <summary>A request to close a backend's breakers and forget its learned limit and pause, for all teams.</summary>
internal sealed record BackendResetRequest
{
    public required string Name { get; init; }

    /// <summary>Why, for the audit log.</summary>
    public required string Reason { get; init; }
}

/// <summary>The backend that was reset.</summary>
internal sealed record BackendReset(string Name);

/// <summary>Models and providers, with their limits and circuit breakers.</summary>
internal static class BackendEndpoints
{
    public static void MapBackend(this RouteGroupBuilder api)
    {
        api.MapGet("/backends", async (BackendReads backends, CancellationToken ct) => Answer.Of(await backends.GetAsync(ct)));
        api.MapPost("/backends/reset", ResetAsync).Accepts<BackendResetRequest>("application/json").Requires(MonitorRole.Operator);
    }

    private static async Task<Answer<BackendReset>> ResetAsync(HttpContext context, BackendService backends, CancellationToken ct)
    {
        var request = await JsonBody.ReadAsync<BackendResetRequest>(context.Request, ct);
        var reason = NamedRequest.Reason(request.Reason);
        if (PlainText.Fault(request.Name) is { } fault)
            throw NamedRequest.Bad("name", fault);
        if (!await backends.ResetAsync(Admission.Of(context), request.Name, reason, ct))
            throw Refusal.NotFound("No backend of this name has a state to reset");
        return Answer.Of(new BackendReset(request.Name));
    }
}
