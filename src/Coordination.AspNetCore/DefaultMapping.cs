using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.AspNetCore;

/// <summary>Maps a feature once the application has built its pipeline, unless the application has mapped it.</summary>
/// <typeparam name="TOptions">Tells the features apart.</typeparam>
internal sealed class DefaultMapping<TOptions>(Action<IEndpointRouteBuilder> map) : IStartupFilter
{
    // UseRouting sets this property, and UseEndpoints adds to the routes that it holds.
    private const string Routes = "__EndpointRouteBuilder";

    public bool IsMapped { get; set; }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app =>
        {
            next(app);
            if (IsMapped)
                return;
            // The feature joins the application's routes if it has any, because a fallback route would otherwise take its requests.
            if (!app.Properties.ContainsKey(Routes))
            {
                app.UseRouting();
                if (
                    app.ApplicationServices.GetService<IServiceProviderIsService>()?.IsService(typeof(IAuthorizationHandlerProvider))
                    is true
                )
                    app.UseAuthorization();
            }
            app.UseEndpoints(map);
        };
}
