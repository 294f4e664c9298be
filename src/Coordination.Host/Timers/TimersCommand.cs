using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Timers;

/// <summary><c>timers</c>: what is due later.</summary>
internal static class TimersCommand
{
    public static Command Build(Terminal terminal)
    {
        return new Command("timers", "Show, reschedule and cancel timers (scheduled messages).")
        {
            List(terminal),
            Move(terminal),
            Cancel(terminal),
        };
    }

    private static Command List(Terminal terminal)
    {
        var run = CommonOptions.Run();
        var limit = CommonOptions.Limit();
        var command = new Command("list", "List pending timers, earliest first.") { run, limit }.WithExamples(
            "coordination timers list",
            "coordination timers list --run 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --json"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var most = invocation.Arguments.GetValue(limit);
                var runId = await JoinedRuns.ResolveAsync(
                    admin.Units,
                    await IdKind.Run.FindOrNullAsync(admin, invocation.Arguments.GetValue(run), cancellationToken),
                    cancellationToken
                );
                var timers = await admin.Timers.ListAsync(runId, most, cancellationToken);
                invocation.Output.Show(
                    timers.Select(timer => new
                    {
                        timer.Token,
                        timer.DueAt,
                        timer.MessageType,
                        timer.Destination,
                        runId = timer.GroupId,
                    }),
                    _ =>
                    {
                        var table = Output.Table("due", "message", "to", "run", "token");
                        foreach (var timer in timers)
                        {
                            table.AddTextRow(
                                Output.When(timer.DueAt),
                                timer.MessageType,
                                timer.Destination,
                                timer.GroupId?.ToString(),
                                timer.Token.ToString()
                            );
                        }
                        invocation.Output.Table(table, timers.Count, most, "timer");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Move(Terminal terminal)
    {
        var token = Token();
        var seconds = new Argument<long>("SECONDS") { Description = "The delay from now, such as 0, 90 or 10m; at most 30d." }.Within(
            0,
            2_592_000,
            "SECONDS must be from 0 to 2592000 (30 days).",
            Times.Second
        );
        var note = Note();
        var command = new Command("move", "Reschedule a timer.") { token, seconds, note }.WithExamples(
            "coordination timers move 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 0 --note \"the provider is back\""
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var timer = await PendingAsync(admin, invocation.Arguments.GetValue(token)!, cancellationToken);
                var delay = invocation.Arguments.GetValue(seconds);
                await ActAsync(admin, AuditKind.TimerMove, timer, delay, invocation.Arguments.GetValue(note), cancellationToken);
                invocation.Output.Show(
                    new { moved = timer, seconds = delay },
                    _ => invocation.Output.Line($"Timer {timer} is due in {delay} s.")
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Cancel(Terminal terminal)
    {
        var token = Token();
        var note = Note();
        var command = new Command("cancel", "Remove a timer before it is due. A run that waits for it may wait until its deadline.")
        {
            token,
            note,
        }.WithExamples("coordination timers cancel 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var timer = await PendingAsync(admin, invocation.Arguments.GetValue(token)!, cancellationToken);
                await ActAsync(admin, AuditKind.TimerCancel, timer, null, invocation.Arguments.GetValue(note), cancellationToken);
                invocation.Output.Show(new { cancelled = timer }, _ => invocation.Output.Line($"Timer {timer} is cancelled."));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Task<Operation> ActAsync(
        AdminClient admin,
        string kind,
        Guid timer,
        long? delay,
        string? note,
        CancellationToken cancellationToken
    ) =>
        admin.ActAsync(
            new OperationRequest
            {
                Kind = kind,
                Targets = [new OperationTarget { Timer = timer }],
                Parameters = new OperationParameters { DelaySeconds = delay },
                Reason = note,
            },
            LocalUser.Name,
            cancellationToken
        );

    private static async Task<Guid> PendingAsync(AdminClient admin, string text, CancellationToken cancellationToken)
    {
        var token = await IdKind.Timer.FindAsync(admin, text, cancellationToken);
        return await admin.HasTimerAsync(token, cancellationToken)
            ? token
            : throw new CommandFailure(ExitCode.NotFound, TargetTimer.Gone(token));
    }

    private static Argument<string> Token() => CommonOptions.Id("TOKEN", "The timer's token, from `timers list`.");

    private static Option<string?> Note() => new("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
}
