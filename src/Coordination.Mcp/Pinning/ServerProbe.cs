namespace Coordination.Mcp;

/// <summary>Reads a server's tools once, for the command line.</summary>
internal static class ServerProbe
{
    /// <summary>Returns the tools, or else why they could not be read.</summary>
    public static async Task<(IReadOnlyDictionary<string, ToolDefinition>? Tools, string? Failure)> ListAsync(
        ServerSettings settings,
        CancellationToken cancellationToken
    )
    {
        await using var link = new ServerLink(settings);
        try
        {
            return ((await link.ListAsync(TimeSpan.Zero, cancellationToken)).Tools, null);
        }
        catch (CallFailedException failure)
        {
            return (null, failure.Message);
        }
    }
}
