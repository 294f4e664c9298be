using System.Collections.Concurrent;
using Coordination.Contracts;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

// Writes to the application's own database.
public abstract partial class AgentContext
{
    /// <summary>The context type of each transaction of this execution, by key.</summary>
    private ConcurrentDictionary<string, Type> Transactions => LazyInitializer.EnsureInitialized(ref field!);

    /// <summary>
    /// Writes to the application's database exactly once. Each try gets a new <typeparamref name="TDb"/> and a transaction, which also stores a receipt of the
    /// effect. The model needs <see cref="EffectReceiptModelExtensions.AddEffectReceipts"/>. A transient error is retried.
    /// </summary>
    /// <param name="name">The write's name, for one write per step. An <see cref="EffectTool"/> allows several, distinguished by its scope.</param>
    /// <param name="args">The arguments, as an object. Requesting the same write with other arguments fails.</param>
    /// <param name="write">Makes the changes, which are then saved and committed. It may run again after a rollback.</param>
    /// <exception cref="EffectFailure">Nothing was written, and no further retry is allowed.</exception>
    public Task Transaction<TDb>(string name, object? args, Func<TDb, CancellationToken, Task> write)
        where TDb : DbContext => Transaction(new EffectTool(name), args, write);

    /// <inheritdoc cref="Transaction{TDb}(string, object?, Func{TDb, CancellationToken, Task})"/>
    /// <param name="tool">The write's name, scope and limits. Its class is taken to be <see cref="EffectClass.Keyed"/>.</param>
    /// <param name="args">The arguments, as an object that has the members named in the tool's scope.</param>
    /// <param name="write">Makes the changes, which are then saved and committed. It may run again after a rollback.</param>
    public Task Transaction<TDb>(EffectTool tool, object? args, Func<TDb, CancellationToken, Task> write)
        where TDb : DbContext
    {
        ArgumentNullException.ThrowIfNull(tool);
        ArgumentNullException.ThrowIfNull(write);
        var (keyed, commit) = PrepareTransaction<TDb>(
            tool,
            args,
            async (db, token) =>
            {
                await write(db, token);
                return null;
            },
            hasValue: false
        );
        return Effect(keyed, args, (key, token) => (Task)commit(key, token));
    }

    /// <summary>Returns the effect of a transaction, and its call. The write and the call return the transaction's value as JSON, if it has one.</summary>
    private (EffectTool Tool, Func<string, CancellationToken, Task<byte[]?>> Commit) PrepareTransaction<TDb>(
        EffectTool tool,
        object? args,
        Func<TDb, CancellationToken, Task<byte[]?>> write,
        bool hasValue
    )
        where TDb : DbContext
    {
        var session = Session;
        var services =
            ServicesIfAny
            ?? throw new InvalidOperationException($"Set TestAgentContext.Services to a provider that has {typeof(TDb).Name}.");
        var keyed = tool with { Class = EffectClass.Keyed, KeyGoodFor = TimeSpan.MaxValue };
        // The key leaves out the context's type, so that renaming it does not repeat a write.
        if (Transactions.GetOrAdd(session.Intent(keyed, args).Key, typeof(TDb)) is var first && first != typeof(TDb))
        {
            throw new PermanentFailure(
                $"The transaction '{tool.Name}' has written to {first.Name}. Give the one on {typeof(TDb).Name} another name.",
                ReasonCode.IdempotencyConflict
            );
        }

        return (
            keyed,
            (key, token) =>
            {
                EffectScope.Current!.SavesOwnEvents = true;
                EffectScope.Current.RollsBack = true;
                return EffectReceipts.WriteOnceAsync<TDb>(services, key, WriteAsync, hasValue, token);
            }
        );

        async Task<byte[]?> WriteAsync(TDb db, CancellationToken token)
        {
            var value = await write(db, token);
            // What a delegate writes after it has caught the step's suspension must not be committed.
            if (Suspension.Signal is { } signal)
            {
                throw signal;
            }

            // A try that finds the receipt skips the delegate, so the journal must have its events before the commit.
            if (session.Scheduler.SaveEvents(session.Scheduler.Current.Scope))
            {
                await session.FlushAsync();
            }

            return value;
        }
    }

    /// <summary>The services from which each transaction takes a scope.</summary>
    private protected virtual IServiceProvider? ServicesIfAny => null;
}
