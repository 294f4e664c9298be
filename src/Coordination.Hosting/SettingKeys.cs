using Microsoft.Extensions.Configuration;

namespace Coordination.Hosting;

/// <summary>Tells the keys of the section <c>Coordination</c> from mistyped ones.</summary>
internal static class SettingKeys
{
    // The tool reads the same environment and the same appsettings.json.
    private static readonly string[] OfTool = ["Urls", "LogFormat", "Monitor", "Gateway", "Mcp"];

    public static IReadOnlyList<string> OfApplication { get; } =
    [
        .. SettingSection.OnlyOfApplications,
        "Defaults",
        "Database",
        "DatabasePasswordFile",
        "Broker",
        "BrokerPasswordFile",
        "BrokerCertificateFile",
        "Runs",
        "Outbox",
        "Guard",
        "ConsensusFile",
        "Worker",
        "Deployment",
        "MetricsUrl",
    ];

    public static bool IsKnown(string key) => OfApplication.Concat(OfTool).Contains(key, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a setting is read when the services are registered. The defaults are fixed before that, and the other sections are read later.</summary>
    public static bool DecidesServices(string path) =>
        path.Split(':') is [var section, var key, ..]
        && (
            section.Equals("ConnectionStrings", StringComparison.OrdinalIgnoreCase)
                ? key.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant() is "COORDINATIONDATABASE" or "COORDINATIONBROKER"
                : section.Equals("Coordination", StringComparison.OrdinalIgnoreCase)
                    && !OfTool
                        .Concat(["Defaults", "Outbox", "Worker", "Deployment", "MetricsUrl"])
                        .Contains(key, StringComparer.OrdinalIgnoreCase)
        );

    /// <summary>Describes each setting whose name, in lower case and without separators, looks like one of ours.</summary>
    public static IEnumerable<string> Resembling(
        IConfiguration configuration,
        Func<string, bool> isLike,
        string meant,
        IReadOnlyList<string>? except = null
    ) =>
        configuration
            .AsEnumerable()
            .Where(pair => !string.IsNullOrEmpty(pair.Value) && except?.Contains(pair.Key, StringComparer.OrdinalIgnoreCase) is not true)
            .Where(pair => isLike(string.Concat(pair.Key.Where(char.IsLetter)).ToLowerInvariant()))
            .Select(pair => $"Coordination does not read {pair.Key}. Rename it to {meant}, or remove it.");
}
