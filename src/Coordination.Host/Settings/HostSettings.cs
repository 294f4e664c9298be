using Coordination.Gateway;
using Coordination.Persistence;
using Npgsql;

namespace Coordination.Host.Settings;

/// <summary>Which servers a command talks to.</summary>
[Flags]
internal enum Needs
{
    None = 0,
    Database = 1,
    Broker = 2,

    /// <summary>The command is a host without a broker, and reads a host's other settings.</summary>
    EmbeddedHost = 4,
}

/// <summary>The checked settings of one command.</summary>
internal sealed record HostSettings
{
    public const string DefaultUrls = "http://127.0.0.1:8080";

    /// <summary>Null if the setting names none.</summary>
    public ReleaseDefaults? Defaults { get; init; }

    /// <summary>Null when the command does not talk to the broker.</summary>
    public BrokerAddress? Broker { get; init; }

    /// <summary>The address with its password: for the connection, never for a message.</summary>
    public string? BrokerUri { get; init; }

    /// <summary>Null when the command does not talk to PostgreSQL. Holds the password: never for a message.</summary>
    public NpgsqlConnectionStringBuilder? Database { get; init; }

    /// <summary>The full path of the embedded database, if the setting names a file.</summary>
    public string? DatabaseFile { get; init; }

    /// <summary>Read again for each new connection.</summary>
    public string? BrokerPasswordFile { get; init; }

    /// <summary>In place of a password.</summary>
    public string? BrokerCertificateFile { get; init; }

    /// <summary>As the broker's, of the database.</summary>
    public string? DatabasePasswordFile { get; init; }

    public string Urls { get; init; } = DefaultUrls;

    /// <summary><c>line</c>, <c>json</c>, or null: by where standard error goes.</summary>
    public string? LogFormat { get; init; }

    public GatewaySettings Gateway { get; init; } = new();

    public MonitorSettings Monitor { get; init; } = new();

    /// <summary>Null if the host serves no MCP tools.</summary>
    public McpSettings? Mcp { get; init; }

    /// <summary>Null if the host serves no HTTP API.</summary>
    public ApiSettings? Api { get; init; }

    public required IConfiguration Configuration { get; init; }

    /// <summary>The database in words, without secrets.</summary>
    public string DatabaseName => Database is null ? DatabaseFile ?? "" : Masking.Name(Database);
}
