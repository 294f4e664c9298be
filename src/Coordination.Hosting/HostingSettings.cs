using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Hosting;

/// <summary>The options of a process, read from its configuration and checked. Every problem is reported at once, with its setting and its remedy.</summary>
internal sealed class HostingSettings
{
    private const string Role = "Coordination:Role";

    private readonly List<string> problems = [];
    private readonly IConfiguration configuration;
    private readonly IConfigurationSection section;
    private readonly ServerSetting database;
    private readonly ServerSetting broker;

    private HostingSettings(IConfiguration configuration)
    {
        this.configuration = configuration;
        section = configuration.GetSection("Coordination");
        database = new ServerSetting(configuration, nameof(Options.Database), problems);
        broker = new ServerSetting(configuration, nameof(Options.Broker), problems);
    }

    public CoordinationOptions Options { get; } = new();

    public string? DatabasePasswordFile => Given(nameof(DatabasePasswordFile));

    public string? BrokerPasswordFile => Given(nameof(BrokerPasswordFile));

    public string? BrokerCertificateFile => Given(nameof(BrokerCertificateFile));

    public IConfigurationSection Outbox => section.GetSection(nameof(Outbox));

    public IConfigurationSection Guard => section.GetSection(nameof(Guard));

    /// <summary>Whether the database's user is a team.</summary>
    public bool IsTeam { get; private set; }

    /// <exception cref="InvalidOperationException">The settings are incomplete or contradict each other.</exception>
    public static HostingSettings Read(IConfiguration configuration, Action<CoordinationOptions>? configure)
    {
        var settings = new HostingSettings(configuration);
        settings.Bind();
        configure?.Invoke(settings.Options);
        settings.Check();
        return settings.problems.Count == 0 ? settings : throw new InvalidOperationException(string.Join('\n', settings.problems));
    }

    /// <summary>Makes <c>Coordination:Worker</c> the first source of the workers' options, which code can override.</summary>
    /// <exception cref="InvalidOperationException">The section has an unknown key or an unreadable value.</exception>
    public void ConfigureWorkers(IServiceCollection services)
    {
        var worker = section.GetSection("Worker");
        SettingSection.Bind(worker, new WorkerOptions(), problems);
        if (problems.Count > 0)
        {
            throw new InvalidOperationException(string.Join('\n', problems));
        }

        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<WorkerOptions>>(new ConfigureOptions<WorkerOptions>(worker.Bind)));
    }

    private string? Given(string key) => section[key] is { Length: > 0 } value ? value : null;

    private void Bind()
    {
        foreach (var child in section.GetChildren().Where(child => !SettingKeys.IsKnown(child.Key)))
        {
            problems.Add($"{child.Path} is not a known setting. Valid settings: {string.Join(", ", SettingKeys.OfApplication)}.");
        }

        CheckDefaults();
        Options.Role = ReadRole();
        (Options.Database, Options.Broker) = (database.Read(), broker.Read());
        Options.File = section[nameof(Options.File)] ?? Options.File;
        Options.Isolate = IsOn(nameof(Options.Isolate));
        Options.StrictChecks = IsOn(nameof(Options.StrictChecks));
        Options.StrictReplay = IsOn(nameof(Options.StrictReplay));
        Options.HealthChecks = IsOn(nameof(Options.HealthChecks));
        Options.Migrate = IsOn(nameof(Options.Migrate));
        SettingSection.Bind(section.GetSection(nameof(Options.Runs)), Options.Runs, problems);
        SettingSection.Bind(Outbox, new OutboxOptions(), problems);
        SettingSection.Bind(Guard, new GuardOptions(), problems);
    }

    private void CheckDefaults()
    {
        if (ReleaseDefaults.FaultOfSetting(ProgramDefaults.SettingIn(configuration)) is { } fault)
        {
            problems.Add(fault);
        }
        else if (configuration[ReleaseDefaults.Setting] is null)
        {
            // Only Compose translates COORDINATION_DEFAULTS.
            problems.AddRange(SettingKeys.Resembling(configuration, name => name == "coordinationdefaults", ReleaseDefaults.Setting));
        }
    }

    private CoordinationRole ReadRole()
    {
        if (configuration[Role] is not { } text)
        {
            problems.AddRange(SettingKeys.Resembling(configuration, name => name == "coordinationrole", Role));
            return CoordinationRole.Everything;
        }

        // Enum.TryParse would also take numbers and lists.
        if (Enum.GetNames<CoordinationRole>().Contains(text, StringComparer.OrdinalIgnoreCase))
        {
            return Enum.Parse<CoordinationRole>(text, ignoreCase: true);
        }

        problems.Add($"{Role} is \"{text}\": it must be Everything, Host, Worker or Client.");
        return CoordinationRole.Everything;
    }

    private bool IsOn(string key)
    {
        var text = section[key] ?? bool.TrueString;
        if (!bool.TryParse(text, out var isOn))
        {
            problems.Add($"{section.Path}:{key} is \"{text}\": it must be true or false.");
        }

        return isOn;
    }

    private void Check()
    {
        if (!Enum.IsDefined(Options.Role))
        {
            problems.Add($"CoordinationOptions.Role is {Options.Role}: it must be Everything, Host, Worker or Client.");
        }

        if (Options.HostsRuns && Given(nameof(ConsensusFile)) is { } file)
        {
            problems.AddRange(
                ConsensusFile.Read(file, Options.Consensus).Select(fault => $"{section.Path}:{nameof(ConsensusFile)}: {fault}")
            );
        }

        if (Options is { Role: CoordinationRole.Everything, Database: null, Broker: null })
        {
            CheckEmbedded();
        }
        else
        {
            CheckServers();
        }
    }

    /// <summary>A setting that seems meant for a server must not leave the program on a file.</summary>
    private void CheckEmbedded()
    {
        problems.AddRange(
            SettingKeys.Resembling(
                configuration,
                name =>
                    name is "coordinationdatabase" or "coordinationbroker"
                    || name.StartsWith("connectionstringscoordination", StringComparison.Ordinal)
                    || Client.Nearest.Distance(name, "connectionstringscoordinationdatabase") <= 2
                    || Client.Nearest.Distance(name, "connectionstringscoordinationbroker") <= 2,
                $"{database.Name} or {broker.Name}",
                except: [.. database.Names, .. broker.Names]
            )
        );
        if (string.IsNullOrWhiteSpace(Options.File))
        {
            problems.Add("Coordination:File is empty. Name the SQLite file, or remove the setting to use coordination.db.");
        }
    }

    private void CheckServers()
    {
        var user = database.Require(Options.Database, $"The role {Options.Role} needs a database{OnServers}.") ? DatabaseUser() : null;
        IsTeam = user is not null && Team.IsLogin(user);
        if (Options.Role == CoordinationRole.Client)
        {
            return;
        }

        var need = $"The role {Options.Role} needs a broker{OnServers}. Only {Role}=Client works without one.";
        var brokerUser = broker.Require(Options.Broker, need) ? BrokerUser() : null;
        if (Options.HostsRuns && (IsTeam ? user : brokerUser) is { } login && Team.IsLogin(login))
        {
            problems.Add(
                $"The role {Options.Role} hosts runs, which the team login {login} may not do. "
                    + $"Set {Role}=Worker (in the environment: Coordination__Role=Worker), or Client if the program only submits runs."
            );
        }
    }

    private string OnServers => Options.Role == CoordinationRole.Everything ? ", because the other server is configured" : "";

    private string? DatabaseUser()
    {
        try
        {
            var connection = new NpgsqlConnectionStringBuilder(PostgresAddress.ToConnectionString(Options.Database!));
            if (!string.IsNullOrWhiteSpace(connection.Host))
            {
                return connection.Username;
            }
        }
        catch (ArgumentException error) when (PostgresAddress.IsUrl(Options.Database) || PostgresAddress.IsKeywordFormat(Options.Database))
        {
            problems.Add($"{database.SourceOf(Options.Database)} cannot be read. {error.Message}");
            return null;
        }
        catch (ArgumentException)
        {
            // Npgsql's message can repeat a password that is in the wrong place.
        }

        problems.Add(
            $"{database.SourceOf(Options.Database)} cannot be read. Expected \"Host=...;Database=...;Username=...;Password=...\" or "
                + "postgres://user:password@host:5432/name. For a SQLite file, set Coordination:File instead."
        );
        return null;
    }

    private string? BrokerUser()
    {
        try
        {
            return BrokerAddress.Parse(Options.Broker).User;
        }
        catch (FormatException error)
        {
            problems.Add($"{broker.SourceOf(Options.Broker)} cannot be read. {error.Message}");
            return null;
        }
    }
}
