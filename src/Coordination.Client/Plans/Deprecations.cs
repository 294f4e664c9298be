using System.Globalization;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Applies the rules of announced deprecations to those that a program or an operator states. Pure.</summary>
internal static class Deprecations
{
    private const string DayFormat = "yyyy-MM-dd";

    public static string DayOf(DateOnly day) => day.ToString(DayFormat, CultureInfo.InvariantCulture);

    public static string DayOf(DateTimeOffset time) => DayOf(DateOnly.FromDateTime(time.UtcDateTime));

    /// <summary>Returns the start of a valid day in UTC, or null for null.</summary>
    public static DateTimeOffset? StartOf(string? day) =>
        day is null ? null : DateTimeOffset.ParseExact(day, DayFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    /// <summary>Returns why an agent type cannot have these deprecations, or null if it can.</summary>
    public static string? Fault(params IReadOnlyList<ContractDeprecation> deprecations)
    {
        var announcement = new AgentAnnounced
        {
            AgentType = "any",
            Instance = "any",
            Build = "any",
            Contracts = [],
            Compensates = false,
            Deprecations = deprecations,
        };
        return ContractRules.Check(announcement) is [var problem, ..] ? problem.Message[(problem.Path.IndexOf('.') + 1)..] : null;
    }
}
