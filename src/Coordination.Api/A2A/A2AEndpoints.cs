using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api;

internal static class A2AEndpoints
{
    public static void Add(IServiceCollection services) { }

    public static void Map(RouteGroupBuilder api) { }
}
