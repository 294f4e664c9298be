namespace Coordination.Operations;

/// <summary>A live worker or host of an earlier release.</summary>
/// <param name="Role"><c>worker</c> or <c>host</c>.</param>
/// <param name="Name">Null for a host without a heartbeat, which may be several.</param>
/// <param name="Release">The release, or the range of releases that fit the evidence.</param>
/// <param name="AgentTypes">A worker's agent types.</param>
/// <param name="NotEnforced">What no release in that range enforces.</param>
/// <param name="PossiblyNotEnforced">What only its later releases enforce.</param>
/// <param name="LastSeenAt">The time of the latest evidence.</param>
internal sealed record OutdatedProcess(
    string Role,
    string? Name,
    string Release,
    IReadOnlyList<string> AgentTypes,
    IReadOnlyList<string> NotEnforced,
    IReadOnlyList<string> PossiblyNotEnforced,
    DateTimeOffset LastSeenAt
);

/// <summary>Describes the outdated processes that have the same role and release.</summary>
internal sealed record OutdatedGroup(IReadOnlyList<OutdatedProcess> Members)
{
    public string Role => Members[0].Role;

    public string Title =>
        Members is [var only]
            ? $"A {Role} of release {only.Release} is outdated"
            : $"{Members.Count} {Role}s of release {Members[0].Release} are outdated";

    public IEnumerable<string> Names => Members.Select(member => member.Name ?? "(unnamed, because it sends no heartbeat)");

    public static IEnumerable<OutdatedGroup> Of(IEnumerable<OutdatedProcess> processes) =>
        processes.GroupBy(process => (process.Role, process.Release)).Select(group => new OutdatedGroup([.. group]));

    public IEnumerable<string> Gaps()
    {
        if (Members[0].NotEnforced is { Count: > 0 } certain)
            yield return $"Not enforced: {string.Join("; ", certain)}.";
        if (Members[0].PossiblyNotEnforced is { Count: > 0 } possible)
            yield return $"Enforced by the latest of these releases, but not by all: {string.Join("; ", possible)}.";
    }
}
