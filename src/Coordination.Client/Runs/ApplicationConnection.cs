using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Client;

/// <summary>Finds the connection on which the application's transaction is open.</summary>
internal static class ApplicationConnection
{
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    public static DbConnection Of(DbTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        try
        {
            return transaction.Connection ?? throw TransactionRefusal.NotOpen();
        }
        catch (ObjectDisposedException disposed)
        {
            throw TransactionRefusal.NotOpen(disposed);
        }
    }

    public static async Task<T> UseAsync<T>(DbContext context, Func<DbConnection, Task<T>> use, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(context);
        // In a scope EF Core closes its connection between statements. Opening it enlists it again.
        await context.Database.OpenConnectionAsync(cancellationToken);
        try
        {
            return await use(context.Database.GetDbConnection());
        }
        finally
        {
            await context.Database.CloseConnectionAsync();
        }
    }
}
