using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>What an admission limit covers.</summary>
public enum AdmissionScope
{
    /// <summary>The runs of all tenants whose plan has a step of an agent type.</summary>
    Agent,

    /// <summary>The runs of a requester, separately in each tenant.</summary>
    Caller,

    /// <summary>The runs that a team submits, whichever requester it names.</summary>
    Team,

    /// <summary>
    /// The runs of one workflow, tenant and fairness key, named <c>WORKFLOW/TENANT/KEY</c>. The workflow is the name of the run's plan. Write <c>%</c> as
    /// <c>%25</c>, a literal <c>*</c> as <c>%2A</c>, and a <c>/</c> in the workflow as <c>%2F</c>.
    /// </summary>
    Key,

    /// <summary>All runs of a tenant.</summary>
    Tenant,

    /// <summary>The runs of all tenants whose plan has a name, which is written as in <see cref="Key"/>.</summary>
    Workflow,
}

/// <summary>The values of an admission limit. Where one is null, that of the next less specific limit applies.</summary>
public sealed record AdmissionLimits
{
    /// <summary>The most unfinished runs, 0 to 100,000. Further submissions are refused.</summary>
    public int? Runs { get; init; }

    /// <summary>For a key, a tenant or a workflow: the most runs that have started and not ended, 1 to 100,000. Further runs are queued in order.</summary>
    public int? AtOnce { get; init; }

    /// <summary>For a caller: the spending in a UTC day from which its submissions are refused.</summary>
    public decimal? UsdPerDay { get; init; }
}

/// <summary>Sets and removes admission limits. It needs an operator's login, not a team's. Register it with <c>services.AddRunClient()</c>.</summary>
public sealed class AdmissionClient
{
    private readonly IUnitOfWorkFactory units;

    internal AdmissionClient(IUnitOfWorkFactory units) => this.units = units;

    /// <summary>Creates or replaces a limit. A change takes a second, after which every process applies it. Earlier runs of a new limit do not count.</summary>
    /// <param name="scope">What it covers.</param>
    /// <param name="name">The agent type, requester or team. A final <c>*</c> covers each name with that prefix separately.</param>
    /// <param name="by">Who sets it, 1 to 200 characters.</param>
    /// <param name="runs">The most unfinished runs, 0 to 100,000.</param>
    /// <param name="usdPerDay">For a caller: the spending in a UTC day from which its submissions are refused.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">An argument is out of range, or both limits are missing.</exception>
    public async Task SetAsync(
        AdmissionScope scope,
        string name,
        string by,
        int? runs = null,
        decimal? usdPerDay = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        await SetAsync(scope, name, new AdmissionLimits { Runs = runs, UsdPerDay = usdPerDay }, by, cancellationToken);
    }

    /// <summary>Creates or replaces a limit, which can also queue runs. A change takes a second. Earlier runs of a new limit do not count.</summary>
    /// <param name="scope">What it covers.</param>
    /// <param name="name">The name in that scope. A final <c>*</c> covers each name with that prefix separately.</param>
    /// <param name="limits">Its values.</param>
    /// <param name="by">Who sets it, 1 to 200 characters.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">An argument is out of range, or all values are missing.</exception>
    /// <exception cref="InvalidOperationException">A running host of an earlier release would ignore the limit.</exception>
    public async Task SetAsync(AdmissionScope scope, string name, AdmissionLimits limits, string by, CancellationToken cancellationToken)
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(limits);
        var limit = LimitOf(scope, name, limits);
        if (await EarlierHostFaultAsync(scope, cancellationToken) is { } fault)
        {
            throw new InvalidOperationException(fault);
        }

        await ChangeAsync(work => SetAsync(work, limit, by, cancellationToken), cancellationToken);
    }

    /// <inheritdoc cref="SetAsync(AdmissionScope, string, AdmissionLimits, string, CancellationToken)"/>
    public Task SetAsync(AdmissionScope scope, string name, AdmissionLimits limits, string by) =>
        SetAsync(scope, name, limits, by, CancellationToken.None);

    /// <summary>Removes a limit, which takes a second. Returns false if there was none.</summary>
    /// <exception cref="ArgumentException">The scope or the name is invalid.</exception>
    public async Task<bool> RemoveAsync(AdmissionScope scope, string name, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await ChangeAsync(
            async work => await RemoveAsync(work, IdOf(scope, name), cancellationToken) is not null,
            cancellationToken
        );
    }

    /// <exception cref="ArgumentException">An argument is out of range, or all values are missing.</exception>
    internal static AdmissionLimit LimitOf(AdmissionScope scope, string name, AdmissionLimits limits)
    {
        var id = IdOf(scope, name);
        var (runs, atOnce, usdPerDay) = (limits.Runs, limits.AtOnce, limits.UsdPerDay);
        var canQueue = QueueNames.Scopes.Contains(scope);
        var fault = (runs, atOnce, usdPerDay) switch
        {
            (null, null, null) when canQueue => "A limit needs a number of runs at once, a number of unfinished runs, or both.",
            (null, null, null) => "A limit needs a number of runs, an amount per day, or both.",
            (< 0 or > AdmissionRules.MaxRuns, _, _) => "The number of runs must be from 0 to 100,000.",
            (_, not null, _) when !canQueue => "Only a key, a tenant or a workflow has a number of runs at once.",
            (_, < 1 or > AdmissionRules.MaxRuns, _) => "The number of runs at once must be from 1 to 100,000.",
            (_, _, not null) when scope != AdmissionScope.Caller => "Only a caller has an amount per day. Give anything else a budget.",
            _ => null,
        };
        if (fault is not null)
        {
            throw new ArgumentException(fault, nameof(limits));
        }

        return new(id, runs, usdPerDay is null ? null : BudgetArguments.Amounts(usdPerDay, tokens: null).Usd) { AtOnce = atOnce };
    }

    /// <summary>Returns why no limit of this scope may be set now, or null.</summary>
    internal async Task<string?> EarlierHostFaultAsync(AdmissionScope scope, CancellationToken cancellationToken) =>
        QueueNames.Scopes.Contains(scope) && await HostHeartbeats.FindBeforeAsync(units, new(0, 7), cancellationToken) is { } host
            ? $"Host '{host}' is of a release before 0.7, and would ignore this limit. Upgrade it, or stop it and wait a minute."
            : null;

    /// <summary>Stores a limit in a transaction. Returns false if it has these values already.</summary>
    internal static async Task<bool> SetAsync(IUnitOfWork work, AdmissionLimit limit, string by, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"""
            INSERT INTO coordination.admission_limit AS l (id, max_runs, max_usd, at_once, changed_at, changed_by)
            VALUES ({limit.Id}, {limit.MaxRuns}, {limit.MaxMicroUsd}, {limit.AtOnce}, {Sql.Now}, {BudgetArguments.Person(by)})
            ON CONFLICT (id) DO UPDATE SET max_runs = excluded.max_runs, max_usd = excluded.max_usd, at_once = excluded.at_once,
              changed_at = excluded.changed_at, changed_by = excluded.changed_by
            WHERE l.max_runs IS DISTINCT FROM excluded.max_runs OR l.max_usd IS DISTINCT FROM excluded.max_usd
              OR l.at_once IS DISTINCT FROM excluded.at_once RETURNING 1
            """,
            _ => 1,
            cancellationToken
        )
            is [_];

    /// <summary>Removes a limit in a transaction, and returns it; null if there is none.</summary>
    internal static async Task<AdmissionLimit?> RemoveAsync(IUnitOfWork work, string id, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"DELETE FROM coordination.admission_limit WHERE id = {id} RETURNING id, max_runs, max_usd, at_once",
            AdmissionStore.ReadLimit,
            cancellationToken
        )
            is [var removed]
            ? removed
            : null;

    /// <summary>Waits until every process applies a committed change.</summary>
    internal static Task WaitUntilAppliedAsync(CancellationToken cancellationToken) =>
        Task.Delay(AdmissionGate.Fresh, TimeProvider.System, cancellationToken);

    internal Task<IReadOnlyList<AdmissionLimit>> ListAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(AdmissionStore.WholeLimits, AdmissionStore.ReadLimit, cancellationToken);

    private async Task<bool> ChangeAsync(Func<IUnitOfWork, Task<bool>> change, CancellationToken cancellationToken)
    {
        await using (var work = units.Create(alone: true))
        {
            if (!await change(work))
            {
                return false;
            }

            await work.CommitAsync(cancellationToken);
        }

        await WaitUntilAppliedAsync(cancellationToken);
        return true;
    }

    internal static string IdOf(AdmissionScope scope, string name)
    {
        if (!Enum.IsDefined(scope))
        {
            throw new ArgumentException("The scope must be Agent, Caller, Team, Key, Tenant or Workflow.", nameof(scope));
        }

        var fault =
            QueueNames.Scopes.Contains(scope) ? QueueNames.Fault(scope, name ?? "")
            : string.IsNullOrWhiteSpace(name) || name.Length > 200 || name.Any(char.IsControl) || name.AsSpan(..^1).Contains('*')
                ? "The name must be 1 to 200 printable characters, and only the last may be *."
            : null;
        return fault is null ? AdmissionRules.IdOf(scope, name!) : throw new ArgumentException(fault, nameof(name));
    }
}
