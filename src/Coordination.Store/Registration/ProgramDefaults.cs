using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Store;

/// <summary>Keeps a program's <see cref="ReleaseDefaults"/> in its container. Code overrides the setting, and the first use fixes the choice.</summary>
internal static class ProgramDefaults
{
    /// <exception cref="InvalidOperationException">Other defaults are in use already.</exception>
    public static IServiceCollection UseDefaults(this IServiceCollection services, ReleaseDefaults defaults) =>
        Registered<ReleaseDefaults>(services) is not { } used ? services.AddSingleton(defaults)
        : used == defaults ? services
        : throw new InvalidOperationException(
            $"The program cannot choose the defaults {defaults.Release}, because Coordination was added with the defaults {used.Release}. "
                + $"Name them once, and first: in builder.AddCoordination(defaults: \"{defaults.Release}\"), in TestHostOptions.Defaults, "
                + "or with AddCoordinationDefaults before the other calls."
        );

    /// <summary>Returns the defaults that code has chosen, or else those of the application's configuration or the environment.</summary>
    /// <exception cref="InvalidOperationException">The setting is invalid.</exception>
    public static ReleaseDefaults Of(IServiceCollection services, IConfiguration? configuration = null)
    {
        configuration ??= Registered<IConfiguration>(services) ?? Registered<HostBuilderContext>(services)?.Configuration;
        var defaults = Registered<ReleaseDefaults>(services) ?? ReleaseDefaults.OfSetting(SettingIn(configuration)) ?? OfEnvironment();
        services.UseDefaults(defaults);
        return defaults;
    }

    /// <summary>Returns null if nothing has fixed the choice yet.</summary>
    public static ReleaseDefaults? ChosenIn(IServiceCollection services) => Registered<ReleaseDefaults>(services);

    public static ReleaseDefaults Of(IServiceProvider? services) => services?.GetService<ReleaseDefaults>() ?? ReleaseDefaults.Original;

    /// <summary>Reads <c>Coordination__Defaults</c>, for a test tool or a client that has no configuration.</summary>
    /// <exception cref="InvalidOperationException">The variable is invalid.</exception>
    public static ReleaseDefaults OfEnvironment() =>
        ReleaseDefaults.OfSetting(new ConfigurationBuilder().AddEnvironmentVariables().Build()[ReleaseDefaults.Setting])
        ?? ReleaseDefaults.Original;

    /// <summary>Returns the last value that is not empty, because Compose passes an empty variable where none is set.</summary>
    public static string? SettingIn(IConfiguration? configuration) =>
        configuration is IConfigurationRoot root
            ? root
                .Providers.Select(source => source.TryGet(ReleaseDefaults.Setting, out var value) ? value : null)
                .LastOrDefault(value => !string.IsNullOrWhiteSpace(value))
            : configuration?[ReleaseDefaults.Setting];

    private static T? Registered<T>(IServiceCollection services)
        where T : class =>
        services.LastOrDefault(service => service.ServiceType == typeof(T) && !service.IsKeyedService)?.ImplementationInstance as T;
}
