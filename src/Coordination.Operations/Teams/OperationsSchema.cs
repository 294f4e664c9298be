using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Coordination.Operations;

internal static class OperationsSchema
{
    /// <summary>Adds the tables and views of the audit log and of operators' queries to the program's schema.</summary>
    public static IServiceCollection AddOperationsSchema(this IServiceCollection services)
    {
        services.TryAddSingleton<ISchemaFollowUp, TeamRenewal>();
        return services
            // Its views are over the tables of these, whatever else is registered and when.
            .AddSchemaModule<PostgresMessagingDbContext, SqliteMessagingDbContext>(SchemaModule.Messaging)
            .AddSchemaModule<RunsDbContext, PostgresRunsDbContext, SqliteRunsDbContext>(RunsDbContext.Module)
            .AddSchemaModule<ConsensusDbContext, PostgresConsensusDbContext, SqliteConsensusDbContext>(ConsensusDbContext.Module)
            .AddWorkersSchema()
            .AddSchemaModule<PostgresMonitorDbContext, SqliteMonitorDbContext>(MonitorDbContext.Module);
    }
}
