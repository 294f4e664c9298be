namespace Coordination.Host.CommandLine;

/// <summary>Prints the state of a restore.</summary>
internal static class RestorePrinter
{
    private const int MaxListed = 50;

    public static void Show(Output output, RestoreReport report) =>
        output.Show(
            report,
            _ =>
            {
                output.Line(
                    report.PausedBy is { } stop ? $"The restore has paused all work with stop {stop}." : "No restore pauses the work."
                );
                Pauses(output, report);
                List(output, "Runs cancelled during the restore", report.Cancelled.Select(id => $"{id}"));
                if (report is { Cancelled.Count: > 0, Lost: not null })
                    output.Line(
                        "A run that had ended in the old database may now end with COMPENSATION_FAILED. That calls for no manual compensation."
                    );
                List(output, "Left for a host and `restore finish`", report.Waiting);
                if (report.Lost is { } lost)
                {
                    Lost(output, lost);
                }
                else
                {
                    output.Line(
                        "Without a file from `restore save`, later cancellations, stops, erasures, effects, runs and spend are unknown."
                    );
                    output.Line(
                        "Every unfinished run will continue, and may repeat effects and compensations. Check the targets and your logs."
                    );
                    output.Line("Then use `runs cancel`, `stop` and `erasures apply` before you finish.");
                }
                if (report.PausedBy is not null)
                    output.Line($"Next, while a host runs: {PrintedCommand.Of("restore finish")}{(report.Lost is null ? "" : " FILE")}");
            }
        );

    public static void Pauses(Output output, RestoreReport report)
    {
        List(output, "Stops that stay active", report.OtherStops.Select(stop => $"{stop.Covers} ({stop.Id})"));
        List(output, "Paused schedules", report.PausedSchedules);
    }

    private static void Lost(Output output, LostPeriod lost)
    {
        if (lost.Gap is { } gap)
            output.Line($"WARNING: {gap}");
        if (lost.Effects.Count == 0)
            output.Line("The file has no effect that this database lacks.");
        foreach (var group in lost.Effects.OrderByDescending(one => one.HappensTwice).GroupBy(TitleOf, StringComparer.Ordinal))
        {
            List(output, group.Key, group.Select(Line));
        }
        List(
            output,
            "Runs missing from the backup",
            lost.Runs.Select(one => $"{one.Run.Id} {one.Run.Plan}, {one.Run.Status}; {one.Advice}")
        );
        List(output, "Answers, decisions, fallbacks and clean-ups missing from the backup", lost.Decisions.Select(one => one.Describe()));
        List(output, "Budgets that differ", lost.Budgets.Select(one => $"{one.Old.Id}: was {Use(one.Old)}; is {Use(one.Restored)}"));
        output.Line($"Spend missing from the backup: {Money.Format(lost.SpendUsd)}");
    }

    private static string Line(LostEffect lost)
    {
        var effect = lost.Effect;
        var run = lost.CausedBy is { } cause && cause != effect.RunId ? $"{cause}, through its run {effect.RunId}" : $"{effect.RunId}";
        var part = effect.Compensating ? "compensation of" : "step";
        return $"run {run}, {part} {effect.StepId}: {effect.Tool} {effect.Status}, key {effect.Key}";
    }

    private static string TitleOf(LostEffect lost) =>
        $"Later {lost.Effect.Class} effects that "
        + lost switch
        {
            { HappensTwice: true } => "WOULD HAPPEN TWICE",
            { CalledAgain: "yes" } => "are called again with the same key",
            { CalledAgain: "no" } => "are neither repeated nor compensated",
            _ => "are called again if you resubmit their runs",
        };

    private static string Use(SavedBudget? budget)
    {
        if (budget is null)
            return "missing";
        var usd = budget.LimitMicroUsd is { } limit ? $" of {Money.Format(Money.Usd(limit))}" : "";
        var tokens = budget.LimitTokens is { } most ? $", {budget.SpentTokens} of {most} tokens" : "";
        return Money.Format(Money.Usd(budget.SpentMicroUsd)) + usd + tokens;
    }

    private static void List(Output output, string title, IEnumerable<string> items)
    {
        var lines = items.ToList();
        if (lines.Count > 0)
            output.Line($"{title} ({lines.Count}):");
        foreach (var line in lines.Take(MaxListed))
            output.Line($"  {line}");
        if (lines.Count > MaxListed)
            output.Line($"  and {lines.Count - MaxListed} more; --json lists all");
    }
}
