using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Sagas.Schema;

/// <summary>Registers all modules, so that an installation with runs or ballots has every table, whichever process migrates it.</summary>
internal static class FullSchema
{
    public static IServiceCollection AddFullSchema(this IServiceCollection services) =>
        services
            .AddSchemaModule<PostgresMessagingDbContext, SqliteMessagingDbContext>(SchemaModule.Messaging)
            .AddSchemaModule<RunsDbContext, PostgresRunsDbContext, SqliteRunsDbContext>(RunsDbContext.Module)
            .AddSchemaModule<ConsensusDbContext, PostgresConsensusDbContext, SqliteConsensusDbContext>(ConsensusDbContext.Module)
            .AddSchemaModule<PostgresWorkersDbContext, SqliteWorkersDbContext>(WorkersDbContext.Module)
            // The monitor's views read the tables of the other modules.
            .AddSchemaModule<PostgresMonitorDbContext, SqliteMonitorDbContext>(MonitorDbContext.Module);
}
