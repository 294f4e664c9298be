namespace Coordination.Monitor;

/// <summary>What exists, and who uses it. A name may contain any character, so it is never part of a path.</summary>
internal static class RegistryEndpoints
{
    private const int DefaultRows = 1_000;

    public static void MapRegistry(this RouteGroupBuilder api)
    {
        api.MapGet(
            "/registry",
            async (string? kind, bool? orphans, int? days, int? limit, RegistryReads registry, CancellationToken ct) =>
                Answer.Of(await registry.ListAsync(kind, orphans is true, days ?? RegistryReads.DefaultDays, limit ?? DefaultRows, ct))
        );
        api.MapGet(
                "/registry/users",
                async (string? kind, string? name, string? agent, int? days, int? limit, HttpContext context, RegistryReads registry) =>
                    Answer.Of(
                        await registry.UsersAsync(
                            new UsageQuery(
                                kind,
                                name,
                                agent,
                                Admission.Of(context).Tenants,
                                days ?? RegistryReads.DefaultDays,
                                limit ?? DefaultRows
                            ),
                            context.RequestAborted
                        )
                    )
            )
            .StaysWithinTenants();
    }
}
