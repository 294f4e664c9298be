using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api;

internal static class ChatEndpoints
{
    public static void Add(IServiceCollection services) { }

    public static void Map(RouteGroupBuilder api) { }
}
