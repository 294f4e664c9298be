using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Runs;

/// <summary><c>runs again</c>: submits the plan of a run that ended early as a new run.</summary>
internal static class AgainCommand
{
    public static Command Build(Terminal terminal)
    {
        var id = RunsCommand.RunId();
        var note = new Option<string?>("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
        var force = new Option<bool>("--force") { Description = "Submit even if uncompensated effects of the run may be repeated." };
        var command = new Command(
            "again",
            "Submit the plan of a run that failed, expired or was cancelled as a new run. The earlier run keeps its status."
        )
        {
            id,
            note,
            force,
        }.WithExamples("coordination runs again 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --note \"the provider is back\"");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var office = await Office.OpenAsync(invocation, cancellationToken);
                var run = (
                    await RunsCommand.DetailsAsync(
                        office,
                        await RunReference.FindAsync(office, invocation.Arguments.GetValue(id)!, cancellationToken),
                        withHistory: false,
                        cancellationToken
                    )
                ).Run;
                var done = await office.ActAsync(
                    new OperationRequest
                    {
                        Kind = OperationKind.RunAgain,
                        Targets = [new OperationTarget { Run = run.RunId }],
                        Parameters = new OperationParameters { Force = invocation.Arguments.GetValue(force) ? true : null },
                        Reason = invocation.Arguments.GetValue(note),
                    },
                    Environment.UserName,
                    cancellationToken
                );
                var begun = RunAgainAct.Begun(done.Items[0].Detail);
                invocation.Output.Show(
                    new { runId = begun, again = run.RunId },
                    _ => invocation.Output.Line($"Submitted as run {begun}. `coordination runs watch {begun}` shows its progress.")
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }
}
