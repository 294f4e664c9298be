using System.CommandLine;
using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Spectre.Console;

namespace Coordination.Host.Runs;

/// <summary><c>runs watch</c>: follows a run until it is over.</summary>
internal static class WatchCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public static Command Build(Terminal terminal)
    {
        var id = RunsCommand.RunId();
        var feed = new Option<bool>("--feed")
        {
            Description = "Print the live feed of the run and its descendants; with --json, one event per line.",
        };
        var after = new Option<string>("--after")
        {
            Description = "Continue the feed after this cursor. Implies --feed.",
            HelpName = "CURSOR",
        };
        var command = new Command(
            "watch",
            "Follow a run and its published text until it ends: a live table on a terminal, otherwise one line per event."
        )
        {
            id,
            feed,
            after,
        }
            .WithNotes(
                "Text is printed in lines of up to 100 characters, each after its step and a |. Control characters become ?.",
                "Reading text is audited, so a read-only connection shows none.",
                "Only --feed works under a team's login, where it is not audited, and only --feed waits through a database outage.",
                "If --feed is interrupted, it prints the command that continues it."
            )
            .WithExamples(
                "coordination runs watch 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55",
                "coordination runs watch 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --json   (prints only the final state)",
                "coordination runs watch 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --feed --json"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var cursor = invocation.Arguments.GetValue(after);
                var isFeed = cursor is not null || invocation.Arguments.GetValue(feed);
                invocation.Output.IsJsonLines = isFeed;
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var run = await IdKind.Run.FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                if (isFeed)
                    return await WatchedFeed.PrintAsync(admin, run, cursor, invocation.Output, cancellationToken);
                await using var text = await WatchedText.OpenAsync(admin, run, invocation.Output, cancellationToken);
                var end = invocation.Output.IsInteractive
                    ? await LiveAsync(admin, run, text, invocation.Output, cancellationToken)
                    : await LinesAsync(admin, run, text, invocation.Output, cancellationToken);
                RunPrinter.Erasure(end.Run.ErasedAt, invocation.Output);
                invocation.Output.Show(
                    end,
                    _ => invocation.Output.Line(end.Run.Reason is null ? end.Run.Status : $"{end.Run.Status}: {end.Run.Reason}")
                );
                return RunStatus.ExitCodeOf(end.Run.Status);
            }
        );
        return command;
    }

    private static async Task<RunDetails> LinesAsync(
        AdminClient admin,
        Guid runId,
        WatchedText text,
        Output output,
        CancellationToken cancellationToken
    )
    {
        var views = new RunViews(admin.Views);
        var last = 0L;
        Guid? stop = null;
        var asked = new HashSet<(string StepId, int Attempt)>();
        var ballots = new HashSet<Guid>();
        var holds = new HoldReporter(admin.Views, runId, output.Lines);
        while (true)
        {
            var details = await RunsCommand.DetailsAsync(admin, runId, withHistory: false, cancellationToken);
            if (RunStatus.IsTerminal(details.Run.Status))
                await text.FinishAsync();
            // Read after the state: an entry of the last transition is never missed.
            IReadOnlyList<HistoryRow> news;
            do
            {
                news = await views.HistoryAsync(details.Run.JoinedRunId ?? runId, last, cancellationToken);
                foreach (var entry in news)
                    output.Line(RunPrinter.Entry(entry));
                last = news.Count > 0 ? news[^1].Id : last;
            } while (news.Count > 0);
            if (stop != details.Run.HeldBy?.Id)
            {
                output.Line(details.Run.HeldBy is { } held ? RunPrinter.Stopped(held) : "resumed      the stop has ended");
                stop = details.Run.HeldBy?.Id;
            }
            foreach (var step in details.Steps.Where(step => step.QuestionId is not null && asked.Add((step.StepId, step.Attempt))))
            {
                output.Line($"waits for    {step.WaitingOn}");
                RunPrinter.Question(runId, step, output);
            }
            foreach (var ballot in details.BallotsForPeople.Where(ballots.Add))
                output.Line($"to decide    {RunPrinter.BallotCommand(ballot)}");
            if (RunStatus.IsTerminal(details.Run.Status))
                return details;
            await holds.CheckAsync(cancellationToken);
            await text.PauseAsync(Pause, cancellationToken);
        }
    }

    private static async Task<RunDetails> LiveAsync(
        AdminClient admin,
        Guid runId,
        WatchedText text,
        Output output,
        CancellationToken cancellationToken
    )
    {
        var details = await RunsCommand.DetailsAsync(admin, runId, withHistory: false, cancellationToken);
        await output
            .Console.Live(RunPrinter.Steps(details.Steps).Drawn())
            .StartAsync(async live =>
            {
                while (true)
                {
                    var table = RunPrinter.Steps(details.Steps).Drawn();
                    var held = details.Run.HeldBy is { } stop ? $", waits for the end of {Harmless.Of(stop.InWords).EscapeMarkup()}" : "";
                    table.Title = new TableTitle($"{details.Run.Name.EscapeMarkup()}: {details.Run.Status}{held}");
                    live.UpdateTarget(table);
                    live.Refresh();
                    if (RunStatus.IsTerminal(details.Run.Status))
                        break;
                    await text.PauseAsync(Pause, cancellationToken);
                    details = await RunsCommand.DetailsAsync(admin, runId, withHistory: false, cancellationToken);
                }
                await text.FinishAsync();
            });
        return details;
    }
}
