using System.Globalization;

namespace Coordination.Store;

/// <summary>
/// The faults configured in the environment: <c>COORD_FAILPOINT=W7:17:kill;D2:3:pause10s</c> acts on the 17th hit of W7 and the third hit of D2.
/// It requires <c>COORD_FAILPOINTS_ENABLED=1</c> and an explicit environment name other than Production.
/// </summary>
internal sealed record FailpointPlan
{
    public const string PointsVariable = "COORD_FAILPOINT";
    public const string SwitchVariable = "COORD_FAILPOINTS_ENABLED";

    /// <summary>Names one of <see cref="PlantedBugs"/>. Only the fault suite's build reads it.</summary>
    public const string BugVariable = "COORD_PLANTED_BUG";

    public required IReadOnlyList<PlannedFault> Faults { get; init; }

    /// <summary>One of <see cref="PlantedBugs"/>; null: none.</summary>
    public string? Bug { get; init; }

    /// <summary>Why this process must not start; null when it may.</summary>
    public string? Refusal { get; init; }

    public static FailpointPlan Off { get; } = new() { Faults = [] };

    public static FailpointPlan Read(Func<string, string?> variable)
    {
        if (variable(SwitchVariable) != "1")
        {
            return Off;
        }

        // As in the generic host, a missing environment name means Production.
        var environment = variable("DOTNET_ENVIRONMENT") ?? variable("ASPNETCORE_ENVIRONMENT");
        if (string.IsNullOrWhiteSpace(environment) || environment.Equals("Production", StringComparison.OrdinalIgnoreCase))
        {
            return Refused(
                $"{SwitchVariable}=1 lets this process be killed at failpoints, and its environment is {(string.IsNullOrWhiteSpace(environment) ? "not named, which means Production" : environment)}. "
                    + $"Remove {SwitchVariable}, or set DOTNET_ENVIRONMENT to an environment other than Production."
            );
        }

        var faults = new List<PlannedFault>();
        foreach (
            var entry in (variable(PointsVariable) ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        )
        {
            var parts = entry.Split(':');
            if (
                parts.Length != 3
                || !Failpoints.All.Contains(parts[0])
                || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count < 1
                || Action(parts[2]) is not { } action
            )
            {
                return Refused(
                    $"{PointsVariable} has '{entry}'; expected name:count:action, with a name of {string.Join(", ", Failpoints.All)}, a count from 1, "
                        + "and one of kill, pause<seconds>s, throw, cut_db, cut_broker."
                );
            }

            faults.Add(new PlannedFault(parts[0], count, action.Kind, action.Pause));
        }

#if PLANTED_BUGS
        var bug = variable(BugVariable) is { Length: > 0 } name ? name : null;
        return bug is null || PlantedBugs.All.Contains(bug)
            ? new FailpointPlan { Faults = faults, Bug = bug }
            : Refused($"{BugVariable} is '{bug}'; expected one of {string.Join(", ", PlantedBugs.All)}.");
#else
        return new FailpointPlan { Faults = faults };
#endif
    }

    private static FailpointPlan Refused(string why) => new() { Faults = [], Refusal = why };

    private static (FailpointAction Kind, TimeSpan Pause)? Action(string word) =>
        word switch
        {
            "kill" => (FailpointAction.Kill, default),
            "throw" => (FailpointAction.Throw, default),
            "cut_db" => (FailpointAction.CutDatabase, default),
            "cut_broker" => (FailpointAction.CutBroker, default),
            _ when word.StartsWith("pause", StringComparison.Ordinal)
                    && word.EndsWith('s')
                    && int.TryParse(word[5..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
                    && seconds > 0 => (FailpointAction.Pause, TimeSpan.FromSeconds(seconds)),
            _ => null,
        };
}

/// <summary>A fault: the action to take on a given hit of a failpoint.</summary>
internal sealed record PlannedFault(string Point, int Count, FailpointAction Action, TimeSpan Pause);

internal enum FailpointAction
{
    /// <summary>SIGKILL of this process.</summary>
    Kill,

    /// <summary>The whole process is stopped and continued after a time, as by an overloaded machine.</summary>
    Pause,
    Throw,
    CutDatabase,
    CutBroker,
}
