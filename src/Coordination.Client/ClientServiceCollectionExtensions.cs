using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the clients in a program that neither hosts runs nor executes steps.</summary>
public static class ClientServiceCollectionExtensions
{
#pragma warning disable RS0026, RS0027 // The overloads differ in a required parameter.
    /// <summary>
    /// Adds <see cref="RunClient"/>, <see cref="BallotClient"/> and <see cref="EffectClient"/> on a database that a host serves. What they store is
    /// picked up by the host within a tenth of a second.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="connectionString"><c>Host=...;Database=...;Username=...;Password=...</c> or <c>postgres://user:password@host:5432/name</c></param>
    /// <param name="configure">Further settings.</param>
    /// <exception cref="InvalidOperationException">The program already has a store. Use <c>AddRunClient</c> instead.</exception>
    public static IServiceCollection AddCoordinationClient(
        this IServiceCollection services,
        string connectionString,
        Action<PostgresStoreOptions>? configure = null
    ) => services.AddCoordinationClient(connectionString, ProgramDefaults.Of(services).Isolate, configure);

    /// <inheritdoc cref="AddCoordinationClient(IServiceCollection, string, Action{PostgresStoreOptions}?)"/>
    /// <param name="services">The program's services.</param>
    /// <param name="connectionString">The host's database.</param>
    /// <param name="isolate">Neither offers an <c>NpgsqlDataSource</c> to the application nor adopts the application's.</param>
    /// <param name="configure">Further settings.</param>
    public static IServiceCollection AddCoordinationClient(
        this IServiceCollection services,
        string connectionString,
        bool isolate,
        Action<PostgresStoreOptions>? configure = null
    )
    {
        services.UseDefaults(ProgramDefaults.Of(services));
        if (isolate)
        {
            services.Isolate();
        }

        services.AddLogging();
        services.AddPostgres(store =>
        {
            store.ConnectionString = connectionString;
            // This process delivers no messages, so a host may take them from the outbox immediately.
            store.Grace = TimeSpan.Zero;
            configure?.Invoke(store);
        });
        services.TryAddSingleton(ThisProcess.As("coordination-client"));
        services.TryAddSingleton<EnvelopeFactory>();
        return services.AddClients();
    }
#pragma warning restore RS0026, RS0027

    /// <summary>
    /// Names the release whose defaults the program wants, instead of the setting <c>Coordination:Defaults</c>. Call it before <c>AddCoordinationClient</c> or
    /// <c>services.AddCoordination</c>, or in the registration of a deployment check. <c>builder.AddCoordination</c> takes the name as an argument.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="release">For example <c>0.7</c>.</param>
    /// <exception cref="ArgumentException">This release does not know those defaults.</exception>
    /// <exception cref="InvalidOperationException">Coordination has already been added with other defaults.</exception>
    public static IServiceCollection AddCoordinationDefaults(this IServiceCollection services, string release)
    {
        ArgumentNullException.ThrowIfNull(release);
        return services.UseDefaults(ReleaseDefaults.Named(release, nameof(release)));
    }

    /// <summary>
    /// Makes this program's agents and clients refuse what otherwise gives a warning and marks the run, because a correct program can cause it too. An example is
    /// an approval that the agent has not used.
    /// </summary>
    public static IServiceCollection AddStrictChecks(this IServiceCollection services) => services.AddStrictChecks(enabled: true);

    /// <summary>Turns strict checks on or off, whichever defaults the program has. The last call counts.</summary>
    public static IServiceCollection AddStrictChecks(this IServiceCollection services, bool enabled) =>
        services.Replace(ServiceDescriptor.Singleton(new StrictChecks(enabled)));

    internal static IServiceCollection AddClients(this IServiceCollection services)
    {
        services.RequireStore();
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<EndsHere>();
        services.TryAddSingleton(all => new RunClient(
            all.GetRequiredService<IUnitOfWorkFactory>(),
            all.GetRequiredService<EnvelopeFactory>(),
            all.GetRequiredService<TimeProvider>(),
            all.GetRequiredService<EndsHere>()
        )
        {
            ReusesRejectedIds = ProgramDefaults.Of(all).ReusesRejectedIds,
            Checks = ChecksOf(all),
        });
        services.TryAddSingleton<BodyStore>();
        services.TryAddSingleton<EffectClient>();
        services.TryAddSingleton<StopClient>();
        services.TryAddSingleton<StopStore>();
        services.TryAddSingleton<KnownStops>();
        services.TryAddSingleton<IMovedDeadlines>(all => all.GetRequiredService<KnownStops>());
        services.TryAddSingleton(all => new BallotClient(
            all.GetRequiredService<IUnitOfWorkFactory>(),
            all.GetRequiredService<EnvelopeFactory>(),
            all.GetRequiredService<TimeProvider>()
        )
        {
            Checks = ChecksOf(all),
            RequiresConfirmedAnswers = ProgramDefaults.Of(all).RequiresConfirmedAnswers,
        });
        services.TryAddSingleton(all => new PeopleInbox(
            all.GetRequiredService<IUnitOfWorkFactory>(),
            all.GetRequiredService<RunClient>(),
            all.GetRequiredService<BallotClient>(),
            all.GetRequiredService<TimeProvider>()
        ));
        services.TryAddSingleton<BudgetClient>();
        services.TryAddSingleton(all => new AdmissionClient(all.GetRequiredService<IUnitOfWorkFactory>()));
        services.TryAddSingleton<PriceClient>();
        services.TryAddSingleton<BackendAdmin>();
        services.TryAddSingleton<LockAdmin>();
        services.AddScheduleStore().TryAddSingleton(all => new ScheduleClient(all.GetRequiredService<ScheduleStore>(), ChecksOf(all)));
        services.TryAddSingleton(all => new RecordClient(all.GetRequiredService<IUnitOfWorkFactory>(), ChecksOf(all)));
        return services;
    }

    internal static IServiceCollection AddScheduleStore(this IServiceCollection services)
    {
        services.TryAddSingleton<DatabaseClock>();
        services.TryAddSingleton<ScheduleClock>();
        services.TryAddSingleton<ScheduleStore>();
        return services;
    }

    private static ClientChecks ChecksOf(IServiceProvider services) =>
        new(
            services.GetService<ILogger<RunClient>>() ?? NullLogger<RunClient>.Instance,
            StrictChecks.AreOn(services),
            ProgramDefaults.Of(services)
        );
}
