using System.Net;

namespace Coordination.Gateway;

/// <summary>How the gateway starts its program, or waits for it.</summary>
internal sealed record GatewayOptions
{
    public const string AddressVariable = "COORDINATION_GATEWAY";
    public const string TokenVariable = "COORDINATION_GATEWAY_TOKEN";

    /// <summary>The program and its arguments. If empty, the gateway waits for a program that has the <see cref="Token"/>.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>The command that starts a <see cref="ProcessGuard"/>; null starts the program directly, as on Windows.</summary>
    public IReadOnlyList<string>? Guard { get; init; }

    /// <summary>A port on loopback; 0 takes a free one.</summary>
    public int Port { get; init; }

    /// <summary>The secret that <c>hello</c> must have; null draws one.</summary>
    public string? Token { get; init; }

    /// <summary>How long the gateway waits for the program's <c>hello</c>. A sidecar waits until it is stopped.</summary>
    public TimeSpan ConnectTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>For how long the program's event loop may be blocked before the program ends itself; null for no limit.</summary>
    public TimeSpan? ExitAfter { get; init; }

    /// <summary>The lock file of the MCP servers that the program's agents may call.</summary>
    public string? McpFile { get; init; }

    public string? WorkingDirectory { get; init; }

    /// <summary>Changes to the program's environment. A null value removes the variable.</summary>
    public IReadOnlyDictionary<string, string?> Environment { get; init; } = new Dictionary<string, string?>(StringComparer.Ordinal);

    public Action<IPEndPoint>? Listening { get; init; }

    /// <summary>Takes each line of the program's standard output and error; null lets the program inherit both.</summary>
    public Action<string>? Output { get; init; }

    /// <summary>Is called when the program or its connection has ended unasked. Its steps get neither a result nor an exception, as in a crash.</summary>
    public Action? Lost { get; init; }
}

/// <summary>The gateway cannot start with this program. The message is for its user.</summary>
internal sealed class GatewayException(string message, Exception? inner = null) : Exception(message, inner);
