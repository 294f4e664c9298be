namespace Coordination.Operations;

/// <summary>Makes one item of attention for the outdated processes of each role and release. Pure.</summary>
internal static class OutdatedAttention
{
    private const int MaxNames = 20;

    public static IEnumerable<Attention> Of(IEnumerable<OutdatedProcess> processes) =>
        OutdatedGroup
            .Of(processes)
            .Select(group => new Attention(
                AttentionKind.Outdated,
                "warn",
                group.Title,
                string.Join(' ', group.Gaps().Append(Names(group))),
                group.Members.Min(member => member.LastSeenAt),
                null,
                group.Role == ReleaseGaps.Host ? "/flow" : "/agents",
                group.Members.Count
            ));

    private static string Names(OutdatedGroup group) =>
        $"{(group.Members.Count == 1 ? "Process" : "Processes")}: {string.Join(", ", group.Names.Take(MaxNames))}"
        + (group.Members.Count > MaxNames ? $" and {group.Members.Count - MaxNames} more, which `coordination agents list` names." : ".");
}
