using Coordination.Sagas.Schema;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Coordination.Operations;

internal static class OperationsSchema
{
    /// <summary>Adds all tables to the program's schema, and has a migration renew the rights of teams.</summary>
    public static IServiceCollection AddOperationsSchema(this IServiceCollection services)
    {
        services.TryAddSingleton<ISchemaFollowUp, TeamRenewal>();
        return services.AddFullSchema();
    }
}
