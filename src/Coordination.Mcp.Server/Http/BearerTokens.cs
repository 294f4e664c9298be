using System.Security.Claims;
using Microsoft.AspNetCore.Authentication.JwtBearer;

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
}
