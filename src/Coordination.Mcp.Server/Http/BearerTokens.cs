using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Server;

/// <summary>The token checks that the MCP server shares with the monitor's API in the host: signature, issuer, audience, lifetime and subject.</summary>
internal static class BearerTokens
{
    public static void Configure(JwtBearerOptions bearer, string? authority, string? audience)
    {
        bearer.Authority = authority;
        bearer.RequireHttpsMetadata = authority?.StartsWith("http:", StringComparison.OrdinalIgnoreCase) is not true;
        bearer.Audience = audience;
        bearer.BackchannelTimeout = TimeSpan.FromSeconds(10);
        bearer.MapInboundClaims = false;
        bearer.SaveToken = false;
        bearer.TokenValidationParameters.NameClaimType = "preferred_username";
    }

    public static string? SubjectOf(ClaimsPrincipal user) => Caller.SubjectOf(user);

    /// <summary>
    /// Runs the bearer handler without registering it as a scheme. A registered scheme would change the application's default scheme, so that it could lose its own
    /// sign-in, or accept these tokens on its other endpoints.
    /// </summary>
    public static async Task<AuthenticateResult> AuthenticateAsync(HttpContext http, string scheme)
    {
        var handler = ActivatorUtilities.CreateInstance<JwtBearerHandler>(http.RequestServices);
        await handler.InitializeAsync(new AuthenticationScheme(scheme, displayName: null, typeof(JwtBearerHandler)), http);
        return await handler.AuthenticateAsync();
    }
}
