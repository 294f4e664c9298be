using System.Text.Json.Nodes;

namespace Coordination.Testing.Tests.Systems;

[Trait("long", "windows"), Collection(OtherSystem.Collection)]
public sealed class First_steps_on_another_system(OtherSystem system) : IAsyncDisposable
{
    private readonly Desk desk = new(system);

    [Fact]
    public async Task The_crash_demo_pays_each_refund_once() =>
        (await desk.RunAsync("TicketTriage", "--crash")).Output.ShouldContain("has 3 refunds for 3 tickets, 0 paid twice");

    [Theory]
    [InlineData("python", "python", "py")]
    [InlineData("typescript", "node", "ts")]
    public async Task The_agent_of_a_tutorial_pays_once_although_it_is_killed(string page, string runtime, string extension)
    {
        var port = WriteFilesOf(page);
        var model = desk.Start(runtime, $"model.{extension}");
        desk.Variables["COORDINATION_MODEL_LOCAL_URL"] = $"http://127.0.0.1:{port}/v1";
        var dev = await desk.DevAsync("--", runtime, $"agent.{extension}");
        var run = await desk.SubmitAsync("support", new { text = "My blender arrived broken.", cents = 4900 });
        await desk.AskedAsync(run);

        await dev.KillAsync();
        await model.KillAsync();
        await desk.DevAsync("--", runtime, $"agent.{extension}");
        await desk.RunAsync("coordination", "runs", "answer", run, "call", "refund", "true");

        (await desk.OutputAsync(run)).GetProperty("text").GetString().ShouldBe("We are sorry.");
        (await File.ReadAllLinesAsync(desk.PathOf("refunds.txt"))).ShouldHaveSingleItem().ShouldEndWith(" 4900");
    }

    [Fact]
    public async Task The_test_of_the_Python_tutorial_passes()
    {
        WriteFilesOf("python");

        (await desk.RunAsync("python", "-m", "pytest", "test_agent.py")).Output.ShouldContain("1 passed");
    }

    [Fact]
    public async Task The_Python_SDK_passes_its_tests_that_depend_on_the_system()
    {
        foreach (var name in new[] { "test_systems.py", "scripted_gateway.py" })
            File.Copy(Path.Combine(ManualBlock.Root, "sdks/python/tests", name), desk.PathOf(name));
        desk.Variables["COORDINATION_BIN"] = "coordination";

        (await desk.RunAsync("python", "-m", "pytest", "test_systems.py")).Output.ShouldNotContain("skipped");
    }

    [Fact]
    public async Task The_README_that_init_writes_installs_the_SDK_in_the_system_s_shell()
    {
        await desk.RunAsync("coordination", "init", "typescript", "refunds", "--packages", "../packages");
        // Node.js reaches no registry under Wine, so the project keeps only the SDK.
        var manifest = JsonNode.Parse(desk.Read("refunds/package.json"))!.AsObject();
        manifest.Remove("devDependencies");
        manifest["dependencies"]!.AsObject().Remove("zod");
        desk.Write("refunds/package.json", manifest.ToJsonString());
        desk.Variables["npm_config_offline"] = "true";
        var install = desk.Read("refunds/README.md").Split('\n').First(line => line.StartsWith("npm install", StringComparison.Ordinal));

        await desk.TypeAsync($"cd refunds && {install.Trim()}");

        desk.Read("refunds/node_modules/coordination-agents/package.json").ShouldContain("coordination-agents");
    }

    public ValueTask DisposeAsync() => desk.DisposeAsync();

    /// <summary>Returns the port that the model's stand-in gets.</summary>
    private int WriteFilesOf(string page)
    {
        var port = FreePort.Next();
        foreach (var block in ManualBlock.Of($"docs/guides/{page}.md").Where(block => block.FileName is not null))
            desk.Write(block.FileName!, block.Text.Replace("8089", $"{port}", StringComparison.Ordinal));
        return port;
    }
}
