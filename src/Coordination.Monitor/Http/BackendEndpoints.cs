namespace Coordination.Monitor;

/// <summary>Models and providers, with their limits and circuit breakers.</summary>
internal static class BackendEndpoints
{
    public static void MapBackend(this RouteGroupBuilder api) =>
        api.MapGet("/backends", async (BackendReads backends, CancellationToken ct) => Answer.Of(await backends.GetAsync(ct)));
}
