using System.Globalization;
using System.Reflection;

namespace Coordination.Simulation.Tests;

/// <summary>
/// The product's code in virtual time among crashes, lost commits and a broker that drops, repeats and reorders. A violated seed is printed with all its
/// options; seed and commit reproduce it: <c>DOTNET_PROCESSOR_COUNT=1 Coordination.Simulation --seeds 17 --trace</c>.
/// SIMULATION_SEEDS sets the number of seeds, SIMULATION_FIRST the first.
/// </summary>
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
public sealed class When_everything_fails
{
    private static readonly int Seeds = Setting("SIMULATION_SEEDS", 2_000);
    private static readonly int First = Setting("SIMULATION_FIRST", 1);
    private static readonly Lazy<Task<SimulationReport>> Traced = new(() => SimulationProcess.RunAsync("--seeds", "1-25", "--trace"));

    [Fact]
    [Trait("req", "OBX-01"), Trait("req", "OBX-02")]
    public async Task No_seed_breaks_an_invariant()
    {
        // Two processes, one for each half; however slow the machine is, the short form ends after twenty seconds and the long one after fifty minutes.
        var limit = Environment.GetEnvironmentVariable("SIMULATION_SEEDS") is null ? "20" : "3000";
        var half = First + (Seeds / 2);
        var reports = await Task.WhenAll(
            SimulationProcess.RunAsync("--seeds", $"{First}-{half - 1}", "--seconds", limit),
            SimulationProcess.RunAsync("--seeds", $"{half}-{First + Seeds - 1}", "--seconds", limit)
        );
        TestContext.Current.SendDiagnosticMessage($"{reports.Sum(report => report.Seeds)} seeds from {First}");
        reports.Sum(report => report.Violated).ShouldBe(0, $"commit {Commit}\n{string.Concat(reports.Select(report => report.Output))}");
        reports.ShouldAllBe(report => report.Seeds > 5);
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
