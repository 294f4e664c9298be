using System.Data.Common;
using System.Text.Json;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Brings the program of one language into the states of <see cref="RentalCases"/>, in a database of its own, and kills its processes.</summary>
internal static class RentalSeeds
{
    /// <summary>The maker's first argument when it is the C# program.</summary>
    public const string Mode = "rentals";

    public static async Task<StoredWork> SowAsync(string release, string language, string checkout, string database, Uri? broker)
    {
        var runs = new Dictionary<string, Guid>(StringComparer.Ordinal);
        Guid ballot;
        await using var warehouse = await Warehouse.StartAsync([], held: ["west notify", $"{RentalCases.Undoing} release"]);
        warehouse.Refused = $"{RentalCases.Owed} release";
        await using (var shop = new SdkInstallation(database, broker))
        {
            string[] servers = broker is null ? [database] : [database, $"{broker}"];
            await (
                language == RentalCases.CSharp
                    ? shop.StartAsync(new ChildProcess([Environment.ProcessPath!, Mode, shop.Url, warehouse.Url, .. servers]), Child.Ready)
                    : RentalCases.StartAsync(shop, new SdkProgram(language, checkout), warehouse, RentalCases.Release)
            );
            await shop.UntilAsync(async () => (await shop.Runs.GetAgentTypesAsync()).Count >= 5, "the program's agent types");
            await using DbConnection connection = broker is null
                ? new SqliteConnection($"Data Source={database}")
                : new NpgsqlConnection(database);
            await connection.OpenAsync();

            await shop.EndAsync(runs[RentalCases.Turns[0]] = await RentalCases.ChatAsync(shop, RentalCases.Turns[0]));
            await shop.QuestionAsync(runs[RentalCases.Turns[1]] = await RentalCases.ChatAsync(shop, RentalCases.Turns[1]));
            foreach (
                var name in (string[])[RentalCases.Asked, RentalCases.Stopped, RentalCases.Waiting, RentalCases.Owed, RentalCases.Undoing]
            )
                await shop.QuestionAsync(runs[name] = await SubmitAsync(shop, name));
            await shop.Runs.CancelAsync(runs[RentalCases.Owed], "ann");
            await shop.EndAsync(runs[RentalCases.Owed]);

            runs[RentalCases.Voted] = await SubmitAsync(shop, RentalCases.Voted);
            await shop.UntilAsync(
                async () => (await connection.WaitReasonsAsync())[runs[RentalCases.Voted]].Any(),
                "the vote to be awaited"
            );
            await CalledAsync(shop, warehouse, "west", "notify");
            ballot = await TwoVotesAsync(shop, connection);

            // The undo comes last, so that its call does not time out before the processes are killed.
            await shop.Runs.CancelAsync(runs[RentalCases.Undoing], "ann");
            await CalledAsync(shop, warehouse, RentalCases.Undoing, "release");
        }
        return new StoredWork
        {
            Release = release,
            Sdk = language == RentalCases.CSharp ? null : language,
            Defaults = RentalCases.Release,
            StoppedAt = TimeProvider.System.GetUtcNow(),
            Runs = runs,
            Ballots = new(StringComparer.Ordinal) { [RentalCases.Voted] = ballot },
            Calls = warehouse.Calls,
        };
    }

    private static async Task<Guid> SubmitAsync(SdkInstallation shop, string name) =>
        await shop.Runs.SubmitAsync(SdkInstallation.Contract("rental"), JsonSerializer.SerializeToElement(new { name }));

    private static Task CalledAsync(SdkInstallation shop, Warehouse warehouse, string name, string call) =>
        shop.UntilAsync(() => Task.FromResult(warehouse.CallsOf(name).Any(entry => entry.Call == call)), $"{name} to call {call}");

    /// <summary>Returns the id of the only ballot, once its record has the first two votes.</summary>
    private static async Task<Guid> TwoVotesAsync(SdkInstallation shop, DbConnection connection)
    {
        var table = connection is NpgsqlConnection ? "coordination.ballot_record" : "ballot_record";
        Task<IReadOnlyList<Guid>> VotesAsync(string voter) =>
            connection.QueryAsync($"SELECT ballot_id FROM {table} WHERE line LIKE '%\"voter\":\"{voter}\"%'", row => row.GetGuid(0));
        foreach (var voter in RentalCases.Voters[..2])
            await shop.UntilAsync(async () => (await VotesAsync(voter)).Count > 0, $"{voter} to vote");
        return (await VotesAsync(RentalCases.Voters[0]))[0];
    }
}
