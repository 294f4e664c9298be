using Coordination.Testing;

namespace Coordination.Gateway.Tests.Conformance;

/// <summary>The conformance suite of every SDK: before, in and after a call of each class, the outcome is that of a .NET worker.</summary>
[Trait("needs", "servers"), Trait("run", "alone")]
[Trait("tier", "wide")]
public sealed class When_a_process_fails_around_a_call
{
    private static readonly Moment[] Moments = [Moment.BeforeIntent, Moment.BeforeAct, Moment.AfterAct, Moment.AfterOutcome];
    private static readonly TimeSpan NoTimeout = TimeSpan.FromMinutes(5);

    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public Task A_killed_gateway_ends_its_program_and_the_next_one_recovers(string sdk) => KillAsync(sdk, isProgram: false, isTeam: false);

    [Theory, MemberData(nameof(Sdks))]
    public Task A_killed_program_is_restarted_and_recovers_under_a_team_s_login(string sdk) =>
        KillAsync(sdk, isProgram: true, isTeam: true);

    [Fact]
    public Task Under_the_defaults_of_release_5_a_killed_program_ends_its_gateway_and_the_next_one_recovers() =>
        KillAsync("python", isProgram: true, isTeam: false, defaults: "0.5");

    [Theory, MemberData(nameof(Sdks)), Trait("long", "sdks")]
    public Task A_killed_gateway_of_a_team_is_recovered_too(string sdk) => KillAsync(sdk, isProgram: false, isTeam: true);

    [Theory, MemberData(nameof(Sdks))]
    public async Task The_steps_of_a_frozen_program_time_out_and_it_starts_no_late_call(string sdk)
    {
        await using var installation = await Installation.StartAsync(sdk);
        installation.StartGateway();
        await installation.ReachAsync(Enum.GetValues<Moment>(), stepTimeout: TimeSpan.FromSeconds(8));

        await installation.FreezeAsync();
        await installation.TimeOutAsync();
        await Child.SignalAsync(installation.Cases[0].ProgramId, "CONT");

        await installation.EndAsync();
        Assert.All(installation.Cases, one => one.ShouldHaveRecovered());
    }

    [Theory, MemberData(nameof(Sdks))]
    public Task SIGTERM_to_the_program_lets_its_steps_finish(string sdk) => TerminateAsync(sdk, isProgram: true);

    [Theory, MemberData(nameof(Sdks)), Trait("long", "sdks")]
    public Task SIGTERM_to_the_gateway_lets_its_steps_finish(string sdk) => TerminateAsync(sdk, isProgram: false);

    private static async Task KillAsync(string sdk, bool isProgram, bool isTeam, string defaults = TestDefaults.Newest)
    {
        await using var installation = await Installation.StartAsync(sdk);
        if (isTeam)
            await installation.AddTeamAsync();
        var gateway = installation.StartGateway(defaults);
        await installation.ReachAsync(Moments, NoTimeout);

        await Child.SignalAsync(isProgram ? installation.Cases[0].ProgramId : gateway.Id, "KILL");

        if (!isProgram || defaults == "0.5")
        {
            (await gateway.ExitCodeAsync()).ShouldBe(isProgram ? 1 : 128 + 9);
            installation.StartGateway(defaults);
        }
        await installation.EndAsync();
        Assert.All(installation.Cases, one => one.ShouldHaveRecovered());
    }

    private static async Task TerminateAsync(string sdk, bool isProgram)
    {
        await using var installation = await Installation.StartAsync(sdk);
        var gateway = installation.StartGateway();
        await installation.ReachAsync(Moments, NoTimeout);

        await Child.SignalAsync(isProgram ? installation.Cases[0].ProgramId : gateway.Id, "TERM");
        await Eventually.Until(() => gateway.Output.Contains("attempts may finish"), Installation.MaxWait, "the gateway to drain");
        installation.Cases.ForEach(one => one.Release());

        (await gateway.ExitCodeAsync()).ShouldBe(0);
        await installation.EndAsync();
        Assert.All(installation.Cases, one => one.ShouldBeUndisturbed());
    }
}
