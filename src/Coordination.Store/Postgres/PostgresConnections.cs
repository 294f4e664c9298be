using System.Transactions;
using Npgsql;

namespace Coordination.Persistence;

/// <summary>
/// Connections of the pool. A few at a time are opened, the others wait for these or for one that is given back: each new connection costs the server a process. A
/// host that starts with a full queue would ask for a hundred at once, give them up when a busy server is late, and ask again for ever.
/// </summary>
internal sealed class PostgresConnections(NpgsqlDataSource pool)
{
    private const int AtOnce = 4;

    // Where new connections hang and others are free, nobody waits longer than this.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);
    private readonly bool enlists = new NpgsqlConnectionStringBuilder(pool.ConnectionString).Enlist;

    private SemaphoreSlim Opening { get; } = new(AtOnce);

    public string ConnectionString => pool.ConnectionString;

    /// <summary>So many the pool has.</summary>
    public int Most { get; } = new NpgsqlConnectionStringBuilder(pool.ConnectionString).MaxPoolSize;

    /// <summary>Opens a connection that is no part of the caller's transaction scope, also where the application's data source would enlist it.</summary>
    public ValueTask<NpgsqlConnection> OpenAsync(CancellationToken cancellationToken = default) =>
        enlists && IsInScope() ? OpenOutsideAsync(cancellationToken) : OpenInTurnAsync(cancellationToken);

    private static bool IsInScope()
    {
        try
        {
            return Transaction.Current is not null;
        }
        catch (InvalidOperationException)
        {
            // The scope is completed and not yet disposed.
            return true;
        }
    }

    private ValueTask<NpgsqlConnection> OpenOutsideAsync(CancellationToken cancellationToken) =>
        new(Detached.Run(() => OpenInTurnAsync(cancellationToken).AsTask()));

    private async ValueTask<NpgsqlConnection> OpenInTurnAsync(CancellationToken cancellationToken)
    {
        var hasTurn = await Opening.WaitAsync(LongestWait, cancellationToken).ConfigureAwait(false);
        try
        {
            return await pool.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (hasTurn)
            {
                Opening.Release();
            }
        }
    }
}
