namespace Coordination.Mcp.Server;

/// <summary>A request is refused. The message is for the caller.</summary>
internal sealed class ToolRefusal(string message) : Exception(message);
