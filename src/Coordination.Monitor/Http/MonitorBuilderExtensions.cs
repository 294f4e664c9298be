using Coordination.AspNetCore;
using Coordination.Monitor;
using Microsoft.AspNetCore.Hosting;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Adds the monitor to an ASP.NET Core application.</summary>
public static class MonitorBuilderExtensions
{
    /// <summary>
    /// Registers the monitor and maps it at <c>/coordination</c>, behind the application's middleware. For another path, also call
    /// <see cref="MonitorEndpoints.MapCoordinationMonitor"/>. Without a policy, the monitor starts only in Development and serves only this machine.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="InvalidOperationException">No option says who may use the monitor, and this is not Development; or it was added before.</exception>
    public static WebApplicationBuilder AddCoordinationMonitor(this WebApplicationBuilder builder, Action<MonitorOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddCoordinationMonitor(options =>
        {
            configure?.Invoke(options);
            // The mapping checks this too, but only after agents have started.
            new Admission(options, builder.Environment).ThrowIfOpen();
        });
        var mapping = new DefaultMapping<MonitorOptions>(routes => routes.MapCoordinationMonitor());
        builder.Services.AddRoutingCore().AddSingleton(mapping).AddSingleton<IStartupFilter>(mapping);
        return builder;
    }
}
