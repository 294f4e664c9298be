using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Schema;
using MassTransit;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Hosts ballots.</summary>
public static class ConsensusRegistration
{
    /// <summary>Adds the ballot saga to this process, with the voters and policies that it knows, and all tables to its schema.</summary>
    public static CoordinationBuilder AddConsensus(this CoordinationBuilder builder, Action<ConsensusOptions>? configure = null)
    {
        var settings = new ConsensusOptions();
        configure?.Invoke(settings);
        return builder.HostBallots(settings);
    }

    internal static CoordinationBuilder HostBallots(this CoordinationBuilder builder, ConsensusOptions settings)
    {
        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton<IValidateOptions<ConsensusOptions>>(new ConsensusOptionsCheck(settings));
        builder.Services.AddOptions<ConsensusOptions>().ValidateOnStart();

        builder.Services.AddFullSchema();
        builder.Services.TryAddSingleton<BallotMetrics>();
        builder.Services.TryAddSingleton<StopStore>();
        builder.Services.TryAddSingleton<KnownStops>();
        builder.Services.TryAddSingleton<IMovedDeadlines>(all => all.GetRequiredService<KnownStops>());
        builder.Services.TryAddSingleton<PausedWork>();
        builder.Services.TryAddSingleton<StopReach>();
        builder.Services.AddSingleton(services => new BallotDriver(
            new OpeningCheck(settings) { IsStrict = ProgramDefaults.Of(services).StrictBallots },
            new BallotStore(services.GetRequiredService<IUnitOfWorkFactory>().Dialect),
            new BallotMail(services.GetRequiredService<EnvelopeFactory>()),
            // The agent types are known where runs are hosted.
            services.GetService<Attempts>(),
            services.GetRequiredService<StopReach>(),
            services.GetRequiredService<KnownTeams>(),
            services.GetRequiredService<DatabaseClock>(),
            services.GetRequiredService<BallotMetrics>(),
            services.GetRequiredService<ILogger<BallotDriver>>()
        )
        {
            ChecksBudgets = ProgramDefaults.Of(services).BudgetsCoverBallots,
        });

        builder.Services.AddSingleton(ConsensusDbContext.Table);
        builder.AddToBus(bus =>
            bus.AddSagaStateMachine<BallotStateMachine, BallotSaga>().CoordinationRepository<BallotSaga, ConsensusDbContext>()
        );
        builder.AddEndpoint(
            Wire.BallotsEndpoint,
            (context, endpoint) => endpoint.ConfigureSaga<BallotSaga>(context),
            settings.Concurrency,
            settings.Concurrency * 4
        );
        return builder;
    }

    private sealed class ConsensusOptionsCheck(ConsensusOptions settings) : IValidateOptions<ConsensusOptions>
    {
        public ValidateOptionsResult Validate(string? name, ConsensusOptions options) =>
            settings.Faults() is { Count: > 0 } faults ? ValidateOptionsResult.Fail(faults) : ValidateOptionsResult.Success;
    }
}
