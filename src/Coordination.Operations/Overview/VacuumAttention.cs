namespace Coordination.Operations;

/// <summary>Makes the item of attention for a transaction that blocks vacuum. Pure.</summary>
internal static class VacuumAttention
{
    public static IEnumerable<Attention> Of(VacuumBlocker? oldest)
    {
        if (oldest is { NeedsAttention: true } blocker)
            yield return new Attention(
                AttentionKind.Outbox,
                "warn",
                "An old transaction blocks vacuum",
                $"PostgreSQL keeps all dead rows for {blocker.Name}, which is {blocker.Age:N0} transactions old. Tables grow and queries slow down until you end it.",
                blocker.Since ?? blocker.Now,
                null,
                "/flow",
                1
            )
            {
                Topic = "vacuum",
            };
    }
}
