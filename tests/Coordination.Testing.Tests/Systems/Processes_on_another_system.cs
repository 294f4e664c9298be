using System.Text.Json;

namespace Coordination.Testing.Tests.Systems;

[Trait("long", "windows"), Collection(OtherSystem.Collection)]
public sealed class Processes_on_another_system(OtherSystem system) : IAsyncDisposable
{
    private readonly Desk desk = new(system);
    private readonly Peer peer = new();

    [Theory]
    [InlineData("python errands.py")]
    [InlineData("npm start")]
    public async Task Ctrl_C_lets_the_subprocess_of_a_running_effect_finish(string program) =>
        await ShouldDrainAsync(await desk.DevAsync(["--", .. program.Split(' ')]), "pay");

    [Fact]
    public async Task Ctrl_C_lets_the_call_of_an_MCP_server_finish() => await ShouldDrainAsync(await DevWithMcpAsync(), "pay with MCP");

    [Fact]
    public async Task A_further_Ctrl_C_ends_dev_and_its_processes_without_waiting_for_the_effect()
    {
        desk.IsInteractive = true;
        var dev = await desk.DevAsync("--", "python", "errands.py");
        await desk.SubmitAsync("pay", peer);
        await peer.StartedAsync();

        await Eventually.Until(
            () =>
            {
                dev.PressCtrlC();
                return dev.HasExited;
            },
            TimeSpan.FromSeconds(30),
            "dev to exit"
        );

        dev.Output.ShouldContain("Press Ctrl+C again");
        await peer.EndedAsync();
    }

    [Fact]
    public async Task A_crashed_program_loses_its_detached_subprocess_and_its_step_does_not_wait_for_the_lease()
    {
        await desk.DevAsync("--", "python", "errands.py");

        var run = await desk.SubmitAsync("crash", peer);
        await peer.StartedAsync();

        (await desk.OutputAsync(run)).GetString().ShouldBe("done");
        await peer.EndedAsync();
    }

    [Fact]
    public async Task A_killed_gateway_leaves_no_subprocess_of_its_program() =>
        await ShouldLeaveNothingAsync(await desk.DevAsync("--", "python", "errands.py"), "hang");

    [Fact]
    public async Task A_killed_gateway_leaves_no_subprocess_of_an_MCP_server() =>
        await ShouldLeaveNothingAsync(await DevWithMcpAsync(), "pay with MCP");

    [Fact]
    public async Task An_effect_starts_a_subprocess_with_asyncio()
    {
        await desk.DevAsync("--", "python", "errands.py");

        var run = await desk.SubmitAsync("pay with asyncio", peer);
        await peer.StartedAsync();
        peer.LetPay();

        (await desk.OutputAsync(run)).GetString().ShouldBe("done");
        desk.Read("paid.txt").ShouldBe("paid");
    }

    [Fact]
    public async Task A_launcher_that_is_a_batch_file_passes_every_argument_unchanged()
    {
        // Unlike that of Windows, Wine's cmd expands the arguments of a batch file again.
        var percent = OtherSystem.Launcher.Count == 0 ? "%OS%" : "OS";
        string[] arguments = ["a&b", "pkg@^1.2", percent, "two words", "", @"C:\my folder\", """{"name": "Jörg"}""", "a>b|c", "!OS!"];
        desk.Write("launch.cmd", "@node errands.ts %*\r\n");
        desk.Write("launch", "#!/bin/sh\nexec node errands.ts \"$@\"\n");
        if (!OperatingSystem.IsWindows() && OtherSystem.Launcher.Count == 0)
            File.SetUnixFileMode(desk.PathOf("launch"), UnixFileMode.UserRead | UnixFileMode.UserExecute);

        await desk.DevAsync(["--", "./launch", .. arguments]);

        (await desk.OutputAsync(await desk.SubmitAsync("arguments"))).Deserialize<string[]>().ShouldBe(arguments);
    }

    /// <summary>The watcher waits until its files stop changing, so it would never restart the program if it watched the cache.</summary>
    [Fact]
    public async Task Watching_ignores_a_folder_whose_name_begins_with_a_dot()
    {
        var dev = await desk.DevAsync("--watch", "--", "python", "errands.py");
        using var stop = new CancellationTokenSource();
        var caching = Task.Run(async () =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            for (var count = 0; !stop.IsCancellationRequested && await timer.WaitForNextTickAsync(); count++)
                desk.Write(".cache/generated.py", $"count = {count}");
        });
        try
        {
            desk.Write("errands.py", desk.Read("errands.py").Replace("\"done\"", "\"edited\"", StringComparison.Ordinal));
            await dev.WaitForAsync("The program has restarted");
        }
        finally
        {
            await stop.CancelAsync();
            await caching;
        }

        (await desk.OutputAsync(await desk.SubmitAsync("nothing"))).GetString().ShouldBe("edited");
    }

    public async ValueTask DisposeAsync()
    {
        peer.Dispose();
        await desk.DisposeAsync();
    }

    private async Task<ConsoleProgram> DevWithMcpAsync()
    {
        await desk.RunAsync("coordination", "mcp", "pin", "bank", "--owner", "payments", "--", "npx", "--call", "node bank.js");
        return await desk.DevAsync("--mcp", "mcp.lock.json", "--", "python", "errands.py");
    }

    private async Task ShouldDrainAsync(ConsoleProgram dev, string action)
    {
        var run = await desk.SubmitAsync(action, peer);
        await peer.StartedAsync();

        dev.PressCtrlC();
        await dev.WaitForAsync("attempts may finish");
        peer.LetPay();

        await dev.ShouldSucceedAsync();
        desk.Read("paid.txt").ShouldBe("paid");
        (await desk.RunAsync("coordination", "effects", "list", "--run", run, "--json")).Output.ShouldContain("\"status\": \"succeeded\"");
    }

    private async Task ShouldLeaveNothingAsync(ConsoleProgram dev, string action)
    {
        await desk.SubmitAsync(action, peer);
        await peer.StartedAsync();

        await dev.KillAsync();

        await peer.EndedAsync();
    }
}
