using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Contracts;

namespace Coordination.Operations;

/// <summary>Reads why plans were refused. Pure.</summary>
internal static partial class RefusedPlans
{
    /// <summary>The agent types that nobody had announced, those that most plans name first.</summary>
    public static IReadOnlyList<UnknownAgent> Unknown(IEnumerable<(DateTimeOffset At, string Problems)> refused) =>
        [
            .. refused
                .SelectMany(one => Missing(one.Problems).Distinct(StringComparer.Ordinal).Select(type => (Type: type, one.At)))
                .GroupBy(one => one.Type, StringComparer.Ordinal)
                .Select(group => new UnknownAgent(group.Key, group.Count(), group.Min(one => one.At)))
                .OrderByDescending(one => one.Submissions)
                .ThenBy(one => one.AgentType, StringComparer.Ordinal),
        ];

    private static IEnumerable<string> Missing(string problems) =>
        (JsonSerializer.Deserialize<List<BodyProblem>>(problems, MonitorJson.Options) ?? [])
            .Where(problem => problem.Code == ReasonCode.AdmissionDenied)
            .Select(problem => UnknownType().Match(problem.Message))
            .Where(match => match.Success)
            .Select(match => match.Groups["type"].Value);

    // As PlanCheck writes it.
    [GeneratedRegex("^there is no agent type '(?<type>[^']*)'", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex UnknownType();
}
