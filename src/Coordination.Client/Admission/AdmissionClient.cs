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
        await ChangeAsync(work => SetAsync(work, LimitOf(scope, name, runs, usdPerDay), by, cancellationToken), cancellationToken);
    }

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

    /// <exception cref="ArgumentException">An argument is out of range, or both limits are missing.</exception>
    internal static AdmissionLimit LimitOf(AdmissionScope scope, string name, int? runs, decimal? usdPerDay)
    {
        var id = IdOf(scope, name);
        var fault = (runs, usdPerDay) switch
        {
            (null, null) => "A limit needs a number of runs, an amount per day, or both.",
            (< 0 or > AdmissionRules.MaxRuns, _) => "The number of runs must be from 0 to 100,000.",
            (_, not null) when scope != AdmissionScope.Caller =>
                "Only a caller has an amount per day. Give an agent type or a team a budget.",
            _ => null,
        };
        if (fault is not null)
        {
            throw new ArgumentException(fault, nameof(runs));
        }

        return new(id, runs, usdPerDay is null ? null : BudgetArguments.Amounts(usdPerDay, tokens: null).Usd);
    }

    /// <summary>Stores a limit in a transaction. Returns false if it has these values already.</summary>
    internal static async Task<bool> SetAsync(IUnitOfWork work, AdmissionLimit limit, string by, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"""
            INSERT INTO coordination.admission_limit AS l (id, max_runs, max_usd, changed_at, changed_by)
            VALUES ({limit.Id}, {limit.MaxRuns}, {limit.MaxMicroUsd}, {Sql.Now}, {BudgetArguments.Person(by)})
            ON CONFLICT (id) DO UPDATE SET max_runs = excluded.max_runs, max_usd = excluded.max_usd,
              changed_at = excluded.changed_at, changed_by = excluded.changed_by
            WHERE l.max_runs IS DISTINCT FROM excluded.max_runs OR l.max_usd IS DISTINCT FROM excluded.max_usd RETURNING 1
            """,
            _ => 1,
            cancellationToken
        )
            is [_];

    /// <summary>Removes a limit in a transaction, and returns it; null if there is none.</summary>
    internal static async Task<AdmissionLimit?> RemoveAsync(IUnitOfWork work, string id, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"DELETE FROM coordination.admission_limit WHERE id = {id} RETURNING id, max_runs, max_usd",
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
        units.QueryAsync(
            $"SELECT id, max_runs, max_usd FROM coordination.admission_limit ORDER BY id",
            AdmissionStore.ReadLimit,
            cancellationToken
        );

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

    internal static string IdOf(AdmissionScope scope, string name) =>
        !Enum.IsDefined(scope) ? throw new ArgumentException("The scope must be Agent, Caller or Team.", nameof(scope))
        : string.IsNullOrWhiteSpace(name) || name.Length > 200 || name.Any(char.IsControl) || name.AsSpan(..^1).Contains('*')
            ? throw new ArgumentException("The name must be 1 to 200 printable characters, and only the last may be *.", nameof(name))
        : AdmissionRules.IdOf(scope, name);
}
