using System.Globalization;

namespace Coordination.Testing;

/// <summary>Where a property test begins: at a fixed seed in the ordinary run, and at a fresh one in the extended suites.</summary>
public static class TestSeed
{
    /// <summary>Sets the first seed, below 1,000,000,000. To reproduce a failure, set it to the seed that the failure names.</summary>
    public const string Variable = "COORDINATION_SEED";

    public static int First(int ordinary) =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } seed ? int.Parse(seed, CultureInfo.InvariantCulture) : ordinary;
}
