using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting;

namespace Coordination.Monitor;

/// <summary>Maps the monitor once the application has built its pipeline, unless the application has mapped it.</summary>
internal sealed class DefaultMapping : IStartupFilter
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
            // The monitor joins the application's routes if it has any, because a fallback route would otherwise take the monitor's requests.
            if (!app.Properties.ContainsKey(Routes))
            {
                app.UseRouting();
                if (
                    app.ApplicationServices.GetService<IServiceProviderIsService>()?.IsService(typeof(IAuthorizationHandlerProvider))
                    is true
                )
                    app.UseAuthorization();
            }
            app.UseEndpoints(routes => routes.MapCoordinationMonitor());
        };
}
