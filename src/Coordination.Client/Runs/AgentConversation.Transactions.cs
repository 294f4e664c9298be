using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

// Messages that are stored in the application's transaction.
public sealed partial class AgentConversation<TInput, TOutput>
{
#pragma warning disable RS0026 // The first parameters are required and of unrelated types, so no call is ambiguous.
    /// <summary>
    /// Stores a message as <see cref="SendAsync"/> does, but in the application's transaction on the store's database. The turn starts after the application
    /// commits, and never if it rolls back. If this method throws, the transaction is unchanged. Until the transaction ends, the conversation takes no other
    /// message, and its current turn cannot end.
    /// </summary>
    /// <param name="transaction">An open transaction of Npgsql or Microsoft.Data.Sqlite.</param>
    /// <param name="input">The agent's input, up to 1 MB as JSON.</param>
    /// <param name="messageId">Identifies the message within the conversation: 1 to 200 characters.</param>
    /// <param name="options">As for <see cref="SendAsync"/>.</param>
    /// <param name="cancellationToken">Is checked between statements.</param>
    /// <returns>The turn's run. Wait for it, or cancel it, only after the commit.</returns>
    /// <exception cref="ArgumentException">The input is too large, the id is invalid, or an option does not apply to a turn.</exception>
    /// <exception cref="ConversationException">The conversation refuses the message.</exception>
    /// <exception cref="InvalidOperationException">The transaction has ended or failed, is read-only, or belongs to another database or provider.</exception>
    public async Task<RunHandle<TOutput>> SendInTransactionAsync(
        DbTransaction transaction,
        TInput input,
        string messageId,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        return await SendInTransactionAsync(ApplicationConnection.Of(transaction), input, messageId, options, cancellationToken);
    }

    /// <summary>Stores a message in the transaction that is open on this connection, for example that of the <c>TransactionScope</c> in which it was opened.</summary>
    /// <inheritdoc cref="SendInTransactionAsync(DbTransaction, TInput, string, SubmitOptions, CancellationToken)"/>
    public async Task<RunHandle<TOutput>> SendInTransactionAsync(
        DbConnection connection,
        TInput input,
        string messageId,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(connection);
        var (turn, plan) = PrepareTurn(input, messageId, options);
        return new(await ExplainedAsync(submissions.SubmitAsync(turn, plan, options ?? new(), cancellationToken, connection)));
    }

    /// <summary>Stores a message in the current transaction of an EF Core context, or in the <c>TransactionScope</c> around it. It does not save the context's changes.</summary>
    /// <inheritdoc cref="SendInTransactionAsync(DbTransaction, TInput, string, SubmitOptions, CancellationToken)"/>
    public async Task<RunHandle<TOutput>> SendInTransactionAsync(
        DbContext context,
        TInput input,
        string messageId,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        return await ApplicationConnection.UseAsync(
            context,
            connection => SendInTransactionAsync(connection, input, messageId, options, cancellationToken),
            cancellationToken
        );
    }
#pragma warning restore RS0026
}
