using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>How the HTTP API and the MCP server turn a request's user into a caller.</summary>
internal static class CallerRules
{
    /// <summary>Whether the request comes from this machine and names it. The name guards against DNS rebinding.</summary>
    public static bool IsLocal(HttpContext http) =>
        (
            string.Equals(http.Request.Host.Host, "localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(http.Request.Host.Host, out var named) && IPAddress.IsLoopback(named))
        )
        && http.Connection.RemoteIpAddress is { } from
        && IPAddress.IsLoopback(from.IsIPv4MappedToIPv6 ? from.MapToIPv4() : from);

    public static Viewer ViewerOf(
        ClaimsPrincipal user,
        string via,
        MonitorOptions monitor,
        Func<ClaimsPrincipal, IEnumerable<MonitorRole>>? rolesOf,
        Func<ClaimsPrincipal, IEnumerable<string>>? tenantsOf
    )
    {
        var roles = (rolesOf ?? monitor.RolesOf)(user).ToHashSet();
        if (roles.Count > 0)
            roles.Add(MonitorRole.Viewer);
        var tenants = (tenantsOf ?? monitor.TenantsOf)?.Invoke(user).ToHashSet(StringComparer.Ordinal);
        return new Viewer(Text.Bounded(monitor.UserName(user) is { Length: > 0 } name ? name : "anonymous", 200), roles, via)
        {
            Tenants = tenants?.Contains(MonitorOptions.AllTenants) is true ? null : tenants,
        };
    }

    /// <summary>Check the result with <see cref="TenantFault"/>.</summary>
    public static Caller Of(HttpContext http, Viewer viewer, string subject) =>
        new(
            viewer with
            {
                From = http.Connection.RemoteIpAddress?.ToString(),
            },
            RequesterOf(viewer.Via, subject),
            http.Request.Headers[Caller.TenantHeader].ToString() is { Length: > 0 } chosen ? chosen : null
        )
        {
            Subject =
                !string.IsNullOrWhiteSpace(subject) && Text.Bounded(subject, 200) == subject ? subject : RequesterOf(viewer.Via, subject),
        };

    public static string? TenantFault(Caller caller) =>
        caller.Viewer.Tenants is { Count: 0 } ? "The token has no tenant."
        : caller.ChosenTenant is { } chosen && caller.Viewer.Tenants?.Contains(chosen) is false
            ? $"The token does not have the tenant that {Caller.TenantHeader} names."
        : caller.Tenant is { } tenant
        && (tenant.Length is 0 or > 64 || !tenant.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-'))
            ? "A tenant's name must have 1 to 64 of the characters a-z 0-9 -."
        : null;

    /// <summary>A name can change or pass to another person, so runs belong to the token's subject. One that does not fit a requester is hashed.</summary>
    private static string RequesterOf(string via, string subject) =>
        Text.Bounded(subject, 190) == subject
            ? $"{via}:{subject}"
            : $"{via}#{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(subject)))}";
}
