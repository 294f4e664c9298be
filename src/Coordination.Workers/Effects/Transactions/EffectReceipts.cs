using System.Runtime.ExceptionServices;
using Coordination.Contracts;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers;

/// <summary>
/// Makes an EF Core write happen once:
/// 1. a transaction inserts a receipt with the effect's key, so a concurrent try of the same effect waits for it and then conflicts;
/// 2. the application's changes join that transaction;
/// 3. a later try finds the receipt and writes nothing.
/// An error before the commit therefore proves that nothing was written.
/// </summary>
internal static class EffectReceipts
{
    /// <summary>The entity and its properties. They are part of applications' migrations, so they must not change.</summary>
    public const string Entity = "CoordinationEffectReceipt";
    public const string Key = "EffectKey";
    public const string CreatedAt = "CreatedAt";

    /// <summary>Returns the value of the try that has committed, if the transaction has one.</summary>
    public static async Task<byte[]?> WriteOnceAsync<TDb>(
        IServiceProvider services,
        string key,
        Func<TDb, CancellationToken, Task<byte[]?>> write,
        bool hasValue,
        CancellationToken token
    )
        where TDb : DbContext
    {
        await using var scope = services.CreateAsyncScope();
        var db =
            scope.ServiceProvider.GetService<TDb>()
            ?? throw new PermanentFailure($"{typeof(TDb).Name} is not registered. Call AddDbContext.");
        if (db.Model.FindEntityType(Entity) is null)
        {
            throw new PermanentFailure(
                $"{typeof(TDb).Name} has no table for receipts. Call modelBuilder.AddEffectReceipts() in OnModelCreating, and add a migration."
            );
        }

        byte[]? value = null;
        // A retrying strategy allows a transaction only inside itself. It does not see the error, because the effect owns the retries.
        var failure = await db
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                try
                {
                    value = await CommitAsync(db, key, WriteToOwnAsync, token);
                    return null;
                }
                catch (Exception error)
                {
                    return ExceptionDispatchInfo.Capture(error);
                }
            });
        failure?.Throw();
        return hasValue ? value ?? await ReceiptValues.ReadAsync(db, key, token) : null;

        // The agent's context may be in use by a parallel branch, so it is inspected only after a delegate that has left its own untouched.
        async Task<byte[]?> WriteToOwnAsync(TDb own, CancellationToken stop)
        {
            var isUsed = false;
            own.ChangeTracker.Tracked += (_, _) => isUsed = true;
            var written = await write(own, stop);
            if (
                !isUsed
                && services is IServiceScope
                && services.GetService<TDb>() is { } injected
                && injected != own
                && injected.ChangeTracker.HasChanges()
            )
            {
                throw new PermanentFailure(
                    $"The agent's injected {typeof(TDb).Name} has unsaved changes, which Transaction does not save. Make them on the context that the delegate receives."
                );
            }

            return written;
        }
    }

    /// <summary>Returns the value if this try has committed one.</summary>
    private static async Task<byte[]?> CommitAsync<TDb>(
        TDb db,
        string key,
        Func<TDb, CancellationToken, Task<byte[]?>> write,
        CancellationToken token
    )
        where TDb : DbContext
    {
        var receipts = db.Set<Dictionary<string, object>>(Entity);
        var (hasReceipt, isCommitting) = (false, false);
        try
        {
            if (await ExistsAsync())
            {
                return null;
            }

            await using var transaction = await db.Database.BeginTransactionAsync(token);
            var now = TimeProvider.System.GetUtcNow();
            receipts.Add(Row(key, now));
            await db.SaveChangesAsync(token);
            hasReceipt = true;
            var value = await write(db, token);
            if (db.Database.CurrentTransaction != transaction)
            {
                if (!db.ChangeTracker.HasChanges() && await ExistsAsync())
                {
                    return null;
                }

                throw new PermanentFailure(
                    "The delegate of Transaction has ended its transaction. Return to commit, or throw to roll back."
                );
            }

            receipts.AddRange(ReceiptValues.KeysOf(key, value ?? []).Select(part => Row(part, now)));
            await db.SaveChangesAsync(token);
            // After an error that the delegate has caught, PostgreSQL turns a commit into a silent rollback. It refuses this query instead.
            await ExistsAsync();
            isCommitting = true;
            await transaction.CommitAsync(token);
            return value;
        }
        catch (Exception error) when (error is not (EffectFailure or OperationCanceledException or SuspendSignal or InputRequiredException))
        {
            if (!hasReceipt && error is DbUpdateException && await ExistsAsync())
            {
                return null;
            }

            // The table belongs to the application, whose own migration creates it.
            if (!hasReceipt && DatabaseErrors.IsMissingTable(error))
            {
                throw new PermanentFailure(
                    $"The database of {typeof(TDb).Name} lacks the table coordination_effect_receipt. Add a migration, and apply it."
                );
            }

            var verdict =
                error is DbUpdateConcurrencyException
                    ? new CallVerdict(true, true, ReasonCode.Degraded, "Another writer had changed a row.")
                    : CallErrors.Read(error, null);
            // A commit that the server has refused, as for a deferred constraint, is rolled back. After any other error its outcome is unknown.
            var isUnknown = isCommitting && DatabaseErrors.In(error) is not { SqlState: ['2', '3', ..] or "40001" or "40P01" };
            throw new CallFailedException(
                isUnknown
                    ? verdict with
                    {
                        Certain = false,
                        Retryable = true,
                        Code = ReasonCode.Degraded,
                    }
                    : verdict with
                    {
                        Certain = true,
                    },
                error
            );
        }

        Task<bool> ExistsAsync() => receipts.AnyAsync(receipt => EF.Property<string>(receipt, Key) == key, token);
    }

    private static Dictionary<string, object> Row(string key, DateTimeOffset now) =>
        new(StringComparer.Ordinal) { [Key] = key, [CreatedAt] = now };
}
