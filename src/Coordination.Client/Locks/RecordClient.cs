using System.Data.Common;
using System.Reflection;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Reads shared records, and writes them with a version check. It is for programs: an agent uses <c>AgentContext.Record</c>, which commits with its step.</summary>
public sealed class RecordClient
{
    private const int MaxHistory = 1_000;
    private static readonly string ThisProgram = Assembly.GetEntryAssembly()?.GetName().Name ?? "client";
    private readonly IUnitOfWorkFactory units;
    private readonly RecordStore store;
    private readonly ClientChecks checks;

    internal RecordClient(IUnitOfWorkFactory units, ClientChecks checks) =>
        (this.units, this.checks, store) = (units, checks, RecordStore.Of(units.Dialect));

    /// <summary>Returns the current version of a record, or null if it has never been written. It takes no lock and waits for none.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="tenant">Null means the tenant of the calling step, or else that of the login's team, or else <c>default</c>.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <exception cref="ArgumentException">The name or the tenant is invalid.</exception>
    /// <exception cref="InvalidOperationException">The team of this login was not granted the name.</exception>
    public async Task<RecordVersion?> GetAsync(string name, string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await HistoryAsync(name, limit: 1, before: null, tenant, cancellationToken) is [var current] ? current : null;
    }

    /// <summary>Returns the versions of a record, the newest first. Replaced versions are kept as long as ended runs.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="limit">1 to 1,000.</param>
    /// <param name="before">Returns only versions below this one, for the next page.</param>
    /// <param name="tenant">Null means the tenant of the calling step, or else that of the login's team, or else <c>default</c>.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    /// <exception cref="InvalidOperationException">The team of this login was not granted the name.</exception>
    public async Task<IReadOnlyList<RecordVersion>> HistoryAsync(
        string name,
        int limit = 100,
        long? before = null,
        string? tenant = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxHistory);
        tenant = Checked(name, tenant);
        return await ExplainedAsync(
            store.HistoryAsync(units, tenant, name, before ?? long.MaxValue, limit, cancellationToken),
            name,
            tenant
        );
    }

    /// <summary>Replaces a record's whole value, if the record still has the version that the caller read and no step or run holds its lock.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="value">Up to 32 KB as JSON, serialized by the agents' JSON rules.</param>
    /// <param name="ifVersion">The version that the caller read; 0 for a record that has never been written.</param>
    /// <param name="tenant">Null means the tenant of the calling step, or else that of the login's team, or else <c>default</c>.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <returns>The new version.</returns>
    /// <exception cref="RecordConflictException">The record has another version, or is locked.</exception>
    /// <exception cref="ArgumentException">An argument is invalid, or the value is too large.</exception>
    /// <exception cref="InvalidOperationException">The team of this login was not granted the name.</exception>
    public async Task<long> PutAsync(
        string name,
        object? value,
        long ifVersion,
        string? tenant = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        var json = StoredValue.Write(value, "The record's value", checks.WarnOrRefuse);
        await using var work = units.Create();
        var version = await PutAsync(work, name, json, ifVersion, tenant, ThisProgram, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return version;
    }

    /// <summary>Writes a record in a unit of work that the caller commits, for example together with an audit entry.</summary>
    internal async Task<long> PutAsync(
        IUnitOfWork work,
        string name,
        JsonElement value,
        long ifVersion,
        string? tenant,
        string by,
        CancellationToken cancellationToken
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegative(ifVersion);
        (tenant, by) = (Checked(name, tenant), Text.Bounded(by, 200));
        if (RecordTable.Fault(name, value) is { } fault)
        {
            throw new ArgumentException($"Nothing was written: {fault}.", nameof(value));
        }

        var (version, holder) = await ExplainedAsync(
            store.PutAsync(work, new RecordPut(tenant, name, ifVersion, value, by), cancellationToken),
            name,
            tenant
        );
        return version == ifVersion && holder is null ? version + 1 : throw new RecordConflictException(name, ifVersion, version, holder);
    }

    private static string Checked(string name, string? tenant) =>
        LockNames.Fault(name) is { } fault
            ? throw new ArgumentException($"The record's name is invalid: {fault}.", nameof(name))
            : CurrentStep.TenantOf(tenant);

    private async Task<T> ExplainedAsync<T>(Task<T> query, string name, string tenant)
    {
        try
        {
            return await query;
        }
        catch (DbException error) when (error.SqlState == DatabaseSetup.NotAllowed && units.Dialect.TeamLogin is { } login)
        {
            throw new InvalidOperationException(
                $"{ReasonCode.AdmissionDenied}: '{login}' may not use record '{name}' of tenant '{tenant}'. A team uses the records of its own tenant whose prefix an operator has granted with 'coordination teams add --locks'.",
                error
            );
        }
        catch (Exception error) when (DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"Shared records are not available: {fault}.", error);
        }
    }
}
