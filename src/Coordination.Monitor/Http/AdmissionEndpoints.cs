using Coordination.Workers;

namespace Coordination.Monitor;

/// <summary>Sets or removes an admission limit.</summary>
internal sealed record AdmissionLimitRequest
{
    /// <summary><c>agent</c>, <c>caller</c>, <c>team</c>, <c>key</c>, <c>tenant</c> or <c>workflow</c>.</summary>
    public required string Scope { get; init; }

    /// <summary>The name in that scope, for a key <c>WORKFLOW/TENANT/KEY</c>. A final <c>*</c> covers each name with that prefix separately.</summary>
    public required string Name { get; init; }

    /// <summary>For <c>set</c>: the maximum of unfinished runs, 0 to 100,000.</summary>
    public int? Runs { get; init; }

    /// <summary>For <c>set</c> of a key, a tenant or a workflow: the maximum of runs at once, 1 to 100,000. Further runs are queued.</summary>
    public int? AtOnce { get; init; }

    /// <summary>For <c>set</c> of a caller: the maximum spending in one UTC day.</summary>
    public decimal? UsdPerDay { get; init; }

    /// <summary>For the audit log: up to 500 characters.</summary>
    public required string Reason { get; init; }
}

/// <summary>A limit that was set. The warning says if its agent type or team is unknown, or if its queue can grow too long.</summary>
internal sealed record AdmissionLimitSet(AdmissionLimitView Limit, string? Warning);

/// <summary>The limits that refuse or queue submissions.</summary>
internal static class AdmissionEndpoints
{
    public static void MapAdmission(this RouteGroupBuilder api)
    {
        api.MapGet("/admission", async (AdmissionService limits, CancellationToken ct) => Answer.Of(await limits.ListAsync(ct)));
        api.MapPost("/admission/set", SetAsync).Accepts<AdmissionLimitRequest>("application/json").Requires(MonitorRole.Operator);
        api.MapPost("/admission/remove", RemoveAsync).Accepts<AdmissionLimitRequest>("application/json").Requires(MonitorRole.Operator);
    }

    private static async Task<Answer<AdmissionLimitSet>> SetAsync(HttpContext context, AdmissionService limits, CancellationToken ct)
    {
        var request = await JsonBody.ReadAsync<AdmissionLimitRequest>(context.Request, ct);
        var (scope, reason) = (AdmissionService.ScopeOf(request.Scope), NamedRequest.Reason(request.Reason));
        var values = new AdmissionLimits
        {
            Runs = request.Runs,
            AtOnce = request.AtOnce,
            UsdPerDay = request.UsdPerDay,
        };
        var limit = await limits.SetAsync(Admission.Of(context), scope, request.Name, values, reason, ct);
        return Answer.Of(new AdmissionLimitSet(limit, await limits.WarningAsync(scope, request.Name, ct)));
    }

    private static async Task<Answer<AdmissionLimitView>> RemoveAsync(HttpContext context, AdmissionService limits, CancellationToken ct)
    {
        var request = await JsonBody.ReadAsync<AdmissionLimitRequest>(context.Request, ct);
        var (scope, reason) = (AdmissionService.ScopeOf(request.Scope), NamedRequest.Reason(request.Reason));
        return Answer.Of(await limits.RemoveAsync(Admission.Of(context), scope, request.Name, reason, ct));
    }
}
