using System.Text;

namespace Coordination.Gateway.Tests.Builds;

/// <summary>The SDKs' <c>replay</c>. <see cref="Parity.A_recorded_step"/> has the cases that C# shares.</summary>
[Trait("tier", "wide")]
public sealed class An_offline_replay
{
    private static readonly Line Pay = new("pay", "refund", 49_900);
    private static readonly Line Start = new("start", N: 1);
    private static readonly Build Recorded = new(new() { ["ticket"] = [Pay, Start, new("look", "order")] });

    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public async Task Prints_the_agents_logs_and_outlasts_a_long_pause_of_its_process(string sdk)
    {
        await using var production = new Production(sdk);
        await production.BeginAsync(Recorded);
        var paused = new Build(new() { ["ticket"] = [Pay, new("log", "the state"), new("block", N: 6), .. Recorded.Code["ticket"][1..]] });

        var output = await production.Folder.RunAsync([.. production.CommandOf("replays", paused), await production.ExportAsync("ticket")]);

        output.ShouldContain("Logged the state");
        output.ShouldContain("same output");
    }

    [Fact]
    public async Task Finds_the_classes_of_a_Python_file_that_production_has_run_as_its_main_module()
    {
        await using var production = new Production("python");
        var build = new Build(new() { ["result"] = [new("receipt", N: 2)], ["exception"] = [new("decline")] });
        await production.BeginAsync(build);
        await production.Host.AdvanceAsync(TimeSpan.FromHours(1), TestContext.Current.CancellationToken);

        var ends = await production.ReplayAsync(build, await production.ExportAsync("result"), await production.ExportAsync("exception"));

        ends.ShouldBe(["same output", "same output"]);
    }

    [Fact]
    public async Task Does_not_count_the_time_at_a_breakpoint_of_pdb()
    {
        await using var production = new Production("python");
        await production.BeginAsync(Recorded);
        var paused = new Build(new() { ["ticket"] = [Pay, new("breakpoint", "here"), .. Recorded.Code["ticket"][1..]] });
        const string Typing = """(echo 'p name.upper()'; echo '!time.sleep(12)'; echo continue) | REPLAY_SECONDS=10 "$@" """;

        var output = await production.Folder.RunAsync([
            "sh",
            "-c",
            Typing,
            "sh",
            .. production.CommandOf("replays", paused),
            await production.ExportAsync("ticket"),
        ]);

        output.ShouldContain("'HERE'");
        output.ShouldContain("same output");
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Names_a_submission_that_is_new_changed_or_left_out(string sdk)
    {
        await using var production = new Production(sdk);
        await production.BeginAsync(
            new(
                new()
                {
                    ["new"] = [Pay],
                    ["changed"] = [Start],
                    ["omitted"] = [Pay, Start],
                }
            )
        );
        var exports = await Task.WhenAll(production.Runs.Keys.Select(job => production.ExportAsync(job)));

        var ends = await production.ReplayAsync(
            new(
                new()
                {
                    ["new"] = [Pay, Start],
                    ["changed"] = [Start with { N = 2 }],
                    ["omitted"] = [Pay],
                }
            ),
            exports
        );

        ends.Length.ShouldBe(3);
        ends.ShouldAllBe(end => end.StartsWith("diverged at submission of 'echo'"));
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Reads_an_export_as_an_editor_has_saved_it_and_names_what_is_wrong_with_another_file(string sdk)
    {
        await using var production = new Production(sdk);
        await production.BeginAsync(Recorded);
        var (folder, token) = (production.Folder, TestContext.Current.CancellationToken);
        var text = await File.ReadAllTextAsync(folder.PathOf(await production.ExportAsync("ticket")), token);
        await File.WriteAllTextAsync(folder.PathOf("płatność 1.json"), text.ReplaceLineEndings("\r\n"), Encoding.Unicode, token);
        folder.Write("cut.json", text[..^50]);

        var ends = await production.ReplayAsync(Recorded, "płatność 1.json", "cut.json", "missing.json");

        ends[0].ShouldBe("same output");
        ends[1].ShouldContain("is cut off");
        ends[2].ShouldContain("missing.json");
    }
}
