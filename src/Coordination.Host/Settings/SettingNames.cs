namespace Coordination.Host.Settings;

/// <summary>Names of the settings as configuration files write them; in the environment <c>:</c> is <c>__</c>.</summary>
internal static class SettingNames
{
    public const string Section = "Coordination";
    public const string Defaults = ReleaseDefaults.Setting;
    public const string Broker = "Coordination:Broker";
    public const string BrokerPasswordFile = "Coordination:BrokerPasswordFile";

    /// <summary>A file with the certificate that takes the place of a password.</summary>
    public const string BrokerCertificateFile = "Coordination:BrokerCertificateFile";
    public const string Database = "Coordination:Database";
    public const string DatabasePasswordFile = "Coordination:DatabasePasswordFile";
    public const string Urls = "Coordination:Urls";
    public const string MetricsUrl = Coordination.Telemetry.PrometheusEndpoint.Setting;
    public const string Deployment = Workers.DeployedAgent.Section;
    public const string LogFormat = "Coordination:LogFormat";
    public const string Outbox = "Coordination:Outbox";
    public const string Runs = "Coordination:Runs";
    public const string Guard = "Coordination:Guard";

    /// <summary>The leases and grace periods of a gateway.</summary>
    public const string Worker = "Coordination:Worker";

    /// <summary>How a gateway supervises its program.</summary>
    public const string Gateway = "Coordination:Gateway";
    public const string GatewayUrls = "Coordination:Gateway:Urls";

    /// <summary>A file with voters and policies.</summary>
    public const string ConsensusFile = "Coordination:ConsensusFile";

    /// <summary>Whether and for whom the monitor is served.</summary>
    public const string Monitor = "Coordination:Monitor";

    /// <summary>Which runs the host serves as MCP tools.</summary>
    public const string Mcp = "Coordination:Mcp";

    /// <summary>Which agents the host serves over HTTP, and to whom.</summary>
    public const string Api = "Coordination:Api";

    /// <summary>The connection strings that stand in for settings that are not set. Aspire passes servers this way.</summary>
    public static IReadOnlyList<(string Setting, string ConnectionString)> ConnectionStrings { get; } =
    [
        (Broker, "ConnectionStrings:CoordinationBroker"),
        (Broker, "ConnectionStrings:coordination-broker"),
        (Database, "ConnectionStrings:CoordinationDatabase"),
        (Database, "ConnectionStrings:coordination-database"),
    ];

    public static IReadOnlyList<string> All { get; } =
    [
        Defaults,
        Broker,
        BrokerPasswordFile,
        BrokerCertificateFile,
        Database,
        DatabasePasswordFile,
        Urls,
        MetricsUrl,
        LogFormat,
        Outbox,
        Runs,
        Guard,
        Worker,
        Gateway,
        Deployment,
        ConsensusFile,
        Monitor,
        Mcp,
        Api,
    ];
}
