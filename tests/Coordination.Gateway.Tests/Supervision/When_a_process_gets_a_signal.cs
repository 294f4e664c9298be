using Coordination.Testing;

namespace Coordination.Gateway.Tests.Supervision;

/// <summary>Each signal arrives during an irreversible effect, whose subprocess has left a detached orphan.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class When_a_process_gets_a_signal : IDisposable
{
    private static readonly string[] Launchers = ["direct", "script", "npm"];
    private static readonly string[] Targets = ["gateway", "program", "group", "launcher"];

    private readonly Workspace workspace = new();

    public static TheoryData<string, string, string> Stops => Cross("TERM", "INT");
    public static TheoryData<string, string, string> Crashes => Cross("KILL");

    public void Dispose() => workspace.Dispose();

    [Theory, MemberData(nameof(Stops))]
    public async Task A_graceful_stop_completes_the_effect(string launcher, string signal, string target)
    {
        var (gateway, run) = await SignalAsync(launcher, signal, target);

        await gateway.LineAsync("attempts may finish");
        workspace.Write("go");

        await ShouldCompleteAsync(gateway, run);
    }

    [Theory, MemberData(nameof(Crashes))]
    public async Task A_crash_leaves_no_process_behind(string launcher, string signal, string target)
    {
        workspace.Variables["Coordination__Gateway__Restart"] = "false";
        var (gateway, _) = await SignalAsync(launcher, signal, target);

        await Eventually.Until(() => workspace.Processes is [], TimeSpan.FromSeconds(30), "all processes to end");

        (await gateway.ExitCodeAsync()).ShouldBe(target is "program" or "launcher" ? 1 : 128 + 9);
    }

    [Fact]
    public async Task Without_a_subreaper_as_on_macOS_Ctrl_C_completes_the_effect()
    {
        workspace.Launcher = Sdk.Python("no_subreaper.py");

        await A_graceful_stop_completes_the_effect("direct", "INT", "group");
    }

    [Fact]
    public async Task Without_a_subreaper_as_on_macOS_a_killed_gateway_leaves_no_process_behind()
    {
        workspace.Launcher = Sdk.Python("no_subreaper.py");

        await A_crash_leaves_no_process_behind("npm", "KILL", "gateway");
    }

    [Fact]
    public async Task Without_a_subreaper_as_on_macOS_the_step_of_a_killed_program_does_not_wait_for_its_lease()
    {
        workspace.Launcher = Sdk.Python("no_subreaper.py");
        workspace.Variables["Coordination__Worker__LeaseTtl"] = "00:10:00";
        var (_, run) = await SignalAsync("direct", "KILL", "program");

        (await workspace.SettledAsync(run)).NeedsPerson.ShouldBeTrue();

        workspace.Processes.Select(id => File.ReadAllText($"/proc/{id}/comm")).ShouldNotContain("sleep\n");
    }

    [Fact]
    public async Task The_step_of_a_killed_guard_waits_for_its_lease_because_a_detached_process_may_still_act()
    {
        var (gateway, _) = await SignalAsync("direct", "KILL", "launcher");

        (await gateway.LineAsync("A process of the program may still run")).ShouldContain("when their leases have expired");
    }

    [Fact, Trait("long", "sdks")]
    public async Task A_grace_period_of_minutes_is_honoured()
    {
        var (gateway, run) = await SignalAsync("direct", "TERM", "gateway");

        // By default, .NET ends a shutdown after 30 seconds, and the command line after 60.
        await Task.Delay(TimeSpan.FromSeconds(65));
        workspace.Write("go");

        await ShouldCompleteAsync(gateway, run);
    }

    [Fact]
    public async Task An_effect_that_exceeds_the_grace_period_loses_its_processes_and_is_in_doubt()
    {
        workspace.Variables["Coordination__Worker__ShutdownGrace"] = "00:00:00";
        var (gateway, run) = await SignalAsync("direct", "TERM", "gateway");

        (await gateway.ExitCodeAsync()).ShouldBe(0);

        workspace.Processes.ShouldBeEmpty();
        await (await workspace.DevAsync(Launch("direct"))).LineAsync($"effects resolve {run}");
    }

    /// <summary>A waiting shell ignores SIGINT. The ordinary run has every fourth case, and the suite <c>sdks</c> has all.</summary>
    private static TheoryData<string, string, string> Cross(params string[] signals)
    {
        var cases =
            from signal in signals
            from target in Targets
            from launcher in Launchers
            where target != "launcher" || (launcher != "direct" && signal != "INT")
            select (launcher, signal, target);
        return [.. cases.Where((one, index) => index % TestSize.Of(4, 1) == 0 || one is ("script", _, "launcher"))];
    }

    private static int ParentOf(int process) => int.Parse(File.ReadAllText($"/proc/{process}/stat").Split(") ")[^1].Split(' ')[1]);

    private async Task ShouldCompleteAsync(Child gateway, string run)
    {
        (await gateway.ExitCodeAsync()).ShouldBe(0);
        workspace.Processes.ShouldBeEmpty();
        (await File.ReadAllLinesAsync(workspace.PathOf("payments"))).ShouldBe(["paid"]);
        var effects = await workspace.RunAsync(Workspace.Tool, "effects", "list", "--run", run, "--json");
        effects.ShouldContain("\"status\": \"succeeded\"");
    }

    private async Task<(Child Gateway, string Run)> SignalAsync(string launcher, string signal, string target)
    {
        var gateway = await workspace.DevAsync(Launch(launcher));
        var run = await workspace.SubmitAsync("pay");
        await gateway.LineAsync("Paying");
        var program = await Workspace.ProgramAsync(gateway, "pay");
        var id = target switch
        {
            "gateway" => gateway.Id,
            "group" => -gateway.Id,
            "launcher" => ParentOf(program),
            _ => program,
        };
        await Child.SignalAsync(id, signal);
        return (gateway, run);
    }

    private string[] Launch(string launcher)
    {
        var program = Sdk.Named(launcher == "npm" ? "typescript" : "python").Errands;
        // The second command keeps the shell from replacing itself with the program.
        var script = $"{string.Join(' ', program.Select(word => $"'{word}'"))}; exit $?";
        workspace.Write("start.sh", script);
        workspace.Write("package.json", $$"""{ "scripts": { "start": "{{script}}" } }""");
        return launcher switch
        {
            "script" => ["bash", "start.sh"],
            "npm" => ["npm", "start"],
            _ => program,
        };
    }
}
