using Coordination.Persistence;
using Microsoft.Data.Sqlite;

namespace Coordination.TestHost;

/// <summary>A SQLite file, and the clock from which its statements take the time.</summary>
internal sealed class TestDatabase(string file)
{
    public string File => file;

    public SkippingClock Clock { get; } = new();

    public void Configure(SqliteStoreOptions store) => (store.Path, store.Opened) = (file, Prepare);

    private void Prepare(SqliteConnection connection)
    {
        Clock.AddTo(connection);
        using var pragma = connection.CreateCommand();
        pragma.CommandText = "PRAGMA synchronous = OFF";
        pragma.ExecuteNonQuery();
    }
}
