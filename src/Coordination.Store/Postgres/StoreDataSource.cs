using Npgsql;

namespace Coordination.Store;

/// <summary>The data source that the store works with: its own, or one that the application has registered in its place.</summary>
internal sealed class StoreDataSource(NpgsqlDataSource pool, bool isOwn) : IDisposable, IAsyncDisposable
{
    public NpgsqlDataSource Pool => pool;

    public void Dispose()
    {
        if (isOwn)
        {
            pool.Dispose();
        }
    }

    public ValueTask DisposeAsync() => isOwn ? pool.DisposeAsync() : ValueTask.CompletedTask;
}
