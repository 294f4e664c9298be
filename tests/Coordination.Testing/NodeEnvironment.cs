namespace Coordination.Testing;

/// <summary>The versions of Node.js for the TypeScript SDK, which <c>test.sh</c> installs. Each has <c>npm</c> in its folder.</summary>
public static class NodeEnvironment
{
    /// <summary>The version that the SDK requires.</summary>
    public static string Current { get; } = Find("COORDINATION_NODE", "node");

    /// <summary>The oldest version that release 0.6 supports. A waiting step may have begun on it.</summary>
    public static string Previous { get; } = Find("COORDINATION_NODE_PREVIOUS", "node-previous");

    private static string Find(string variable, string folder) =>
        Environment.GetEnvironmentVariable(variable) ?? Path.Combine(ManualBlock.Root, "artifacts", folder, "bin/node");
}
