using System.Text.Json;
using Coordination.Contracts;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

// Writes to the application's own database that return a value.
public abstract partial class AgentContext
{
    /// <summary>
    /// Writes to the application's database exactly once, as <see cref="Transaction{TDb}(string, object?, Func{TDb, CancellationToken, Task})"/> does, and returns
    /// a value. The value commits with the write, so every retry and replay gets the same one.
    /// </summary>
    /// <param name="name">The write's name, for one write per step. An <see cref="EffectTool"/> allows several, distinguished by its scope.</param>
    /// <param name="args">The arguments, as an object. Requesting the same write with other arguments fails.</param>
    /// <param name="write">Makes the changes, and returns what <paramref name="result"/> needs, such as a new entity. It may run again after a rollback.</param>
    /// <param name="result">Takes the value after the changes are saved, so it sees generated keys. Up to 4 KB as JSON.</param>
    /// <exception cref="EffectFailure">Nothing was written, and no further retry is allowed.</exception>
    /// <exception cref="PermanentFailure">The write was committed without a value of this type, for example by an earlier build.</exception>
    public Task<TResult> Transaction<TDb, TWritten, TResult>(
        string name,
        object? args,
        Func<TDb, CancellationToken, Task<TWritten>> write,
        Func<TWritten, TResult> result
    )
        where TDb : DbContext => Transaction(new EffectTool(name), args, write, result);

    /// <inheritdoc cref="Transaction{TDb, TWritten, TResult}(string, object?, Func{TDb, CancellationToken, Task{TWritten}}, Func{TWritten, TResult})"/>
    /// <param name="tool">The write's name, scope and limits. Its class is taken to be <see cref="EffectClass.Keyed"/>.</param>
    /// <param name="args">The arguments, as an object that has the members named in the tool's scope.</param>
    /// <param name="write">Makes the changes, and returns what <paramref name="result"/> needs, such as a new entity. It may run again after a rollback.</param>
    /// <param name="result">Takes the value after the changes are saved, so it sees generated keys. Up to 4 KB as JSON.</param>
    public Task<TResult> Transaction<TDb, TWritten, TResult>(
        EffectTool tool,
        object? args,
        Func<TDb, CancellationToken, Task<TWritten>> write,
        Func<TWritten, TResult> result
    )
        where TDb : DbContext
    {
        ArgumentNullException.ThrowIfNull(tool);
        ArgumentNullException.ThrowIfNull(write);
        ArgumentNullException.ThrowIfNull(result);
        var (keyed, commit) = PrepareTransaction<TDb>(tool, args, WriteAsync, hasValue: true);
        // The value is a member of the recorded result, so that a transaction without one cannot be read as a default.
        return ValueAsync(
            Effect(
                keyed,
                args,
                async (key, token) =>
                    await commit(key, token) is { } value ? WholeJson.Of(new { value = JsonElement.Parse(value) }) : JsonElement.Parse("{}")
            )
        );

        async Task<byte[]?> WriteAsync(TDb db, CancellationToken token)
        {
            var written = await write(db, token);
            if (db.Database.CurrentTransaction is null)
            {
                // The delegate has ended the transaction, so saving now would commit without the receipt.
                return null;
            }

            await db.SaveChangesAsync(token);
            var json = StoredValue.WriteBytes(result(written), $"The value of the transaction '{tool.Name}'", WarnOrRefuse);
            // A value that cannot be returned rolls the write back.
            _ = Read(JsonElement.Parse(json));
            return json.Length <= ReceiptValues.MaxBytes
                ? json
                : throw new PermanentFailure(
                    $"The value of the transaction '{tool.Name}' has {json.Length:N0} bytes; at most {ReceiptValues.MaxBytes:N0} are allowed. Return a key, and get the rest with context.Read.",
                    ReasonCode.ContractInvalid
                );
        }

        async Task<TResult> ValueAsync(Task<JsonElement> effect) =>
            await effect is { ValueKind: JsonValueKind.Object } recorded && recorded.TryGetProperty("value", out var value)
                ? Read(value)
                : throw new PermanentFailure(
                    $"The transaction '{tool.Name}' was committed without a value, by an earlier build or by its own delegate. Get the value with context.Read.",
                    ReasonCode.ContractInvalid
                );

        TResult Read(JsonElement json) =>
            json.ValueKind == JsonValueKind.Null && default(TResult) is null ? default!
            : AgentValue.TryRead<TResult>(json, $"effects.{tool.Name}", ReadRules.Results, out var value, out var problem) ? value!
            : throw problem!;
    }
}
