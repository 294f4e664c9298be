using Microsoft.Extensions.Logging;

namespace Coordination.Mcp;

/// <summary>What a connection needs to know.</summary>
/// <param name="Name">The server's name in the lock file.</param>
/// <param name="Address">Its command or URL.</param>
/// <param name="Folder">The lock file's folder, in which a command starts.</param>
/// <param name="Options">The process's options.</param>
/// <param name="Logger">Receives the server's own texts.</param>
internal sealed record ServerSettings(string Name, ServerAddress Address, string Folder, PinnedServerOptions Options, ILogger Logger)
{
    public IEnumerable<(string Name, string Value)> Secrets =>
        Address
            .SecretVariables.Select(name => (Name: name, Value: Options.Variables(name)?.Trim() ?? ""))
            .Where(secret => !IsOrdinaryWord(secret.Value));

    /// <exception cref="ServerFault">The variable is not set.</exception>
    public string Variable(string name) => Options.Variables(name) ?? throw new ServerFault($"needs the variable {name}, which is not set");

    /// <inheritdoc cref="Variable"/>
    public string Expand(string text) => ServerAddress.Expand(text, Variable);

    /// <summary>Logs a text of the server without its secrets. Such a text never goes into a failure, where a model could read it.</summary>
    public void LogOutput(string text)
    {
        var redacted = Secrets.Aggregate(
            text,
            (rest, secret) => rest.Replace(secret.Value, $"${{{secret.Name}}}", StringComparison.Ordinal)
        );
        Logger.ServerWrote(Name, Text.Bounded(redacted, 1_000));
    }

    /// <summary>A setting such as <c>AUTH_MODE=password</c> must not make every mention of that word a leak.</summary>
    private static bool IsOrdinaryWord(string value) => value.Length < (value.All(char.IsAsciiLetterLower) ? 16 : 8);
}

internal static partial class McpLog
{
    [LoggerMessage(7403, LogLevel.Information, "MCP server {Server} wrote: {Output}")]
    public static partial void ServerWrote(this ILogger logger, string server, string output);
}

/// <summary>A fault of a server or its connection. The message completes a sentence that starts with the server's name.</summary>
internal sealed class ServerFault(string what, Exception? cause = null) : Exception(what, cause)
{
    /// <summary>The server has answered, and would give the same unusable answer again.</summary>
    public bool IsBadAnswer { get; init; }

    public static ServerFault Malformed(Exception? cause = null) => new("sent a malformed response", cause) { IsBadAnswer = true };

    public static ServerFault Oversized(int limit) => new($"sent a message of more than {limit:N0} bytes") { IsBadAnswer = true };
}
