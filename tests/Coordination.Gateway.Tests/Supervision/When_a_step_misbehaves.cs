using Coordination.Testing;

namespace Coordination.Gateway.Tests.Supervision;

[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class When_a_step_misbehaves : IDisposable
{
    private readonly Workspace workspace = new();

    private static string[] Python => Sdk.Named("python").Errands;

    public void Dispose() => workspace.Dispose();

    [Theory, InlineData("python"), InlineData("typescript")]
    public async Task An_error_in_its_timer_or_task_ends_only_that_step(string sdk)
    {
        var dev = await workspace.DevAsync(Sdk.Named(sdk).Errands);
        var payment = await workspace.SubmitAsync("pay");
        await dev.LineAsync("Paying");

        (await workspace.ErrandAsync("timer")).Failure.GetRawText().ShouldContain("Late.");
        (await workspace.ErrandAsync("task")).Failure.GetRawText().ShouldContain("Late.");
        await dev.LineAsync($"effects resolve {await workspace.SubmitAsync("effect's timer")}");

        workspace.Write("go");
        (await workspace.SettledAsync(payment)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Its_fork_ends_at_SIGTERM()
    {
        await workspace.DevAsync(Python);

        (await workspace.ErrandAsync("fork")).Output.GetInt32().ShouldBe(-15);
    }

    [Fact]
    public async Task One_that_kills_its_process_fails_alone_under_the_new_defaults()
    {
        workspace.Variables["Coordination__Defaults"] = TestDefaults.Newest;
        workspace.Variables["Coordination__Worker__MaxCrashes"] = "2";
        workspace.Variables["Coordination__Worker__LeaseTtl"] = "00:00:08";
        var dev = await workspace.DevAsync(Python);
        var bystander = await workspace.SubmitAsync("wait");
        await dev.LineAsync("Doing wait");

        var poison = await workspace.SubmitAsync("crash");
        await dev.LineAsync("The gateway starts it again");
        workspace.Write("go");

        (await workspace.SettledAsync(bystander)).Status.ShouldBe("completed");
        (await workspace.ErrandAsync("nothing")).Status.ShouldBe("completed");
        (await workspace.SettledAsync(poison)).Failure.GetRawText().ShouldContain("may be crashing them");
    }

    [Fact]
    public async Task One_that_keeps_killing_its_process_waits_for_the_payment_of_another_run()
    {
        workspace.Variables["Coordination__Gateway__Restart"] = "true";
        workspace.Variables["Coordination__Worker__MaxCrashes"] = "3";
        workspace.Variables["Coordination__Worker__LeaseTtl"] = "00:00:15";
        var dev = await workspace.DevAsync(Python);
        var poison = await workspace.SubmitAsync("crash");
        await dev.LineAsync("The gateway starts it again", nth: 3);
        var payment = await workspace.SubmitAsync("pay");

        (await dev.LineAsync("runs alone")).ShouldContain(poison);
        workspace.Write("go");

        (await workspace.SettledAsync(payment)).Status.ShouldBe("completed");
        await dev.LineAsync("Doing crash", nth: 4);
        dev.Output.ShouldContain("exit code was 137");
    }

    [Fact]
    public async Task One_that_blocks_beyond_DeadAfter_is_a_crash_whose_subprocesses_are_gone_before_the_restart()
    {
        workspace.Variables["Coordination__Gateway__Restart"] = "true";
        workspace.Variables["Coordination__Gateway__DeadAfter"] = "00:00:05";
        var dev = await workspace.DevAsync(Python);
        var payment = await workspace.SubmitAsync("pay");
        await dev.LineAsync("Paying");

        var frozen = await workspace.SubmitAsync("freeze");
        await dev.LineAsync("counts as dead");
        workspace.Write("go");

        (await workspace.SettledAsync(frozen)).Output.GetInt32().ShouldNotBe(await Workspace.ProgramAsync(dev, "freeze"));
        await dev.LineAsync($"effects resolve {payment}");
        File.Exists(workspace.PathOf("payments")).ShouldBeFalse();
    }
}
