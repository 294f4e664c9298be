namespace Coordination.Operations;

/// <summary>Reads why plans were refused. Pure.</summary>
internal static class RefusedPlans
{
    /// <summary>The agent types that nobody had announced, those that most plans name first.</summary>
    public static IReadOnlyList<UnknownAgent> Unknown(IEnumerable<(DateTimeOffset At, string Problems)> refused) =>
        [
            .. refused
                .SelectMany(one =>
                    StoredProblem.UnknownAgentTypes(one.Problems).Distinct(StringComparer.Ordinal).Select(type => (Type: type, one.At))
                )
                .GroupBy(one => one.Type, StringComparer.Ordinal)
                .Select(group => new UnknownAgent(group.Key, group.Count(), group.Min(one => one.At)))
                .OrderByDescending(one => one.Submissions)
                .ThenBy(one => one.AgentType, StringComparer.Ordinal),
        ];
}
