namespace Coordination.Simulation.Tests;

/// <summary>A checker that finds no planted bug is no evidence: each of these must be found within a thousand seeds.</summary>
[Trait("kind", "counterexample")]
[Trait("tier", "ci")]
public sealed class When_a_bug_is_planted
{
    [Fact]
    public async Task It_is_found_whichever_it_is()
    {
        // One process for all of them: starting one takes as long as finding most of them.
        var output = await SimulationProcess.OutputAsync("--bug", "all", "--seeds", "1-1000");

        Bugs.All.Keys.Where(bug => !output.Contains($"\n{bug}: seeds ", StringComparison.Ordinal)).ShouldBeEmpty(output);
        Bugs.All.Keys.Where(bug => output.Contains($"\n{bug}: seeds 1000 violated 0 ", StringComparison.Ordinal)).ShouldBeEmpty(output);
    }
}
