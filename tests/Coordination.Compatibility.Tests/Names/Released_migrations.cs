using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.Compatibility.Tests.Rooms;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>
/// An existing database never runs a migration again, so an edit would reach only new databases.
/// <c>What_a_new_database_gets</c> checks that the SQL files read here match the migrations' code.
/// </summary>
[Trait("kind", "compatibility")]
public sealed partial class Released_migrations
{
    [Fact]
    public void Keep_their_SQL() =>
        Released.ShouldStand(
            "migrations.txt",
            Source
                .Projects()
                .Select(project => Path.Combine(Source.Folder(), project, "Migrations"))
                .Where(Directory.Exists)
                .SelectMany(folder => Directory.GetFiles(folder, "*DbContext.sql"))
                .SelectMany(Hashes)
        );

    private static IEnumerable<Item> Hashes(string file)
    {
        var script = File.ReadAllText(file).ReplaceLineEndings("\n");
        var start = 0;
        foreach (Match entry in HistoryEntry().Matches(script))
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(script[start..entry.Index].Trim()));
            yield return new Item($"{Path.GetFileNameWithoutExtension(file)} {entry.Groups["id"]}", Convert.ToHexStringLower(hash));
            start = entry.Index + entry.Length;
        }
        script[start..].Trim().ShouldBeEmpty($"{file} has SQL after its last migration");
    }

    /// <summary>Ends each migration. It is not hashed, because it contains EF Core's version.</summary>
    [GeneratedRegex(
        """INSERT INTO \S+ \("MigrationId", "ProductVersion"\)\nVALUES \('(?<id>\w+)', '[^']+'\);""",
        RegexOptions.None,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex HistoryEntry();
}
