using System.Text;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Npgsql;

namespace Coordination.Host.Settings;

/// <summary>
/// Reads the settings: <c>appsettings.json</c> in the current folder, then environment variables, then the command line; the last one wins. Everything
/// that is wrong is reported at once, by the setting's name.
/// </summary>
internal static class SettingsReader
{
    public static IConfiguration Configuration(Terminal terminal, IEnumerable<(string Name, string? Value)> commandLine)
    {
        var builder = new ConfigurationBuilder();
        if (terminal.Folder is { } folder && File.Exists(Path.Combine(folder, "appsettings.json")))
        {
            try
            {
                var text = TextFile.Read(Path.Combine(folder, "appsettings.json"), FileLimits.Settings);
                using var json = new MemoryStream(Encoding.UTF8.GetBytes(text));
                var file = new ConfigurationBuilder().AddJsonStream(json).Build();
                builder.AddConfiguration(file);
            }
            catch (Exception exception)
                when (exception
                        is JsonException
                            or FormatException
                            or InvalidOperationException
                            or IOException
                            or UnauthorizedAccessException
                )
            {
                throw new CommandFailure(
                    ExitCode.Usage,
                    $"{Path.Combine(folder, "appsettings.json")} cannot be read: {Innermost(exception)}"
                );
            }
        }
        var configuration = builder
            .AddInMemoryCollection(
                terminal
                    .Environment.Select(pair =>
                        KeyValuePair.Create(pair.Key.Replace("__", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal), pair.Value)
                    )
                    .Where(pair => !IsLeftEmptyByCompose(pair))
            )
            .AddInMemoryCollection(
                commandLine.Where(pair => pair.Value is not null).Select(pair => KeyValuePair.Create(pair.Name, pair.Value))
            )
            .Build();
        foreach (var (setting, connectionString) in SettingNames.ConnectionStrings)
        {
            if (string.IsNullOrWhiteSpace(configuration[setting]) && configuration[connectionString] is { } server)
                configuration[setting] = server;
        }
        return configuration;
    }

    /// <summary>Compose cannot omit a variable whose source is not set, and an empty one must override neither the file nor the defaults.</summary>
    private static bool IsLeftEmptyByCompose(KeyValuePair<string, string?> variable) =>
        variable is { Key: SettingNames.Defaults or $"{SettingNames.Runs}:{nameof(RunsOptions.Loops)}", Value: "" };

    /// <summary>Reads only the defaults, for a command that ignores the other settings.</summary>
    /// <exception cref="CommandFailure">The setting is invalid.</exception>
    public static ReleaseDefaults? Defaults(Terminal terminal)
    {
        var problems = new List<string>();
        var defaults = Defaults(Configuration(terminal, []), problems);
        return problems is [var problem] ? throw new CommandFailure(ExitCode.Usage, problem) : defaults;
    }

    /// <exception cref="CommandFailure">Something needed is missing or malformed; the message lists every problem.</exception>
    public static HostSettings Read(IConfiguration configuration, Needs needs)
    {
        var problems = new List<string>();
        var settings = new HostSettings
        {
            Configuration = configuration,
            Defaults = Defaults(configuration, problems),
            Urls = configuration[SettingNames.Urls] ?? HostSettings.DefaultUrls,
            LogFormat = configuration[SettingNames.LogFormat],
            BrokerPasswordFile = Given(configuration[SettingNames.BrokerPasswordFile]),
            BrokerCertificateFile = Given(configuration[SettingNames.BrokerCertificateFile]),
            DatabasePasswordFile = Given(configuration[SettingNames.DatabasePasswordFile]),
        };
        if (settings.LogFormat is not (null or "line" or "json"))
            problems.Add($"{SettingNames.LogFormat} (--log-format) is \"{settings.LogFormat}\": it must be line or json.");
        UnknownSettings(configuration, problems);
        Urls(SettingNames.Urls, settings.Urls, problems);
        if (Coordination.Telemetry.PrometheusEndpoint.FaultOf(configuration) is { } metricsFault)
            problems.Add(metricsFault);
        SettingSection.Bind(configuration.GetSection(SettingNames.Gateway), settings.Gateway, problems);
        problems.AddRange(settings.Gateway.Faults().Select(fault => $"{SettingNames.Gateway}:{fault}"));
        Urls(SettingNames.GatewayUrls, settings.Gateway.Urls ?? "", problems);
        Section<OutboxOptions>(configuration, SettingNames.Outbox, problems);
        Section<RunsOptions>(configuration, SettingNames.Runs, problems);
        Section<GuardOptions>(configuration, SettingNames.Guard, problems);
        Section<Workers.WorkerOptions>(configuration, SettingNames.Worker, problems);
        settings = settings with { Monitor = Monitor(configuration, problems) };
        var mayHost = needs.HasFlag(Needs.Broker) || needs.HasFlag(Needs.EmbeddedHost);
        if (mayHost && configuration[SettingNames.ConsensusFile] is { Length: > 0 } consensus)
            problems.AddRange(
                ConsensusFile.Read(consensus, new ConsensusOptions()).Select(fault => $"{SettingNames.ConsensusFile}: {fault}")
            );
        if (mayHost)
            settings = settings with { Mcp = Mcp(configuration, settings.Monitor, problems), Api = Api(configuration, problems) };
        if (needs.HasFlag(Needs.Database))
        {
            settings = DatabaseFile.PathOf(configuration[SettingNames.Database]) is { } file
                ? settings with
                {
                    DatabaseFile = file,
                }
                : settings with
                {
                    Database = Database(configuration, problems),
                };
        }
        if (needs.HasFlag(Needs.Broker) && Broker(configuration, problems) is (var address, var uri))
            settings = settings with { Broker = address, BrokerUri = uri };
        return problems.Count == 0 ? settings : throw new CommandFailure(ExitCode.Usage, string.Join('\n', problems), [.. problems]);
    }

    private static ReleaseDefaults? Defaults(IConfiguration configuration, List<string> problems)
    {
        var value = configuration[SettingNames.Defaults];
        if (ReleaseDefaults.FaultOfSetting(value) is not { } fault)
            return ReleaseDefaults.OfSetting(value);
        problems.Add(fault);
        return null;
    }

    private static void UnknownSettings(IConfiguration configuration, List<string> problems)
    {
        foreach (var child in configuration.GetSection(SettingNames.Section).GetChildren())
        {
            if (
                !SettingNames.All.Contains(child.Path, StringComparer.OrdinalIgnoreCase)
                && !SettingSection.OnlyOfApplications.Contains(child.Key, StringComparer.OrdinalIgnoreCase)
            )
                problems.Add($"{child.Path} is not a known setting. Valid settings: {string.Join(", ", SettingNames.All)}.");
        }
    }

    private static void Section<TOptions>(IConfiguration configuration, string name, List<string> problems)
        where TOptions : class, new() => SettingSection.Bind(configuration.GetSection(name), new TOptions(), problems);

    private static MonitorSettings Monitor(IConfiguration configuration, List<string> problems)
    {
        Section<MonitorSettings>(configuration, SettingNames.Monitor, problems);
        Section<OidcSettings>(configuration, $"{SettingNames.Monitor}:{nameof(MonitorSettings.Oidc)}", problems);
        var notices = $"{SettingNames.Monitor}:{nameof(MonitorSettings.Notices)}";
        Section<NotificationSettings>(configuration, notices, problems);
        foreach (var receiver in configuration.GetSection($"{notices}:{nameof(NotificationSettings.Line)}").GetChildren())
        {
            Section<ReceiverSettings>(configuration, receiver.Path, problems);
            // The binder ignores a list that is given as one value, and the receiver would get everything.
            string[] filters = [nameof(ReceiverSettings.Assignees), nameof(ReceiverSettings.Teams), nameof(ReceiverSettings.Kinds)];
            foreach (var filter in filters.Select(receiver.GetSection).Where(filter => !string.IsNullOrEmpty(filter.Value)))
                problems.Add($"{filter.Path} is a list: set {filter.Path}:0, {filter.Path}:1 and so on.");
        }
        var settings = new MonitorSettings();
        try
        {
            configuration.GetSection(SettingNames.Monitor).Bind(settings);
        }
        catch (InvalidOperationException)
        {
            // Said above.
        }
        if (string.IsNullOrWhiteSpace(settings.AllowAnonymous))
            settings.AllowAnonymous = null;
        problems.AddRange(settings.Faults(SettingNames.Monitor));
        return settings;
    }

    private static McpSettings? Mcp(IConfiguration configuration, MonitorSettings monitor, List<string> problems)
    {
        var before = problems.Count;
        Section<McpSettings>(configuration, SettingNames.Mcp, problems);
        if (problems.Count > before || configuration.GetSection(SettingNames.Mcp).Get<McpSettings>() is not { ToolsFile.Length: > 0 } mcp)
            return null;
        problems.AddRange(mcp.Faults(monitor));
        return mcp;
    }

    private static ApiSettings? Api(IConfiguration configuration, List<string> problems)
    {
        var api = ApiSettings.For(configuration.GetSection(SettingNames.Api));
        SettingSection.Bind(configuration.GetSection(SettingNames.Api), api, problems);
        return string.IsNullOrWhiteSpace(api.ToolsFile) ? null : api;
    }

    private static void Urls(string setting, string urls, List<string> problems)
    {
        foreach (var url in urls.Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            var readable = url.Replace("://*", "://any", StringComparison.Ordinal).Replace("://+", "://any", StringComparison.Ordinal);
            if (!Uri.TryCreate(readable, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
                problems.Add($"{setting} (--urls) holds \"{url}\": expected http://address:port, for example {HostSettings.DefaultUrls}.");
        }
    }

    private static NpgsqlConnectionStringBuilder? Database(IConfiguration configuration, List<string> problems)
    {
        const string Form =
            "Expected \"Host=...;Database=...;Username=...;Password=...\", postgres://user:password@host:5432/name, or a SQLite file.";
        var text = configuration[SettingNames.Database];
        if (string.IsNullOrWhiteSpace(text))
        {
            problems.Add($"{SettingNames.Database} is missing: give --database or set Coordination__Database. {Form}");
            return null;
        }
        NpgsqlConnectionStringBuilder connection;
        try
        {
            connection = new NpgsqlConnectionStringBuilder(PostgresAddress.ToConnectionString(text));
        }
        catch (ArgumentException exception) when (PostgresAddress.IsUrl(text) || PostgresAddress.IsKeywordFormat(text))
        {
            problems.Add($"{SettingNames.Database} cannot be read. {exception.Message}");
            return null;
        }
        catch (ArgumentException exception)
        {
            // Npgsql's message names the keyword or the position; a value it cannot convert might be a secret in the wrong place.
            var why = exception.Message.Contains("Keyword", StringComparison.Ordinal) ? $" {exception.Message}" : "";
            problems.Add(
                $"{SettingNames.Database} cannot be read.{why} {Form} In a URL, escape @ / ? # in the password by writing %40 %2F %3F %23."
            );
            return null;
        }
        if (string.IsNullOrWhiteSpace(connection.Host))
            problems.Add($"{SettingNames.Database} names no Host. {Form}");
        if (PasswordFile(configuration, SettingNames.DatabasePasswordFile, problems) is { } password)
        {
            if (!string.IsNullOrEmpty(connection.Password))
                problems.Add($"{SettingNames.Database} and {SettingNames.DatabasePasswordFile} both give a password: keep one.");
            connection.Password = password;
        }
        // "Application Name" lets a database administrator see whose connection it is.
        connection.ApplicationName ??= "coordination";
        GssEncryption.DisableByDefault(connection);
        HostList.TargetPrimaryByDefault(connection);
        return connection;
    }

    private static (BrokerAddress Address, string Uri)? Broker(IConfiguration configuration, List<string> problems)
    {
        var text = configuration[SettingNames.Broker];
        if (string.IsNullOrWhiteSpace(text))
        {
            problems.Add(
                $"{SettingNames.Broker} is missing: give --broker or set Coordination__Broker. Expected amqp://user:password@host:5672/vhost."
            );
            return null;
        }
        BrokerAddress address;
        try
        {
            address = BrokerAddress.Parse(text);
        }
        catch (FormatException exception)
        {
            problems.Add(exception.Message);
            return null;
        }
        if (PasswordFile(configuration, SettingNames.BrokerPasswordFile, problems) is { } password)
        {
            if (!string.IsNullOrEmpty(address.Password) && text.Contains('@', StringComparison.Ordinal))
                problems.Add($"{SettingNames.Broker} and {SettingNames.BrokerPasswordFile} both give a password: keep one.");
            address = address with { Password = password };
        }
        if (configuration[SettingNames.BrokerCertificateFile] is { Length: > 0 } certificate)
        {
            if (!address.Tls)
                problems.Add($"{SettingNames.BrokerCertificateFile} needs an address that begins with amqps://.");
            try
            {
                BrokerCertificate.OfProcess(certificate).Dispose();
            }
            catch (FormatException fault)
            {
                problems.Add($"{SettingNames.BrokerCertificateFile}: {fault.Message}");
            }
        }
        return (address, WithPassword(address));
    }

    public static string WithPassword(BrokerAddress address) =>
        $"{(address.Tls ? "amqps" : "amqp")}://{Uri.EscapeDataString(address.User)}{(address.Password.Length == 0 ? "" : ":" + Uri.EscapeDataString(address.Password))}@"
        + $"{string.Join(',', address.Nodes)}/{(address.VirtualHost == "/" ? "" : Uri.EscapeDataString(address.VirtualHost))}";

    private static string? PasswordFile(IConfiguration configuration, string setting, List<string> problems)
    {
        if (configuration[setting] is not { Length: > 0 } path)
            return null;
        try
        {
            var password = SecretFile.Read(path);
            if (password.Length > 0)
                return password;
            problems.Add($"{setting} names {path}, which is empty.");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            problems.Add($"{setting} names {path}, which cannot be read: {exception.Message}");
        }
        return null;
    }

    private static string? Given(string? setting) => string.IsNullOrEmpty(setting) ? null : setting;

    private static string Innermost(Exception exception) => exception.InnerException is { } inner ? Innermost(inner) : exception.Message;
}
