using Coordination.Host.Settings;
using Coordination.Mcp.Server;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;

namespace Coordination.Host.Serving;

/// <summary>Lets scripts call the monitor's API with an access token. A request that has a token never falls back to its cookie.</summary>
internal static class ApiTokens
{
    private const string Scheme = "Coordination.Api";

    public static void Add(IServiceCollection services, MonitorSettings settings, OidcSettings oidc)
    {
        var api = new PathString($"{settings.Path.TrimEnd('/')}/api");
        services.AddAuthentication().AddJwtBearer(Scheme, bearer => Configure(bearer, oidc));
        services.Configure<CookieAuthenticationOptions>(
            CookieAuthenticationDefaults.AuthenticationScheme,
            cookie => cookie.ForwardDefaultSelector = SchemeOf
        );
        services.Configure<OpenIdConnectOptions>(
            OpenIdConnectDefaults.AuthenticationScheme,
            signIn => signIn.ForwardDefaultSelector = SchemeOf
        );

        string? SchemeOf(HttpContext http) =>
            http.Request.Path.StartsWithSegments(api, StringComparison.OrdinalIgnoreCase)
            && http.Request.Headers.Authorization.ToString().StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase)
                ? Scheme
                : null;
    }

    private static void Configure(JwtBearerOptions bearer, OidcSettings oidc)
    {
        BearerTokens.Configure(bearer, oidc.Authority, oidc.ApiAudience);
        bearer.TokenValidationParameters.NameClaimType = oidc.NameClaim;
        bearer.Events = new JwtBearerEvents
        {
            OnTokenValidated = context =>
            {
                if (string.IsNullOrEmpty(BearerTokens.SubjectOf(context.Principal!)))
                    context.Fail("The token has no subject.");
                return Task.CompletedTask;
            },
        };
    }
}
