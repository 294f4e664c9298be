using System.IO.Compression;
using Coordination.Persistence;
using Microsoft.Data.Sqlite;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Everything in one process on a SQLite file.</summary>
internal static class EmbeddedData
{
    public static async Task MakeAsync(string release, string checkout, string folder)
    {
        foreach (var (name, sow) in SeparateWork.Of(release, checkout, "sqlite"))
        {
            var own = Place.New();
            (await sow(own.Database, null)).Write(Path.Combine(folder, $"{name}.json"));
            await PackAsync(own, Path.Combine(folder, $"{name}.db.gz"));
        }

        var place = Place.New();
        var first = await Victim.StartAsync(Part.All, place);
        await first.TellAsync(Child.BeforeDeployment);
        await first.UntilReadyAsync();
        await first.KillAsync();
        var all = await Victim.StartAsync(Part.All | Part.Redeployed, place);
        await all.TellAsync("sow");
        await all.UntilReadyAsync();
        await all.KillAsync();
        var work = StoredWork.Read(place.Work) with
        {
            Release = release,
            StoppedAt = TimeProvider.System.GetUtcNow(),
            Bank = place.Bank.Book,
            Calls = place.Bank.Calls.Lines,
        };
        await OfflineClient.PostAsync(work, "posted", services => services.AddSqliteStore(store => store.Path = place.Database));
        await OfflineClient.ResumeSchedulesAsync(services => services.AddSqliteStore(store => store.Path = place.Database));
        work.Write(Path.Combine(folder, "sqlite.json"));
        await PackAsync(place, Path.Combine(folder, "sqlite.db.gz"));
    }

    /// <summary>Packs the database without its log and without free pages, and deletes its folder.</summary>
    private static async Task PackAsync(Place place, string file)
    {
        var packed = Path.Combine(place.Folder, "packed.db");
        await using (var connection = new SqliteConnection($"Data Source={place.Database};Pooling=false"))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = $"VACUUM INTO '{packed}'";
            await command.ExecuteNonQueryAsync();
        }
        Pack(await File.ReadAllBytesAsync(packed), file);
        Directory.Delete(place.Folder, recursive: true);
    }

    public static void Pack(byte[] content, string file)
    {
        using var packed = new GZipStream(File.Create(file), CompressionLevel.SmallestSize);
        packed.Write(content);
    }
}
