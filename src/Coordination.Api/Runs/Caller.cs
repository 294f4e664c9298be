using System.Security.Claims;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Coordination.Api;

/// <summary>An authenticated caller.</summary>
/// <param name="Viewer">The name for the audit log, the protocol, the roles and the permitted tenants.</param>
/// <param name="Requester">The stable identity that the caller's runs carry as their requester.</param>
/// <param name="ChosenTenant">The tenant that the request names, if any. It is one of the permitted tenants.</param>
internal sealed record Caller(Viewer Viewer, string Requester, string? ChosenTenant)
{
    public const string TenantHeader = "Coordination-Tenant";
    public const string KeyHeader = "Idempotency-Key";

    // Requesters, run ids and business scopes contain these names.
    public const string Mcp = "mcp";
    public const string Http = "http";

    /// <summary>When the caller's token or session expires, if that is known.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The authenticated subject, or its hash if it does not fit a run.</summary>
    public string Subject { get; init; } = Requester;

    /// <summary>Null if nothing authenticates callers.</summary>
    public ClaimsPrincipal? User { get; init; }

    /// <summary>The further members of a chat page's request.</summary>
    public JsonElement? PageBody { get; init; }

    public bool IsMcp => Viewer.Via == Mcp;

    /// <summary>What the caller's protocol calls the request key.</summary>
    public string KeyName => IsMcp ? ResolvedTool.RequestKey : KeyHeader;

    /// <summary>What the caller's protocol calls an agent's input.</summary>
    public string InputName => IsMcp ? "arguments" : "input";

    /// <summary>The tenant of new runs; null if the caller has several and has chosen none.</summary>
    public string? Tenant =>
        ChosenTenant
        ?? (
            Viewer.Tenants is null ? Envelope.DefaultTenant
            : Viewer.Tenants.Count == 1 ? Viewer.Tenants.Single()
            : null
        );

    /// <summary>Returns the caller of a request that the gate has admitted.</summary>
    public static Caller Of(HttpContext http) => http.Features.GetRequiredFeature<Caller>();

    public static string? SubjectOf(ClaimsPrincipal user) => (user.FindFirst("sub") ?? user.FindFirst(ClaimTypes.NameIdentifier))?.Value;

    /// <exception cref="ToolRefusal">The caller has several tenants, and has chosen none.</exception>
    public string RequireTenant() =>
        Tenant
        ?? throw new ToolRefusal(
            RefusalCode.InvalidRequest,
            $"Your token has several tenants. Name one in the HTTP header {TenantHeader}."
        );

    /// <summary>Returns the caller as an entry's agent sees it.</summary>
    public RunCaller IdentityFor(ServedTool tool)
    {
        var claims = (User?.Claims ?? [])
            .Where(claim => tool.Claims.Contains(claim.Type, StringComparer.Ordinal))
            .GroupBy(claim => claim.Type, claim => claim.Value, StringComparer.Ordinal)
            .ToDictionary(values => values.Key, IReadOnlyList<string> (values) => [.. values], StringComparer.Ordinal);
        return new RunCaller { Subject = Subject, Claims = claims.Count > 0 ? claims : null };
    }

    public bool Owns(string requester, string tenant) => requester == Requester && Viewer.Tenants?.Contains(tenant) != false;
}
