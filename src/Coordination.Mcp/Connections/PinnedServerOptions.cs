namespace Coordination.Mcp;

/// <summary>How this process connects to pinned MCP servers.</summary>
public sealed class PinnedServerOptions
{
    /// <summary>
    /// Returns the value of a variable that the lock file names, or null if it is not set. It is called for each new connection. The default reads the
    /// process's environment.
    /// </summary>
    public Func<string, string?> Variables { get; set; } = Environment.GetEnvironmentVariable;

    /// <summary>How long a server may take to start or accept a connection, and to list its tools. 1 ms to 10 minutes.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long calls rely on one reading of the server's tool list. 0 to 1 day; zero reads it before every call.</summary>
    public TimeSpan ToolListMaxAge { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>The largest message that a server may send, in bytes. 1 KB to 8 MB.</summary>
    public int MaxMessageBytes { get; set; } = 4 << 20;

    /// <summary>How many tenants may have a connection to a server with <c>perTenant</c> at the same time. 1 to 10,000.</summary>
    public int MaxTenantConnections { get; set; } = 32;

    internal static PinnedServerOptions From(Action<PinnedServerOptions>? configure)
    {
        var options = new PinnedServerOptions();
        configure?.Invoke(options);
        var problem =
            options.Variables is null ? "Variables must not be null."
            : options.ConnectTimeout < TimeSpan.FromMilliseconds(1) || options.ConnectTimeout > TimeSpan.FromMinutes(10)
                ? "ConnectTimeout must be 1 ms to 10 minutes."
            : options.ToolListMaxAge < TimeSpan.Zero || options.ToolListMaxAge > TimeSpan.FromDays(1) ? "ToolListMaxAge must be 0 to 1 day."
            : options.MaxMessageBytes is < 1_024 or > BodyLimits.Most ? "MaxMessageBytes must be 1 KB to 8 MB."
            : options.MaxTenantConnections is < 1 or > 10_000 ? "MaxTenantConnections must be 1 to 10,000."
            : null;
        return problem is null ? options : throw new ArgumentException(problem, nameof(configure));
    }
}
