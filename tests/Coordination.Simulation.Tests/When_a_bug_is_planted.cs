namespace Coordination.Simulation.Tests;

/// <summary>A checker that finds no planted bug is no evidence: each of these must be found within a thousand seeds.</summary>
[Trait("kind", "counterexample")]
[Trait("tier", "ci")]
public sealed class When_a_bug_is_planted
{
    // Finding these takes more seeds than finding all the others.
    private static readonly string[] Rare = ["guards-without-effect", "claim-without-lease", "lease-shorter-than-publish"];

    /// <summary>The ordinary run tries every fourth of the others.</summary>
    private static readonly string[] Sample = [.. Bugs.All.Keys.Except(Rare).Where((_, index) => index % 4 == 0)];

    [Fact]
    public Task It_is_found() => ShouldBeFoundAsync(Sample);

    [Fact]
    [Trait("long", "simulation")]
    public Task It_is_found_although_few_seeds_show_it() => ShouldBeFoundAsync([.. Bugs.All.Keys.Except(Sample)]);

    private static async Task ShouldBeFoundAsync(string[] bugs)
    {
        // One process for all of them: starting one takes as long as finding most of them.
        var output = await SimulationProcess.OutputAsync("--bug", string.Join(',', bugs), "--seeds", "1-1000");

        bugs.Where(bug => !output.Contains($"\n{bug}: seeds ", StringComparison.Ordinal)).ShouldBeEmpty(output);
        bugs.Where(bug => output.Contains($"\n{bug}: seeds 1000 violated 0 ", StringComparison.Ordinal)).ShouldBeEmpty(output);
    }
}
