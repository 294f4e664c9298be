using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Does the targets of operations on many, each in a transaction of its own that says what became of it.</summary>
internal sealed class OperationItems(IUnitOfWorkFactory units, OperationStore store, AuditTrail audit, IEnumerable<OperatorAction> actions)
    : IDisposable
{
    /// <summary>Of the connections that running work uses operations take so many at most, however many are under way.</summary>
    private const int MaxAtOnce = 4;
    private readonly SemaphoreSlim places = new(MaxAtOnce);
    private readonly Dictionary<string, OperatorAction> actions = actions.ToDictionary(action => action.Kind, StringComparer.Ordinal);

    /// <summary>Does one target of an operation on many.</summary>
    /// <returns>What became of it; null when the operation does not run any more, or is another process'.</returns>
    public async Task<string?> DoItemAsync(StoredOperation operation, StoredItem item, string owner, CancellationToken cancellationToken)
    {
        await places.WaitAsync(cancellationToken);
        try
        {
            return await CarryOutAsync(operation, item, owner, cancellationToken);
        }
        finally
        {
            places.Release();
        }
    }

    /// <inheritdoc cref="OperatorAction.FinishAsync"/>
    public Task FinishAsync(StoredOperation operation, CancellationToken cancellationToken) =>
        actions[operation.Kind].FinishAsync(cancellationToken);

    private async Task<string?> CarryOutAsync(StoredOperation operation, StoredItem item, string owner, CancellationToken cancellationToken)
    {
        var viewer = new Viewer(operation.Actor, new HashSet<MonitorRole>(), operation.Via);
        var request = operation.Request with { Targets = [item.Target], Reason = operation.Reason };
        var action = actions[operation.Kind];
        var look = new TargetPreview(CommandLines.Name(item.Target), null, "");
        try
        {
            look = await action.PreviewAsync(item.Target, request, viewer, cancellationToken);
            if (look.Refusal is { } refusal)
                return await SettleAsync(
                    (operation.Id, owner),
                    item,
                    look,
                    request,
                    viewer,
                    "skipped",
                    refusal,
                    action: null,
                    cancellationToken
                );
            return await SettleAsync((operation.Id, owner), item, look, request, viewer, "done", detail: null, action, cancellationToken);
        }
        catch (GuardFailedException gone) when (gone.Guard != OperationStore.NotRunning)
        {
            return await SettleAsync(
                (operation.Id, owner),
                item,
                look,
                request,
                viewer,
                "skipped",
                gone.Guard,
                action: null,
                cancellationToken
            );
        }
        catch (Exception broken)
            when (broken
                    is not (GuardFailedException or DbException { IsTransient: true } or TimeoutException or OperationCanceledException)
            )
        {
            // One target that cannot be done holds up no other.
            return await SettleAsync(
                (operation.Id, owner),
                item,
                look,
                request,
                viewer,
                "failed",
                broken.Message,
                action: null,
                cancellationToken
            );
        }
    }

    private async Task<string?> SettleAsync(
        (Guid Id, string Owner) held,
        StoredItem item,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        string status,
        string? detail,
        OperatorAction? action,
        CancellationToken cancellationToken
    )
    {
        await using var work = units.Create(alone: true);
        if (action is not null)
            detail = await action.DoAsync(work, look with { OperationId = held.Id }, request, viewer, cancellationToken);
        foreach (var statement in store.Settle(held.Id, item.Position, status, detail, held.Owner))
            work.Execute(statement);
        var entry = Line(look, request, viewer, status == "skipped" ? "refused" : status, detail, held.Id);
        try
        {
            await audit.CommitAsync(work, entry, CancellationToken.None);
            return status;
        }
        catch (GuardFailedException stopped) when (stopped.Guard == OperationStore.NotRunning)
        {
            return null;
        }
    }

    /// <summary>What the audit says of one target.</summary>
    public static AuditEntry Line(TargetPreview look, OperationRequest request, Viewer viewer, string outcome, string? detail, Guid id) =>
        new(viewer, request.Kind, look.Name, look.RunId, outcome, request.Reason, detail)
        {
            Before = look.Before,
            After = outcome == "done" ? look.After : null,
            OperationId = id,
        };

    public void Dispose() => places.Dispose();
}
