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
    public Task It_is_found() => ShouldBeFoundAsync(Sample, When_everything_fails.LeastSeeds);

    [Fact]
    [Trait("long", "simulation")]
    public Task It_is_found_although_few_seeds_show_it() => ShouldBeFoundAsync([.. Bugs.All.Keys.Except(Sample)], seeds: 1_000);

    private static async Task ShouldBeFoundAsync(string[] bugs, int seeds)
    {
        // One process for all of them: starting one takes as long as finding most of them.
        var output = await SimulationProcess.OutputAsync("--bug", string.Join(',', bugs), "--seeds", $"1-{seeds}");

        var lines = output.Split('\n');
        bugs.Where(bug =>
                !lines.Any(line =>
                    line.StartsWith($"{bug}: seeds ", StringComparison.Ordinal) && line.Contains(" violated 1 ", StringComparison.Ordinal)
                )
            )
            .ShouldBeEmpty(output);
    }
}
