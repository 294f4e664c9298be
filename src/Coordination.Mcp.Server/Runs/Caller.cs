using Coordination.Contracts;

namespace Coordination.Mcp.Server;

/// <summary>An authenticated caller.</summary>
/// <param name="Viewer">The name for the audit log, the roles and the permitted tenants.</param>
/// <param name="Requester">The stable identity that the caller's runs carry as their requester.</param>
/// <param name="ChosenTenant">The tenant that the request names, if any. It is one of the permitted tenants.</param>
internal sealed record Caller(Viewer Viewer, string Requester, string? ChosenTenant)
{
    public const string TenantHeader = "Coordination-Tenant";

    /// <summary>The tenant of new runs; null if the caller has several and has chosen none.</summary>
    public string? Tenant =>
        ChosenTenant
        ?? (
            Viewer.Tenants is null ? Envelope.DefaultTenant
            : Viewer.Tenants.Count == 1 ? Viewer.Tenants.Single()
            : null
        );

    public bool Owns(string requester, string tenant) => requester == Requester && Viewer.Tenants?.Contains(tenant) != false;
}
