namespace Coordination.Testing;

/// <summary>The sets of defaults under which tests run. A test of older behaviour names its release instead.</summary>
public static class TestDefaults
{
    public const string Variable = "Coordination__Defaults";

    /// <summary>The defaults that the manual recommends, and that every fixture has.</summary>
    public const string Newest = "0.7";

    public static IReadOnlyList<string> All { get; } = ["0.5", "0.6", Newest];

    /// <summary>Gives each set to an equal share of the seeds, independently of other choices that take a remainder of the seed.</summary>
    public static string OfSeed(int seed) => All[(seed + (seed / All.Count)) % All.Count];
}
