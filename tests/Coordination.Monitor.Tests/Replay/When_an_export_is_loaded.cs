using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Workers;
using static Coordination.Monitor.Tests.Replay.Recorder;

namespace Coordination.Monitor.Tests.Replay;

[Trait("req", "TRC-06")]
public sealed class When_an_export_is_loaded(Recorder recorder) : IClassFixture<Recorder>
{
    private static Task<string> GreetAsync(Order order, AgentContext context) =>
        context.Read("name", null, _ => NotInReplay(context, "Zoë"));

    [Fact]
    public async Task A_file_that_an_editor_has_reformatted_replays_the_same()
    {
        var indented = JsonNode
            .Parse(await TextAsync())!
            .ToJsonString(new JsonSerializerOptions { WriteIndented = true, NewLine = "\r\n" });

        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode })
            (await ReplayAsync(recorder.Save([.. encoding.Preamble, .. encoding.GetBytes(indented)]), GreetAsync)).ShouldBe("Zoë");
    }

    [Fact]
    public async Task A_file_without_its_checksum_may_be_edited()
    {
        var file = JsonNode.Parse((await TextAsync()).Replace("Zo", "Chlo", StringComparison.Ordinal))!.AsObject();
        Refusal(file.ToJsonString()).ShouldContain("does not match its checksum");

        file.Remove("checksum");

        (await ReplayAsync(recorder.Save(Encoding.UTF8.GetBytes(file.ToJsonString())), GreetAsync)).ShouldBe("Chloë");
        file["run"]!["steps"]![0]!["journal"]![0]!["attempt"] = "one";
        Refusal(file.ToJsonString()).ShouldContain("wrong type at run.steps[0].journal[0].attempt");
    }

    [Fact]
    public async Task A_damaged_foreign_or_newer_file_is_refused_with_its_cause()
    {
        var text = await TextAsync();
        var page = await recorder.Host.TextAsync($"runs/{await recorder.Host.RunAsync(Plans.Review("ticket"))}/export");

        Refusal("").ShouldContain("is empty");
        Refusal(text[..^40]).ShouldContain("is damaged: it is cut off");
        Refusal("id,name\n1,a").ShouldContain("is not a run export");
        Refusal("[]").ShouldContain("is not a run export");
        Refusal(page.Text).ShouldContain("Use \"Export for replay\"");
        Refusal(text.Replace("\"version\":1", "\"version\":2", StringComparison.Ordinal)).ShouldContain("has format version 2");
    }

    [Fact]
    public async Task A_step_that_is_missing_or_never_ran_is_refused()
    {
        var failing = recorder.Define((_, _) => throw new PermanentFailure("No."));
        var file = await recorder.ExportAsync(
            await recorder.Host.RunAsync(Plan.Named("two").Step("one", "agent", failing).Step("two", "agent", failing, after: ["one"]))
        );

        Should.Throw<ArgumentException>(() => TestAgentContext.FromExport(file, "One")).Message.ShouldContain("Its steps: one, two.");
        Should.Throw<ArgumentException>(() => TestAgentContext.FromExport(file, "two")).Message.ShouldContain("no agent executed it");
    }

    private async Task<string> TextAsync() =>
        await File.ReadAllTextAsync(await recorder.RecordAsync(GreetAsync), TestContext.Current.CancellationToken);

    private string Refusal(string text) =>
        Should.Throw<InvalidDataException>(() => TestAgentContext.FromExport(recorder.Save(Encoding.UTF8.GetBytes(text)), "step")).Message;
}
