using System.Security.Claims;
using Coordination.Contracts;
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

    public bool Owns(string requester, string tenant) => requester == Requester && Viewer.Tenants?.Contains(tenant) != false;
}
