namespace Coordination.Operations;

/// <summary>Makes one item of attention for each opening of a circuit breaker. Pure.</summary>
internal static class BreakerAttention
{
    public const string Page = "/backends";

    /// <summary>A team writes its own breakers, and must not crowd out the notifications of others.</summary>
    private const int MaxPerTeam = 10;

    public static List<Attention> Of(IEnumerable<BackendView> backends) =>
        [
            .. backends
                .GroupBy(backend => backend.Team, StringComparer.Ordinal)
                .SelectMany(team =>
                    team.SelectMany(backend => backend.OpenBreakers.Select(breaker => Of(backend, breaker)))
                        .OrderBy(IsWarning)
                        .ThenBy(item => item.Since)
                        .Take(MaxPerTeam)
                )
                .OrderBy(IsWarning),
        ];

    private static bool IsWarning(Attention item) => item.Severity == "warn";

    private static Attention Of(BackendView backend, OpenBreaker breaker) =>
        new(
            AttentionKind.Breaker,
            breaker.AgentType is null ? "bad" : "warn",
            $"A circuit breaker of backend '{Text.Bounded(backend.Name, 100)}' is open{(backend.Team is { } team ? $" for team {team}" : "")}",
            breaker.Description,
            breaker.OpenedAt,
            null,
            Page,
            1
        )
        {
            Topic = $"{backend.Team} {breaker.Signal} {breaker.OpenedAt.UtcTicks} {breaker.AgentType}\n{backend.Name}",
            Team = backend.Team,
            AgentType = breaker.AgentType,
        };
}
