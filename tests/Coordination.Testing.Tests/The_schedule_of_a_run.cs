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
    public void Of_all_tests_omits_only_the_tier_wide_so_that_it_includes_what_the_short_run_omits()
    {
        var filters = Schedule.Ordinary(ThisProgram, "containers").SelectMany(phase => phase.Parts).Select(part => part.Choice[1]);

        filters.ShouldBe(["/[(long!=*)&(tier!=wide)&(run!=alone)]"]);
    }

    [Fact]
    public void Of_the_suite_wide_has_the_tests_that_a_run_of_all_tests_omits_and_a_subject_for_each_of_their_programs()
    {
        var suite = ExtendedSuite.All.Single(one => one.Name == ExtendedSuite.Wide);
        var folder = Directory.CreateTempSubdirectory("coordination-schedule-");
        TestProgram[] programs = [WithTrait("Coordination.Slow.Pages.Tests", "wide"), WithTrait("Coordination.Quick.Tests", "ci")];

        var parts = Schedule.Extended(programs, "containers", suite).SelectMany(phase => phase.Parts).ToList();
        var subjects = Schedule.SubjectsOfWide(programs);

        folder.Delete(recursive: true);
        parts.Select(part => (part.Program, part.Choice[1])).ShouldBe([(programs[0], "/[(long!=*)&(tier=wide)&(run!=alone)]")]);
        subjects.Keys.ShouldBe(["Slow.Pages"]);

        TestProgram WithTrait(string name, string tier)
        {
            var program = new TestProgram(name, Path.Combine(folder.FullName, name));
            File.WriteAllText(program.File + ".dll", $"\u0004tier{(char)tier.Length}{tier}");
            return program;
        }
    }

    [Fact]
    public void Of_the_tests_without_servers_ignores_the_tier() =>
        Schedule.Unit(ThisProgram).Single().Parts.Single().Choice[1].ShouldNotContain("tier");

    [Theory]
    [InlineData(ServerKinds.Containers, ServerKinds.Newest, true)]
    [InlineData(ServerKinds.Running, ServerKinds.Running, false)]
    public void Of_the_newest_versions_starts_servers_only_where_it_has_installed_them(string given, string used, bool startsServers)
    {
        var suite = ExtendedSuite.All.Single(one => one.Name == ExtendedSuite.Newest);

        var part = Schedule.Extended(ThisProgram, given, suite).SelectMany(phase => phase.Parts).ShouldHaveSingleItem();

        part.Servers.ShouldBe(used);
        part.Choice[1].ShouldContain("(depends=server-version)");
        part.Choice[1].Contains("(depends!=server-start)", StringComparison.Ordinal).ShouldBe(!startsServers);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(9)]
    public void Puts_each_program_into_exactly_one_shard(int shards)
    {
        var programs = TestProgram.All(ManualBlock.Root);

        Enumerable
            .Range(1, shards)
            .SelectMany(shard => TestProgram.Shard(programs, $"{shard}/{shards}"))
            .ShouldBe(programs, ignoreOrder: true);
    }

    [Fact]
    public void Repeats_several_tests_of_a_program_in_one_start_so_that_none_overwrites_the_results_of_another()
    {
        var phases = Schedule.Repeated(ThisProgram, "native", ["First(case: 1)", "Second"]);

        phases.Count.ShouldBe(20);
        phases[0].Parts.ShouldHaveSingleItem().Choice.ShouldBe(["-method", "*First*", "-method", "*Second*"]);
    }
}
