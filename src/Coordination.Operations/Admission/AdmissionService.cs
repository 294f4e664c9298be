using System.Net;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>An admission limit, or a default of the HTTP API.</summary>
/// <param name="Id">The scope, a colon and the name. A default begins with <c>api-default:</c>.</param>
/// <param name="Runs">The maximum of unfinished runs.</param>
/// <param name="UsdPerDay">A caller's maximum spending in one UTC day.</param>
/// <param name="AtOnce">The maximum of runs that have started and not ended. Further runs are queued.</param>
internal sealed record AdmissionLimitView(string Id, int? Runs, decimal? UsdPerDay, int? AtOnce)
{
    public static AdmissionLimitView Of(AdmissionLimit limit) => new(limit.Id, limit.MaxRuns, Money.Usd(limit.MaxMicroUsd), limit.AtOnce);

    public string Describe()
    {
        string?[] parts =
        [
            AtOnce is null ? null : $"{AtOnce} run(s) at once",
            Runs is null ? null : $"{Runs} unfinished run(s)",
            UsdPerDay is { } usd ? $"{Money.Format(usd)} a day" : null,
        ];
        return string.Join(" and ", parts.OfType<string>());
    }
}

/// <summary>An admission limit with its refusals of the last ten minutes.</summary>
internal sealed record AdmissionRow(string Id, int? Runs, decimal? UsdPerDay, long Refusals, int? AtOnce);

/// <summary>The operators' limits, followed by the defaults of the HTTP API, the callers that use most of each, and the longest queues.</summary>
internal sealed record AdmissionList(
    IReadOnlyList<AdmissionRow> Limits,
    IReadOnlyList<AdmissionCaller> Callers,
    IReadOnlyList<QueueView> Queues
);

/// <summary>Lists, sets and removes admission limits for an operator.</summary>
internal sealed class AdmissionService(
    IUnitOfWorkFactory units,
    Reads reads,
    AdmissionClient limits,
    RunClient runs,
    AuditTrail audit,
    ReleaseDefaults? defaults = null
)
{
    /// <exception cref="Refusal">The text names no scope.</exception>
    public static AdmissionScope ScopeOf(string text) =>
        text switch
        {
            "agent" => AdmissionScope.Agent,
            "caller" => AdmissionScope.Caller,
            "team" => AdmissionScope.Team,
            "key" => AdmissionScope.Key,
            "tenant" => AdmissionScope.Tenant,
            "workflow" => AdmissionScope.Workflow,
            _ => throw Invalid(
                "scope",
                $"The scope '{Text.Bounded(text, 64)}' is unknown. It must be agent, caller, team, key, tenant or workflow."
            ),
        };

    public async Task<AdmissionList> ListAsync(CancellationToken cancellationToken)
    {
        var refused = await units.QueryAsync(RecentRefusals.Query, RecentRefusals.Read, cancellationToken);
        var refusals = refused.ToDictionary(one => one.LimitId, one => one.Refusals, StringComparer.Ordinal);
        var stored = await limits.ListAsync(cancellationToken);
        AdmissionLimit[] all = [.. stored, AdmissionRules.AgentDefault, AdmissionRules.CallerDefault(defaults)];
        return new(
            [
                .. all.Select(limit => new AdmissionRow(
                    limit.Id,
                    limit.MaxRuns,
                    Money.Usd(limit.MaxMicroUsd),
                    refusals.GetValueOrDefault(limit.Id),
                    limit.AtOnce
                )),
            ],
            await new AdmissionCallers(reads, stored, defaults).ReadAsync(cancellationToken),
            await new QueueReads(reads).LongestAsync(cancellationToken)
        );
    }

    /// <summary>Creates or replaces a limit, and waits until every process applies it.</summary>
    /// <exception cref="Refusal">The name or an amount is invalid, or a host would ignore the limit.</exception>
    public async Task<AdmissionLimitView> SetAsync(
        Viewer viewer,
        AdmissionScope scope,
        string name,
        AdmissionLimits values,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        var limit = Valid(() => AdmissionClient.LimitOf(scope, name, values));
        var fault = await limits.EarlierHostFaultAsync(scope, cancellationToken);
        var (before, after) = (
            (await limits.ListAsync(cancellationToken)).FirstOrDefault(one => one.Id == limit.Id),
            AdmissionLimitView.Of(limit)
        );
        var entry = new AuditEntry(viewer, AuditKind.AdmissionSet, limit.Id, null, "done", reason, after.Describe())
        {
            Before = Json(before),
            After = Json(limit),
        };
        await ChangeAsync(
            entry,
            async work =>
                fault is not null ? throw Refusal.Of(HttpStatusCode.Conflict, "REFUSED", "A host is outdated", fault)
                : await AdmissionClient.SetAsync(work, limit, viewer.Name, cancellationToken) ? entry
                : null,
            cancellationToken
        );
        return after;
    }

    /// <summary>Removes a limit, waits until no process applies it, and returns it.</summary>
    /// <exception cref="Refusal">There is no such limit.</exception>
    public async Task<AdmissionLimitView> RemoveAsync(
        Viewer viewer,
        AdmissionScope scope,
        string name,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        var id = Valid(() => AdmissionClient.IdOf(scope, name));
        var entry = new AuditEntry(viewer, AuditKind.AdmissionRemove, id, null, "done", reason, "removed");
        AdmissionLimit? removed = null;
        await ChangeAsync(
            entry,
            async work =>
                (removed = await AdmissionClient.RemoveAsync(work, id, cancellationToken)) is null
                    ? null
                    : entry with
                    {
                        Before = Json(removed),
                    },
            cancellationToken
        );
        var advice = $"There is no limit {id}. `coordination admission list` shows the limits.";
        return AdmissionLimitView.Of(removed ?? throw Refusal.Of(HttpStatusCode.NotFound, "NOT_FOUND", "There is no such limit", advice));
    }

    /// <summary>Returns a note on a limit that has been set, if it may not do what the operator wants.</summary>
    public async Task<string?> WarningAsync(AdmissionScope scope, string name, CancellationToken cancellationToken) =>
        QueueNames.Scopes.Contains(scope)
            ? LongQueue(AdmissionRules.IdOf(scope, name), await limits.ListAsync(cancellationToken))
            : await UnknownNameAsync(scope, name, cancellationToken);

    /// <summary>Any plan can have any agent type, so the lowest limit of all agent types counts.</summary>
    private static string? LongQueue(string id, IReadOnlyList<AdmissionLimit> stored)
    {
        var agents = stored
            .Where(limit => limit.Id.StartsWith(AdmissionRules.IdOf(AdmissionScope.Agent, ""), StringComparison.Ordinal))
            .Concat(stored.Any(limit => limit.Id == AdmissionRules.IdOf(AdmissionScope.Agent, "*")) ? [] : [AdmissionRules.AgentDefault]);
        var lowest = agents.MinBy(limit => limit.MaxRuns)!;
        var bound = AdmissionRules.Covering(id, stored).FirstOrDefault(limit => limit.MaxRuns is not null)?.MaxRuns;
        return AdmissionRules.ConcurrencyLimit(id, stored) is null || bound < lowest.MaxRuns
            ? null
            : $"Queued runs count toward the {lowest.MaxRuns:N0} unfinished runs of the limit {lowest.Id}, so one long queue can get other "
                + "customers' runs refused. Give this limit a lower number of unfinished runs (--runs).";
    }

    /// <summary>Returns a note if a limit names an agent type or a team that is not known, which suggests a typo.</summary>
    private async Task<string?> UnknownNameAsync(AdmissionScope scope, string name, CancellationToken cancellationToken)
    {
        if (scope == AdmissionScope.Caller || name.EndsWith('*'))
            return null;
        var known =
            scope == AdmissionScope.Agent
                ? await runs.GetAgentTypesAsync(cancellationToken)
                : [.. (await new TeamStore(units).ListAsync(cancellationToken)).Select(team => team.Name)];
        return known.Contains(name) ? null : $"No {EnumNames.Of(scope)} '{name}' is known yet{Nearest.Hint(name, known)}.";
    }

    private async Task ChangeAsync(AuditEntry entry, Func<IUnitOfWork, Task<AuditEntry?>> change, CancellationToken cancellationToken)
    {
        if (await audit.ChangeAsync(entry, change, cancellationToken))
            await AdmissionClient.WaitUntilAppliedAsync(cancellationToken);
    }

    private static JsonElement? Json(AdmissionLimit? limit) =>
        limit switch
        {
            null => null,
            { AtOnce: { } atOnce } => JsonSerializer.SerializeToElement(new { runs = limit.MaxRuns, atOnce }),
            _ => JsonSerializer.SerializeToElement(new { runs = limit.MaxRuns, usdPerDay = Money.Usd(limit.MaxMicroUsd) }),
        };

    private static T Valid<T>(Func<T> check)
    {
        try
        {
            return check();
        }
        catch (ArgumentException invalid)
        {
            throw Invalid(MemberOf(invalid), Text.Cause(invalid));
        }
    }

    private static string MemberOf(ArgumentException invalid) =>
        invalid.ParamName switch
        {
            "name" => "name",
            "limits" => "runs",
            _ => "usdPerDay",
        };

    private static Refusal Invalid(string member, string message) =>
        Refusal.BadRequest("The request is invalid", new BodyProblem("BAD_REQUEST", member, message));
}
