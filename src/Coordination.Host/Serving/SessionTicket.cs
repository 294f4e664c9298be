using System.Security.Claims;
using Coordination.Host.Settings;
using Coordination.Monitor;
using Coordination.Persistence;
using Microsoft.AspNetCore.Authentication;

namespace Coordination.Host.Serving;

/// <summary>Keeps the session cookie under 4 KB, although a provider may name hundreds of groups. Servers and proxies refuse long headers.</summary>
internal static class SessionTicket
{
    /// <summary>Encryption and Base64 make about 3,750 bytes of this.</summary>
    private const int MaxBytes = 2_700;

    private const int MaxNameLength = 200;

    /// <summary>Reduces the ticket to the user's name, roles and tenants. Returns false if it is still too large.</summary>
    public static async Task<bool> ReduceAsync(TicketReceivedContext context, OidcSettings oidc)
    {
        var user = context.Principal!;
        List<string> tenants = [.. user.FindAll(oidc.TenantClaim ?? "").Select(claim => claim.Value).Distinct(StringComparer.Ordinal)];
        if (Fits(tenants.Contains(MonitorOptions.AllTenants, StringComparer.Ordinal) ? tenants = [MonitorOptions.AllTenants] : tenants))
            return true;
        // Signing out then names only the client.
        context.Properties!.StoreTokens([]);
        return Fits(tenants) || Fits(await UsedAsync(tenants, context.HttpContext));

        bool Fits(IEnumerable<string> kept)
        {
            context.Principal = Reduced(user, kept, oidc);
            return TicketSerializer.Default.Serialize(new(context.Principal, context.Properties, context.Scheme.Name)).Length <= MaxBytes;
        }
    }

    private static ClaimsPrincipal Reduced(ClaimsPrincipal user, IEnumerable<string> tenants, OidcSettings oidc)
    {
        var names = new[] { "sub", oidc.NameClaim }
            .Select(user.FindFirst)
            .OfType<Claim>()
            .Select(claim => (claim.Type, Value: claim.Value[..Math.Min(claim.Value.Length, MaxNameLength)]));
        // The provider's own values stay, so that a changed mapping applies to open sessions too.
        var roles = user.FindAll(oidc.RoleClaim)
            .Where(claim => MonitorHosting.RoleOf(claim, oidc) is not null)
            .DistinctBy(claim => MonitorHosting.RoleOf(claim, oidc))
            .Select(claim => (claim.Type, claim.Value));
        var claims = names.Concat(roles).Concat(tenants.Select(tenant => (Type: oidc.TenantClaim!, Value: tenant))).Distinct();
        return new(
            new ClaimsIdentity(
                claims.Select(claim => new Claim(claim.Type, claim.Value)),
                user.Identity!.AuthenticationType,
                oidc.NameClaim,
                oidc.RoleClaim
            )
        );
    }

    /// <summary>Returns the tenants that have a team or a run. If the claim holds all of a user's groups, most of them are no tenants.</summary>
    private static Task<IReadOnlyList<string>> UsedAsync(List<string> tenants, HttpContext context) =>
        context
            .RequestServices.GetRequiredService<IUnitOfWorkFactory>()
            .QueryAsync(
                $"SELECT tenant FROM coordination.team WHERE tenant {tenants:in} UNION SELECT tenant FROM coordination.run WHERE tenant {tenants:in}",
                row => row.Text("tenant"),
                context.RequestAborted
            );
}
