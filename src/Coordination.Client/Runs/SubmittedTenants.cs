using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>The tenants of a client's latest submissions. A cancellation must name the tenant, which the database shows only after a host has accepted the run.</summary>
internal sealed class SubmittedTenants
{
    private const int Capacity = 4_096;

    private readonly Lock gate = new();
    private readonly Queue<(Guid RunId, string Tenant)> latest = new();

    public void Add(Guid runId, string tenant)
    {
        if (tenant == Envelope.DefaultTenant)
        {
            return;
        }

        lock (gate)
        {
            if (latest.Count == Capacity)
            {
                latest.Dequeue();
            }

            latest.Enqueue((runId, tenant));
        }
    }

    /// <summary>Returns null for the default tenant, and for an unknown run.</summary>
    public string? Of(Guid runId)
    {
        lock (gate)
        {
            return latest.LastOrDefault(one => one.RunId == runId).Tenant;
        }
    }
}
