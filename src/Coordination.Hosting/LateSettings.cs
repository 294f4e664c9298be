using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Coordination.Hosting;

/// <summary>
/// Follows the configuration from <c>builder.AddCoordination()</c> until the host is built. <c>WebApplicationFactory</c> adds its sources only while the application
/// is being built, so Coordination's services are then registered again. A change that cannot be applied stops the start.
/// </summary>
internal sealed partial class LateSettings
{
    private const string Remedy =
        "Set it before builder.AddCoordination is called: in a test with WebApplicationFactory, use UseSetting instead of ConfigureAppConfiguration.";

    private readonly IServiceCollection services;
    private readonly IConfigurationManager configuration;
    private readonly Action<CoordinationOptions>? configure;
    private readonly CoordinationOptions first;
    private readonly ReleaseDefaults defaults;
    private readonly bool hasDefaultsInCode;
    private List<IConfigurationSource> sources;

    /// <summary>The configuration from which the services were last registered.</summary>
    private Dictionary<string, string> applied;
    private string? fault;
    private bool isChecked;

    /// <summary>Fixes the program's defaults.</summary>
    public LateSettings(IHostApplicationBuilder builder, CoordinationOptions options, Action<CoordinationOptions>? configure)
    {
        (services, configuration, first, this.configure) = (builder.Services, builder.Configuration, options, configure);
        hasDefaultsInCode = services.Any(service => service.ServiceType == typeof(ReleaseDefaults));
        defaults = ProgramDefaults.Of(services, configuration);
        (sources, applied) = ([.. configuration.Sources], Values());
    }

    /// <param name="register">Replaces Coordination's services.</param>
    public void Follow(Action<HostingSettings> register)
    {
        if (defaults.ReadsLateSettings)
        {
            // The subscription ends with the configuration.
            _ = ChangeToken.OnChange(configuration.GetReloadToken, () => Apply(register));
        }
    }

    /// <exception cref="InvalidOperationException">The services do not match the configuration.</exception>
    public void CheckOnce(ILogger logger)
    {
        if (Interlocked.Exchange(ref isChecked, true))
        {
            return;
        }

        if (fault is not null)
        {
            throw new InvalidOperationException(fault);
        }

        var changed = Changed().Where(SettingKeys.DecidesServices).ToList();
        var named = hasDefaultsInCode ? defaults : ReleaseDefaults.OfSetting(ProgramDefaults.SettingIn(configuration)) ?? defaults;
        if (named != defaults)
        {
            changed.Add(ReleaseDefaults.Setting);
        }

        if (changed.Count > 0)
        {
            var problem = TooLate(string.Join(", ", changed));
            Ignored(logger, defaults.ReadsLateSettings || named.ReadsLateSettings ? throw new InvalidOperationException(problem) : problem);
        }
    }

    private static string TooLate(string setting) => $"{setting} has changed since Coordination registered its services. {Remedy}";

    private void Apply(Action<HostingSettings> register)
    {
        // A file that has changed is reloaded on another thread, which must not touch the services.
        if (services.IsReadOnly || sources.SequenceEqual(configuration.Sources))
        {
            return;
        }

        (sources, fault) = ([.. configuration.Sources], null);
        // The application's delegate may read any setting.
        if (!Changed().Any(key => configure is not null || SettingKeys.DecidesServices(key)))
        {
            return;
        }

        HostingSettings settings;
        try
        {
            settings = HostingSettings.Read(configuration, configure);
        }
        catch (InvalidOperationException incomplete)
        {
            // The next source may complete the settings.
            fault = incomplete.Message;
            return;
        }

        fault = FixedSetting(settings.Options) is { } setting ? TooLate(setting) : null;
        if (fault is null)
        {
            register(settings);
            applied = Values();
        }
    }

    /// <summary>The program's later calls have relied on its isolation and on the services of its role, and may have left out its agents.</summary>
    private string? FixedSetting(CoordinationOptions options) =>
        options.Isolate != first.Isolate ? "Coordination:Isolate"
        : options.Role == first.Role || (options.Role == CoordinationRole.Everything && !WorkerSetup.Of(services).HasOmittedAgents) ? null
        : "Coordination:Role";

    private IEnumerable<string> Changed()
    {
        var now = Values();
        return now
            .Keys.Union(applied.Keys, StringComparer.OrdinalIgnoreCase)
            .Where(key => now.GetValueOrDefault(key) != applied.GetValueOrDefault(key));
    }

    private Dictionary<string, string> Values() =>
        configuration
            .AsEnumerable()
            .Where(pair => pair.Value is not null)
            .ToDictionary(pair => pair.Key, pair => pair.Value!, StringComparer.OrdinalIgnoreCase);

    [LoggerMessage(7822, LogLevel.Warning, "A setting is ignored. {Problem}")]
    private static partial void Ignored(ILogger logger, string problem);
}
