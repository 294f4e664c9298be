using System.Data.Common;
using System.Net;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>The append-only audit log. Every operator's change passes through it, so that no change can exist without its entry.</summary>
internal sealed class AuditTrail(IUnitOfWorkFactory units) : IAuditTrail
{
    private const int MaxCause = 2_000;

    /// <summary>Writes an entry that belongs to no change, such as a read.</summary>
    public Task WriteAsync(AuditEntry entry, CancellationToken ct) => units.ExecuteAsync(Line(entry), ct);

    /// <summary>As <see cref="WriteAsync"/>, in a commit that concurrent requests share.</summary>
    public async Task WriteWithOthersAsync(AuditEntry entry, CancellationToken ct)
    {
        await using var work = units.Create();
        work.Execute(Line(entry));
        await work.CommitAsync(ct);
    }

    /// <summary>Commits a change together with its entry, or records its refusal. Returns false if there was nothing to change.</summary>
    /// <param name="entry">What is attempted.</param>
    /// <param name="change">Writes the change, and returns the entry with its details; null if there is nothing to change.</param>
    /// <param name="ct">Stops waiting for the database.</param>
    public Task<bool> ChangeAsync(AuditEntry entry, Func<IUnitOfWork, Task<AuditEntry?>> change, CancellationToken ct) =>
        RecordRefusalAsync(
            entry,
            async () =>
            {
                await using var work = units.Create(alone: true);
                if (await change(work) is not { } done)
                    return false;
                await CommitAsync(work, done, ct);
                return true;
            }
        );

    /// <summary>As <see cref="ChangeAsync"/>, for a client that owns its transaction and adds the entry's statement to it.</summary>
    public Task<T> ChangeThroughAsync<T>(AuditEntry entry, Func<Statement, Task<T>> change) =>
        RecordRefusalAsync(entry, () => change(Line(entry)));

    /// <summary>Makes a change that reaches the broker or needs several transactions. Its entry comes first, and its outcome afterwards.</summary>
    /// <param name="entry">What is attempted.</param>
    /// <param name="change">Makes its checks, calls <see cref="AuditedSteps.StartAsync"/>, and makes the change.</param>
    /// <param name="ct">Stops waiting for the first entry.</param>
    public async Task<T> ChangeInStepsAsync<T>(AuditEntry entry, Func<AuditedSteps, Task<T>> change, CancellationToken ct)
    {
        var steps = new AuditedSteps(() => WriteAsync(entry with { Outcome = "started" }, ct));
        T result;
        try
        {
            result = await change(steps);
        }
        catch (Exception error) when (steps.HasStarted || error is not OperationCanceledException)
        {
            await TryWriteAsync(entry with { Outcome = steps.HasStarted ? "failed" : "refused", Detail = CauseOf(error) });
            throw;
        }
        Failpoint.Hit(Failpoints.StepsCompleted);
        await TryWriteAsync(entry with { Detail = steps.Detail ?? entry.Detail });
        return result;
    }

    /// <summary>Commits a transaction with an entry.</summary>
    public async Task CommitAsync(IUnitOfWork work, AuditEntry entry, CancellationToken ct)
    {
        work.Execute(Line(entry));
        Failpoint.Hit(Failpoints.ChangePrepared);
        await work.CommitAsync(ct);
        Failpoint.Hit(Failpoints.EntryCommitted);
    }

    /// <summary>Whether this login has the right to write entries. A team's login has not.</summary>
    public async Task<bool> MayWriteAsync(CancellationToken ct) =>
        units.Dialect.IsEmbedded
        || await units.QueryAsync($"SELECT 1 WHERE has_table_privilege(to_regclass('coordination.monitor_audit'), 'INSERT')", _ => 1, ct)
            is [_];

    /// <summary>Builds the statement of an entry, for a transaction that has several or that a client owns.</summary>
    public Statement Line(AuditEntry entry)
    {
        var (viewer, before, after) = (entry.Viewer, entry.Before?.GetRawText(), entry.After?.GetRawText());
        Sql insert = $"""
            INSERT INTO coordination.monitor_audit (at, actor, via, kind, target, run_id, reason, outcome, detail, before, after, operation_id, from_address)
            VALUES ({Sql.Now}, {viewer.Name}, {viewer.Via}, {entry.Kind}, {entry.Target}, {entry.RunId}, {entry.Reason}, {entry.Outcome}, {entry.Detail},
              {before}, {after}, {entry.OperationId}, {viewer.From})
            """;
        return insert.For(units.Dialect);
    }

    private async Task<T> RecordRefusalAsync<T>(AuditEntry entry, Func<Task<T>> change)
    {
        try
        {
            return await change();
        }
        catch (Exception refusal) when (IsRefusal(refusal))
        {
            // The run may not exist, or be another tenant's, whose page must not show this entry.
            await TryWriteAsync(entry with { RunId = null, Outcome = "refused", Detail = CauseOf(refusal) });
            throw;
        }
    }

    /// <summary>The clients report a conflict, such as another plan under a run's id, as an <see cref="InvalidOperationException"/> without a cause.</summary>
    private static bool IsRefusal(Exception error) =>
        error switch
        {
            Refusal refusal => refusal.Status != HttpStatusCode.NotFound,
            RunMessageException refusal => refusal.Cause != MessageRefusal.UnknownRun,
            _ => error is ArgumentException or AdmissionException or InvalidOperationException { InnerException: null },
        };

    /// <summary>Records an outcome. A failure to do so must not hide the outcome from the caller.</summary>
    private async Task TryWriteAsync(AuditEntry entry)
    {
        try
        {
            await WriteAsync(entry, CancellationToken.None);
        }
        catch (Exception error) when (error is DbException or TimeoutException or TeamRightException)
        {
            // A refusal has changed nothing, and any other change has its first entry.
        }
    }

    private static string CauseOf(Exception error) =>
        Text.Bounded(error is ArgumentException invalid ? Text.Cause(invalid) : error.Message.Split('\n')[0], MaxCause);
}
