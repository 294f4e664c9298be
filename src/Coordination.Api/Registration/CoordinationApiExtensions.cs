using Coordination.Api;
using Coordination.AspNetCore;
using Coordination.Persistence;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Serves agents over HTTP from an application that has a store (<c>AddCoordination</c>, or a store alone).</summary>
public static class CoordinationApiExtensions
{
    /// <summary>Registers the HTTP API and maps it at <c>/api/v1</c>, behind the application's middleware. For another path, also call <see cref="MapCoordinationApi"/>.</summary>
    /// <exception cref="ArgumentException">An option or an entry is invalid. The message lists every fault.</exception>
    public static WebApplicationBuilder AddCoordinationApi(this WebApplicationBuilder builder, Action<CoordinationApiOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var mapping = new DefaultMapping<CoordinationApiOptions>(routes => routes.MapCoordinationApi());
        builder.Services.AddCoordinationApi(configure).AddRoutingCore().AddSingleton(mapping).AddSingleton<IStartupFilter>(mapping);
        return builder;
    }

    /// <summary>Adds what <see cref="MapCoordinationApi"/> serves. The audit log's table is migrated with the others.</summary>
    /// <exception cref="ArgumentException">An option or an entry is invalid. The message lists every fault.</exception>
    public static IServiceCollection AddCoordinationApi(this IServiceCollection services, Action<CoordinationApiOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        if (services.Any(service => service.ServiceType == typeof(ApiGate)))
            throw new InvalidOperationException("The HTTP API is already registered.");
        var options = new CoordinationApiOptions();
        configure(options);
        var (tools, faults) = options.Read();
        if (faults.Count > 0)
            throw new ArgumentException(string.Join('\n', faults), nameof(configure));

        services.AddToolRunReads().AddSingleton(options).AddSingleton<ApiGate>();
        services.AddSingleton(all => new ToolCatalog(tools, all.GetRequiredService<Reads>()));
        services.AddSingleton(all => new WaitLimit(options.MaxWaitingRequests, options.MaxPerCallerUnder(ProgramDefaults.Of(all))));
        services.AddSingleton(all => new StreamLimit(options.MaxStreams, options.MaxPerCallerUnder(ProgramDefaults.Of(all))));
        services.AddSingleton<ToolRuns>().AddSingleton<ToolConversations>().AddSingleton<ToolSchedules>().AddSingleton<RequestKeys>();
        services.AddSingleton<KeySpellings>();
        services.AddSingleton<RunRoutes>().AddSingleton<ConversationRoutes>().AddSingleton<ScheduleRoutes>().AddSingleton<ApiRoutes>();
        // The default mapping checks this too, but only after agents have started.
        services.AddOptions<CoordinationApiOptions>().Configure<ApiGate>((_, gate) => gate.ThrowIfOpen()).ValidateOnStart();
        ChatEndpoints.Add(services);
        A2AEndpoints.Add(services);
        Webhooks.Add(services, tools);
        return services;
    }

    /// <summary>Maps the HTTP API below <paramref name="prefix"/>.</summary>
    /// <exception cref="InvalidOperationException">The API is not registered, has no authentication outside Development, or has a team's database login.</exception>
    public static IEndpointConventionBuilder MapCoordinationApi(this IEndpointRouteBuilder endpoints, string prefix = "/api/v1")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var services = endpoints.ServiceProvider;
        var gate = services.GetService<ApiGate>() ?? throw new InvalidOperationException("Call AddCoordinationApi(...) first.");
        gate.ThrowIfOpen();
        if (services.GetRequiredService<IUnitOfWorkFactory>().Dialect.TeamLogin is not null)
            throw new InvalidOperationException(
                "The HTTP API needs the host's database login: a team's login can neither read the registry nor write the audit log."
            );
        services.GetService<DefaultMapping<CoordinationApiOptions>>()?.IsMapped = true;

        var options = services.GetRequiredService<CoordinationApiOptions>();
        var api = endpoints.MapGroup(prefix.TrimEnd('/')).ExcludeFromDescription().DisableCookieRedirect();
        if (options.Policy is { } policy)
            api.RequireAuthorization(policy);
        else if (options.Authenticate is not null || options.IsLocal)
            api.AllowAnonymous();
        api.AddEndpointFilter(gate);
        services.GetRequiredService<ApiRoutes>().Map(api);
        ChatEndpoints.Map(api);
        A2AEndpoints.Map(api);
        return api;
    }
}
