using Coordination.TestRun;

namespace Coordination.Testing.Tests;

public sealed class The_schedule_of_a_run
{
    private const string Name = "Coordination.Testing.Tests";
    private static readonly TestProgram[] ThisProgram = [new(Name, Path.Combine(AppContext.BaseDirectory, Name))];

    [Fact]
    public void Starts_a_program_wherever_it_has_tests_and_nowhere_else() =>
        Schedule
            .Ordinary(ThisProgram, "containers", "native")
            .SelectMany(phase => phase.Parts.Select(part => (phase.Name, part.Servers)))
            .ShouldBe([("side by side", "containers"), ("side by side", "native")]);

    [Fact]
    public void Repeats_several_tests_of_a_program_in_one_start_so_that_none_overwrites_the_results_of_another()
    {
        var phases = Schedule.Repeated(ThisProgram, "native", ["First(case: 1)", "Second"]);

        phases.Count.ShouldBe(20);
        phases[0].Parts.ShouldHaveSingleItem().Choice.ShouldBe(["-method", "*First*", "-method", "*Second*"]);
    }
}
