using System.CommandLine;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Ballots;

/// <summary><c>ballots answer</c> and <c>ballots report</c>: what people say about a ballot.</summary>
internal static class AnswerCommand
{
    public static Command Build(Terminal terminal)
    {
        var id = BallotViews.Id();
        var option = new Argument<string>("OPTION") { Description = "One of the ballot's options, or none to reject all of them." };
        var note = new Option<string?>("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
        var by = By();
        var command = new Command(
            "answer",
            "Answer a ballot that waits for a person. Each person can answer once. Review the ballot first with `ballots show`."
        )
        {
            id,
            option,
            note,
            by,
        }
            .WithNotes("Tier T3 needs two people who agree. If one person answers none, no option is approved.")
            .WithExamples(
                "coordination ballots answer 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 review --note \"third charge-back\"",
                "coordination ballots answer 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 none"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var ballot = await BallotViews.FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                var said = invocation.Arguments.GetValue(option)!;
                if (invocation.Arguments.GetValue(note) is { Length: 0 or > 500 })
                    throw new CommandFailure(ExitCode.Usage, "--note must have 1 to 500 characters.");
                if (ballot.Status is not ("people" or "decided"))
                    throw new CommandFailure(ExitCode.Failed, $"Ballot {ballot.BallotId} is {ballot.Status} and takes no answer.");
                if (ballot.Status == "people" && said != "none" && !ballot.Options.Contains(said))
                    throw new CommandFailure(
                        ExitCode.Usage,
                        $"'{said}' is not one of the options: {string.Join(", ", ballot.Options)}, or none."
                    );
                var person = invocation.Arguments.GetValue(by) ?? LocalUser.Name;
                // An option may itself be called none; then it is meant.
                var chosen = said != "none" || ballot.Options.Contains(said) ? said : null;
                await admin.ActAsync(
                    new OperationRequest
                    {
                        Kind = AuditKind.BallotAnswer,
                        Targets = [new OperationTarget { Ballot = ballot.BallotId }],
                        Parameters = new OperationParameters { Option = JsonSerializer.SerializeToElement(chosen) },
                        Reason = invocation.Arguments.GetValue(note),
                    },
                    person,
                    cancellationToken
                );
                var answers = await admin.Ballots.AnswersAsync(ballot.BallotId, tenant: null, cancellationToken);
                var counted = answers.People.Any(one => PersonName.IsSame(one, person));
                invocation.Output.Show(
                    new
                    {
                        ballot.BallotId,
                        option = chosen,
                        by = person,
                        counted,
                    },
                    _ =>
                        invocation.Output.Line(
                            $"{person}: {said}.{(ballot.People == 2 && chosen is not null ? " Two people have to agree." : "")} "
                                + $"The answer is saved{(counted ? "" : ", but no host has counted it yet")}. To see the result: {PrintedCommand.Of("ballots show", ballot.BallotId)}"
                        )
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    public static Command Report(Terminal terminal)
    {
        var id = BallotViews.Id();
        var right = new Argument<string>("OPTION") { Description = "The option that turned out to be right." };
        var by = By();
        var command = new Command(
            "report",
            "Report which option turned out to be right, once per ballot. Later ballots use the report to weight their voters."
        )
        {
            id,
            right,
            by,
        }.WithExamples("coordination ballots report 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 review");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var ballot = await BallotViews.FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                var option = invocation.Arguments.GetValue(right)!;
                if (ballot.Status != "decided")
                    throw new CommandFailure(ExitCode.Failed, $"Ballot {ballot.BallotId} is {ballot.Status}: it is not decided yet.");
                if (!ballot.Options.Contains(option))
                    throw new CommandFailure(ExitCode.Usage, $"'{option}' is not one of the options: {string.Join(", ", ballot.Options)}.");
                var person = invocation.Arguments.GetValue(by) ?? LocalUser.Name;
                await admin.ActAsync(
                    new OperationRequest
                    {
                        Kind = AuditKind.BallotReport,
                        Targets = [new OperationTarget { Ballot = ballot.BallotId }],
                        Parameters = new OperationParameters { Right = option },
                    },
                    person,
                    cancellationToken
                );
                invocation.Output.Show(
                    new
                    {
                        ballot.BallotId,
                        right = option,
                        by = person,
                    },
                    _ => invocation.Output.Line($"{option} was right.")
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Option<string?> By() =>
        new("--by") { Description = "The name to record in the audit log. Default: your user name.", HelpName = "NAME" };
}
