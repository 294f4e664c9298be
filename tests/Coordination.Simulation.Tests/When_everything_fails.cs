using System.Globalization;
using System.Reflection;
using Coordination.Testing;

namespace Coordination.Simulation.Tests;

/// <summary>
/// The product's code in virtual time among crashes, lost commits and a broker that drops, repeats and reorders. A violated seed is printed with all its
/// options; seed and commit reproduce it: <c>DOTNET_PROCESSOR_COUNT=1 Coordination.Simulation --seeds 17 --trace</c>.
/// SIMULATION_SEEDS raises the number of seeds, and SIMULATION_FIRST sets the first.
/// </summary>
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
public sealed class When_everything_fails
{
    /// <summary>Enough to find the common bugs of <see cref="When_a_bug_is_planted"/>, which uses the same count. The extended suite tries thousands.</summary>
    internal const int LeastSeeds = 60;

    private static readonly int Seeds = Math.Max(Setting("SIMULATION_SEEDS", LeastSeeds), LeastSeeds);
    private static readonly int First = Setting("SIMULATION_FIRST", 1);
    private static readonly Lazy<Task<SimulationReport>> Traced = new(() => SimulationProcess.RunAsync("--seeds", "1-25", "--trace"));

    [Fact]
    [Trait("req", "OBX-01"), Trait("req", "OBX-02")]
    public async Task No_seed_breaks_an_invariant()
    {
        // Two processes, one for each half.
        var half = First + (Seeds / 2);
        var reports = await Task.WhenAll(
            SimulationProcess.RunAsync("--seeds", $"{First}-{half - 1}"),
            SimulationProcess.RunAsync("--seeds", $"{half}-{First + Seeds - 1}")
        );
        reports.Sum(report => report.Violated).ShouldBe(0, $"commit {Commit}\n{string.Concat(reports.Select(report => report.Output))}");
        reports.Sum(report => report.Seeds).ShouldBe(Seeds, $"seeds tried from {First}");
        TestContext.Current.TestOutputHelper!.WriteLine(SuiteFigure.Line(Seeds, "histories"));
    }

    [Fact]
    [Trait("tier", "ci")]
    public async Task The_same_seeds_happen_the_same_way_again()
    {
        var both = await Task.WhenAll(Traced.Value, SimulationProcess.RunAsync("--seeds", "1-25"));
        both[1].Hash.ShouldBe(both[0].Hash);
        both[0].Seeds.ShouldBe(25);
    }

    [Fact]
    [Trait("tier", "ci")]
    public async Task Runs_still_complete_and_are_compensated()
    {
        // The invariants would also hold if every step failed at once.
        var trace = (await Traced.Value).Output;
        trace.ShouldContain("run.completed.v1");
        trace.ShouldContain("effect undo");
        trace.ShouldContain("works under lock");
        trace.ShouldContain("model bills");
    }

    private static string? Commit =>
        typeof(World).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;
}
