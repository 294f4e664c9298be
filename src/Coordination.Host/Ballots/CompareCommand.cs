using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Host.Runs;
using Coordination.Host.Serving;
using Coordination.Sagas.Consensus;

namespace Coordination.Host.Ballots;

/// <summary><c>ballots compare</c>: what another policy would have made of the last ballots.</summary>
internal static class CompareCommand
{
    private const int MaxRead = 100_000;

    public static Command Build(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "A policy as JSON; - reads standard input." };
        var policy = new Option<string?>("--policy") { Description = "Compare only ballots that used this policy.", HelpName = "NAME" };
        var limit = CommonOptions.Limit();
        var command = new Command(
            "compare",
            "Recount recent ballots under another policy, and show what it would have decided, escalated and got right."
        )
        {
            file,
            policy,
            limit,
        }.WithExamples(
            "coordination ballots compare stricter.json --policy refunds --limit 500",
            """echo '{ "rule": "weighted", "threshold": "2/3", "diversity": 2 }' | coordination ballots compare -"""
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var rule = await RuleAsync(invocation.Arguments.GetValue(file)!, terminal, cancellationToken);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var (name, most) = (invocation.Arguments.GetValue(policy), invocation.Arguments.GetValue(limit));
                var held = await admin.Ballots.ListAsync("decided", null, name is null ? most : MaxRead, cancellationToken);
                var trials = new List<ComparedBallot>();
                foreach (var ballot in held.Where(ballot => name is null || ballot.Policy == name).Take(most))
                {
                    var lines = await admin.Ballots.RecordAsync(ballot.BallotId, cancellationToken);
                    if (PolicyTrial.Of([.. lines.Select(line => BallotRecord.Parse(line.Line))], rule) is { } trial)
                        trials.Add(
                            new ComparedBallot(ballot.BallotId, trial.Was, trial.Would, BallotJson.NameOf(trial.Outcome), trial.Right)
                        );
                }
                invocation.Output.Show(Comparison.Of(trials), comparison => Print(comparison, invocation.Output));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    /// <exception cref="CommandFailure">It cannot be read; the details have every fault with its place.</exception>
    private static async Task<TallyRule> RuleAsync(string file, Terminal terminal, CancellationToken cancellationToken)
    {
        var text = await InputFile.ReadAsync(file, terminal, FileLimits.Consensus, cancellationToken);
        var (name, problems) = (InputFile.NameOf(file), new List<Problem>());
        try
        {
            using var document = JsonDocument.Parse(text);
            var rule = PolicyJson.RuleOf(new StrictObject(document.RootElement, "", "a policy", PolicyJson.RuleMembers, problems));
            if (problems.Count == 0)
                BallotCheck.RuleFaults(rule, problems);
            return problems.Count == 0 ? rule : throw PlanFile.Rejected(name, problems);
        }
        catch (JsonException exception)
        {
            throw new CommandFailure(ExitCode.Usage, JsonFault.In(name, exception), inner: exception);
        }
    }

    private static void Print(Comparison comparison, Output output)
    {
        var table = Output.Table("", "actual", "with this policy");
        table.AddTextRow("decided by votes", $"{comparison.Held.Decided:N0}", $"{comparison.Tried.Decided:N0}");
        table.AddTextRow("  of these right", $"{comparison.Held.Right:N0}", $"{comparison.Tried.Right:N0}");
        table.AddTextRow("  of these wrong", $"{comparison.Held.Wrong:N0}", $"{comparison.Tried.Wrong:N0}");
        table.AddTextRow("not decided by votes", $"{comparison.Held.Left:N0}", $"{comparison.Tried.Left:N0}");
        output.Table(table, 4, int.MaxValue, "line");
        var others = comparison.Ballots.Where(ballot => ballot.Was != ballot.Would).ToList();
        if (others.Count == 0)
        {
            output.Line(comparison.Ballots.Count == 0 ? "There is no ballot to compare." : "Every ballot would have ended the same.");
            return;
        }
        var changed = Output.Table("ballot", "actual", "with this policy", "right");
        foreach (var ballot in others)
            changed.AddTextRow($"{ballot.BallotId}", ballot.Was ?? "-", ballot.Would ?? ballot.Outcome, ballot.Right);
        output.Table(changed, others.Count, int.MaxValue, "ballot");
    }
}

/// <summary>One ballot under both policies. Scripts read these members.</summary>
internal sealed record ComparedBallot(
    Guid BallotId,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Was,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Would,
    string Outcome,
    string? Right
);

/// <summary>How ballots ended under one policy. Right and wrong are known only where somebody has reported what was right.</summary>
internal sealed record PolicyResult(int Decided, int Right, int Wrong, int Left)
{
    public static PolicyResult Of(IReadOnlyList<ComparedBallot> ballots, Func<ComparedBallot, string?> option) =>
        new(
            ballots.Count(ballot => option(ballot) is not null),
            ballots.Count(ballot => option(ballot) is { } chosen && chosen == ballot.Right),
            ballots.Count(ballot => option(ballot) is { } chosen && ballot.Right is { } right && chosen != right),
            ballots.Count(ballot => option(ballot) is null)
        );
}

/// <summary>The last ballots under both policies.</summary>
internal sealed record Comparison(PolicyResult Held, PolicyResult Tried, IReadOnlyList<ComparedBallot> Ballots)
{
    public static Comparison Of(IReadOnlyList<ComparedBallot> ballots) =>
        new(PolicyResult.Of(ballots, ballot => ballot.Was), PolicyResult.Of(ballots, ballot => ballot.Would), ballots);
}
