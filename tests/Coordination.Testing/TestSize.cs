namespace Coordination.Testing;

/// <summary>How many cases a test tries: few in the ordinary run, and many in <c>./test.sh --full properties</c>.</summary>
public static class TestSize
{
    /// <summary>Selects the large counts when it is set.</summary>
    public const string Variable = "COORDINATION_PROPERTY_ITERATIONS";

    public static int Of(int ordinary, int full) => Environment.GetEnvironmentVariable(Variable) is null ? ordinary : full;
}
