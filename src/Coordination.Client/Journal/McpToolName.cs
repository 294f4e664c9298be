namespace Coordination.Client;

/// <summary>The name of an MCP server's tool in the journal, in stops and in the registry: <c>mcp:SERVER/TOOL</c>.</summary>
internal static class McpToolName
{
    private const string Prefix = "mcp:";

    public static string Of(string server, string tool) => $"{Prefix}{server}/{tool}";

    /// <summary>Returns the server in a tool's name, or null if it is not the name of an MCP tool.</summary>
    public static string? ServerOf(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name.IndexOf('/') is var end && end > Prefix.Length
            ? name[Prefix.Length..end]
            : null;
}
