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
    private readonly SqlDialect sql;

    internal RecordClient(IUnitOfWorkFactory units) => (this.units, sql) = (units, units.Dialect);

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
        var read = new Statement(
            sql.IsEmbedded
                ? "SELECT * FROM coord_v1_records WHERE tenant = @tenant AND name = @name AND version < @before ORDER BY version DESC LIMIT @limit"
                : "SELECT * FROM coordination.record_read(@tenant, @name, @before, @limit)",
            ("tenant", tenant, ColumnKind.Text),
            ("name", name, ColumnKind.Text),
            ("before", before ?? long.MaxValue, ColumnKind.Int64),
            ("limit", limit, ColumnKind.Int32)
        );
        return await ExplainedAsync(units.QueryAsync(read, row => RecordTable.Read(sql, row), cancellationToken), name, tenant);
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
        await using var work = units.Create();
        var version = await PutAsync(work, name, WholeJson.Of(value), ifVersion, tenant, ThisProgram, cancellationToken);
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

        StatementParameter[] key = [("tenant", tenant, ColumnKind.Text), ("name", name, ColumnKind.Text)];
        var put = sql.IsEmbedded
            ? new Statement(
                """
                SELECT COALESCE((SELECT max(version) FROM shared_record WHERE tenant = @tenant AND name = @name), 0),
                  (SELECT run_id FROM lock_request WHERE tenant = @tenant AND name = @name AND granted_at IS NOT NULL AND closed_until IS NULL ORDER BY granted_at LIMIT 1)
                """,
                key
            )
            : new Statement(
                "SELECT * FROM coordination.record_put(@tenant, @name, @expected, @value, @by)",
                [
                    .. key,
                    ("expected", ifVersion, ColumnKind.Int64),
                    ("value", RecordTable.TextOf(value), ColumnKind.Text),
                    ("by", by, ColumnKind.Text),
                ]
            );
        var found = work.QueryAsync(put, row => (row.GetInt64(0), row.IsDBNull(1) ? (Guid?)null : sql.ReadGuid(row, 1)), cancellationToken);
        var (version, holder) = (await ExplainedAsync(found.AsTask(), name, tenant))[0];
        if (version != ifVersion || holder is not null)
        {
            throw new RecordConflictException(name, ifVersion, version, holder);
        }

        if (sql.IsEmbedded)
        {
            RecordTable.Write(
                work,
                tenant,
                new RecordVersion
                {
                    Name = name,
                    Version = version + 1,
                    Value = value,
                    WrittenBy = by,
                }
            );
        }

        return version + 1;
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
        catch (DbException error) when (error.SqlState == DatabaseSetup.NotAllowed && sql.TeamLogin is { } login)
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
