using System.Globalization;
using Coordination.Host.CommandLine;
using Coordination.Workers;

namespace Coordination.Host.Schedules;

/// <summary>Prints schedules for people and as JSON.</summary>
internal static class SchedulePrinter
{
    public static void List(IReadOnlyList<ScheduleInfo> schedules, int limit, Output output)
    {
        var table = Output.Table("tenant", "schedule", "cron", "zone", "next", "last run", "skipped", "missed");
        foreach (var one in schedules)
        {
            table.AddTextRow(
                one.Tenant,
                one.Name,
                one.Options.Cron,
                one.Options.Zone,
                one.IsPaused ? "paused" : string.Join("", one.NextTimes.Take(1).Select(Local)) + (one.Error is null ? "" : " (failing)"),
                one.LastRun?.Status,
                $"{one.Skipped}",
                $"{one.Missed}"
            );
        }
        output.Show(schedules.Select(Json), _ => output.Table(table, schedules.Count, limit, "schedules"));
    }

    public static void One(ScheduleInfo schedule, Output output) => output.Show(Json(schedule), _ => Print(schedule, output));

    private static void Print(ScheduleInfo schedule, Output output)
    {
        var (options, run) = (schedule.Options, schedule.LastRun);
        var eitherDay = CronTimes.TryParse(options) is { MatchesEitherDay: true };
        (string Label, string? Value)[] lines =
        [
            ("schedule", $"{schedule.Name} of tenant {schedule.Tenant}"),
            ("plan", schedule.PlanName),
            ("cron", $"{options.Cron} in {options.Zone}{(eitherDay ? " (a day matches if either day field does)" : "")}"),
            ("overlap", EnumNames.Of(options.Overlap)),
            ("catch-up", Minutes(options.CatchUp)),
            ("deadline", options.Deadline is { } deadline ? $"{Minutes(deadline)} after the occurrence" : null),
            ("priority", options.Priority is { } priority ? EnumNames.Of(priority) : null),
            ("fairness key", options.FairnessKey),
            ("last run", run is null ? null : $"{run.RunId} of {Output.When(run.ScheduledAt)}: {$"{run.Status} {run.Reason}".TrimEnd()}"),
            ("", run?.Detail),
            ("skipped", schedule.Skipped == 0 ? null : $"{schedule.Skipped}"),
            ("missed", schedule.Missed == 0 ? null : $"{schedule.Missed}"),
            ("error", schedule.Error),
            ("next", schedule.IsPaused ? "none: the schedule is paused" : null),
            .. schedule.NextTimes.Select((time, index) => (index == 0 ? "next" : "", (string?)Local(time))),
        ];
        foreach (var (label, value) in lines.Where(line => line.Value is not null))
            output.Line($"{label, -13}{value}");
    }

    private static object Json(ScheduleInfo schedule) =>
        new
        {
            schedule.Tenant,
            schedule.Name,
            schedule.Options.Cron,
            schedule.Options.Zone,
            overlap = EnumNames.Of(schedule.Options.Overlap),
            catchUpMs = (long)schedule.Options.CatchUp.TotalMilliseconds,
            deadlineMs = (long?)schedule.Options.Deadline?.TotalMilliseconds,
            priority = schedule.Options.Priority is { } priority ? EnumNames.Of(priority) : null,
            schedule.Options.FairnessKey,
            paused = schedule.IsPaused,
            schedule.NextTimes,
            schedule.LastRun,
            schedule.Skipped,
            schedule.Missed,
            schedule.Error,
            schedule.PlanName,
            schedule.Plan,
        };

    private static string Local(DateTimeOffset time) => time.ToString("ddd yyyy-MM-dd HH:mm zzz", CultureInfo.InvariantCulture);

    private static string Minutes(TimeSpan time) =>
        double.IsInteger(time.TotalHours) ? $"{time.TotalHours} h" : $"{time.TotalMinutes:0.##} min";
}
