using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Ballots;

/// <summary><c>ballots independence</c>: whether the voters of a policy err together.</summary>
internal static class IndependenceCommand
{
    public static Command Build(Terminal terminal)
    {
        var policy = new Option<string?>("--policy")
        {
            Description = "Measure only this policy, or this version of it.",
            HelpName = "NAME",
        };
        var days = new Option<int>("--days")
        {
            Description = "Use the ballots that were opened within this many days.",
            HelpName = "N",
            DefaultValueFactory = _ => IndependenceReads.DefaultDays,
        };
        var command = new Command(
            "independence",
            "Show each voter's accuracy, how their errors correlate, and whether the quorum beats its best member."
        )
        {
            policy,
            days,
        }
            .WithNotes(
                "It uses the ballots whose right option was reported with `ballots report`, and changes no weight. Brackets hold 95 % intervals."
            )
            .WithExamples("coordination ballots independence --policy refund");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var period = invocation.Arguments.GetValue(days);
                if (period is < 1 or > IndependenceReads.MaxDays)
                    throw new CommandFailure(ExitCode.Usage, $"--days must be from 1 to {IndependenceReads.MaxDays}.");
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var report = await admin.Independence.ReportAsync(
                    invocation.Arguments.GetValue(policy),
                    period,
                    tenants: null,
                    cancellationToken
                );
                invocation.Output.Show(report, _ => Print(report, invocation.Output));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static void Print(IndependenceReport report, Output output)
    {
        if (report.Policies.Count == 0)
            output.Line(
                $"No matching ballot of the last {report.Days} days has a reported outcome. Report one with `coordination ballots report`."
            );
        if (report.IsCutOff)
            output.Note($"Only the latest {IndependenceReads.MaxBallots:N0} ballots were read.");
        foreach (var (position, policy) in report.Policies.Index())
        {
            if (position > 0)
                output.Line("");
            Print(policy, output);
        }
    }

    private static void Print(PolicyIndependence policy, Output output)
    {
        output.Line($"policy {policy.Policy}, tenant {policy.Tenant}: {policy.Ballots:N0} reported ballot(s)");
        var accuracies = Output.Table("voter", "votes", "accuracy");
        foreach (var voter in policy.Voters)
            accuracies.AddTextRow(voter.Voter, $"{voter.Votes:N0}", Percent(voter.Accuracy));
        output.Table(accuracies, policy.Voters.Count, int.MaxValue, "voter");
        if (policy.Pairs.Count > 0)
            PrintMatrix(policy, output);
        if (policy.EffectiveVoters is { } effective)
            output.Line($"effective voters: {effective.Value:0.0} [{effective.Low:0.0}, {effective.High:0.0}] of {policy.Voters.Count}");
        if (policy.Quorum is { } quorum)
        {
            output.Line($"quorum's accuracy: {Percent(quorum.Accuracy)} in the {quorum.Ballots:N0} ballots that the votes decided");
            output.Line($"advantage over its best member, {quorum.BestVoter}: {Percent(quorum.Advantage, "points")}");
            output.Line(
                quorum.Verdict switch
                {
                    "better" => "The quorum beats its best member.",
                    "worse" => "The quorum is worse than its best member.",
                    _ => "These ballots do not show that the quorum beats its best member.",
                }
            );
        }
        foreach (var note in policy.Notes)
            output.Line(note);
    }

    /// <summary>The matrix is symmetric, so only the part below its diagonal is printed.</summary>
    private static void PrintMatrix(PolicyIndependence policy, Output output)
    {
        var names = policy.Voters.Select(voter => voter.Voter).ToList();
        var cells = policy.Pairs.ToDictionary(
            pair => (pair.First, pair.Second),
            pair => pair.Correlation is { } known ? $"{known.Value:0.00} [{known.Low:0.00}, {known.High:0.00}]" : "too few ballots"
        );
        var matrix = Output.Table(["error correlation", .. names[..^1]]);
        foreach (var row in names[1..])
            matrix.AddTextRow([row, .. names[..^1].Select(column => cells.GetValueOrDefault((column, row), ""))]);
        output.Table(matrix, names.Count - 1, int.MaxValue, "voter");
    }

    private static string Percent(ConfidenceInterval share, string unit = "%") =>
        $"{100 * share.Value:0.0} {unit} [{100 * share.Low:0.0}, {100 * share.High:0.0}]";
}
