using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Store;

/// <summary>Marks a container whose store <c>builder.AddCoordination()</c> has registered.</summary>
internal sealed class StoreOfBuilder
{
    public const string Conflict =
        "builder.AddCoordination() registers the store itself, and this program also calls services.AddCoordination, AddCoordinationClient, "
        + "UsePostgres or UseSqlite. Remove that call. CoordinationOptions has the servers, and its Engine takes further settings.";

    public static bool IsIn(IServiceCollection services) => services.Any(service => service.ServiceType == typeof(StoreOfBuilder));
}
