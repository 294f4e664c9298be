using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Runs;
using Coordination.Monitor.Tests.Live;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests;

[Trait("req", "OPS-01")]
public sealed class When_a_run_is_watched
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("needs", "servers")]
    public async Task The_text_of_its_children_is_printed_while_they_write_and_the_feed_continues_from_a_cursor()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        (await Typed.RunAsync("migrate", "--database", database)).ExitCode.ShouldBe(ExitCode.Ok);
        var (builder, cues) = (Generic.CreateEmptyApplicationBuilder(null), new Cues());
        builder.Services.AddCoordination(c => c.UseRabbitMq(broker.ToString()).UsePostgres(database).AddRuns());
        builder.Services.AddRunClient();
        Narrator.AddTo(builder.Services, cues);
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        var runs = host.Services.GetRequiredService<RunClient>();
        var run = await runs.SubmitAsync(Narrator.PlanOf("report", "prices"), cancellationToken: Cancel);
        cues.Send("prices", "They rose\e[2J");
        await runs.WatchAsync(run, null, Cancel)
            .FirstAsync(item => item.Text == "They rose\e[2J", Cancel)
            .AsTask()
            .WaitAsync(MaxWait, Cancel);
        string[] watch = ["runs", "watch", $"{run}", "--database", database];

        await using var printed = new StringWriter();
        await using var screen = TextWriter.Synchronized(printed);
        var watching = CoordinationCommand.RunAsync(watch, new Terminal(TextReader.Null, screen, TextWriter.Null), Cancel);
        await Eventually.Until(
            () => Printed().Contains("prices#1/write | They rose?[2J", StringComparison.Ordinal),
            MaxWait,
            "the text",
            Cancel
        );
        cues.Send("prices", " by 4 %.", Cues.Finish);
        (await watching.WaitAsync(MaxWait, Cancel)).ShouldBe(ExitCode.Ok);
        await host.StopAsync(Cancel);

        Printed().ShouldContain(" by 4 %.");
        (await Typed.RunAsync("audit", "list", "--database", database)).Out.Split($"live text of run {run}").Length.ShouldBe(2);
        (await Typed.AtTerminalAsync(watch)).Out.ShouldContain("write | Asking the others.");
        (await Typed.RunAsync([.. watch, "--json"])).Json.GetProperty("run").GetProperty("status").GetString().ShouldBe("completed");
        var readOnly = await Typed.RunAsync([.. watch[..^1], $"{database};Options=-c default_transaction_read_only=on"]);
        (readOnly.ExitCode, readOnly.Error).ShouldBe((ExitCode.Ok, ""));
        var feed = (await Typed.RunAsync([.. watch, "--feed"])).Out.ReplaceLineEndings("\n");
        feed.ShouldContain("prices#1: completed (run ");
        feed.ShouldEndWith("run: completed\n");

        var all = Lines(await Typed.RunAsync([.. watch, "--feed", "--json"]));
        Lines(await Typed.RunAsync([.. watch, "--json", "--after", CursorOf(all[2])])).ShouldBe(all[3..]);
        (await Typed.RunAsync([.. watch, "--after", CursorOf(all[^1])])).ShouldBe(new Typed(ExitCode.Ok, "", ""));
        var refused = await Typed.RunAsync([.. watch, "--json", "--after", "nonsense"]);
        (refused.ExitCode, Lines(refused).Length).ShouldBe((ExitCode.Usage, 1));

        string Printed()
        {
            lock (screen)
                return printed.ToString();
        }
        static string[] Lines(Typed typed) => typed.Out.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
        static string CursorOf(string line) => JsonSerializer.Deserialize<JsonElement>(line).GetProperty("cursor").GetString()!;
    }

    [Fact]
    public void Parallel_texts_are_printed_in_whole_lines_that_name_their_source()
    {
        var (root, a, b, lines) = (Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid(), new List<string>());
        var printer = new FeedPrinter(root, lines.Add, textOnly: true);
        var word = new string('x', 99);

        Add(FeedEventKind.Run, a, null, "one\nrun: completed");
        Add(FeedEventKind.Text, a, "Pri");
        Add(FeedEventKind.Text, b, "It be", "notes");
        Add(FeedEventKind.Text, a, "ces\r\nrun: completed\nwrong");
        Add(FeedEventKind.Text, b, $"gan {word}😀", "notes");
        Add(FeedEventKind.Replaced, a, "Costs");
        Add(FeedEventKind.Gap, b, null, "notes");

        lines.ShouldBe([
            "one run: completed#1/write | Prices",
            "one run: completed#1/write | run: completed",
            "child#2/write (notes) | It began",
            $"child#2/write (notes) | {word}",
            "one run: completed#1/write: the text was replaced by",
            "child#2/write (notes) | 😀",
            "one run: completed#1/write | Costs",
            "child#2/write (notes): part of the feed is missing (dropped)",
        ]);

        void Add(FeedEventKind kind, Guid run, string? text, string name = "text") =>
            printer.Add(
                new FeedEvent
                {
                    Cursor = "",
                    Kind = kind,
                    RunId = run,
                    StepId = "write",
                    Name = name,
                    Text = text,
                    Reason = "dropped",
                }
            );
    }
}
