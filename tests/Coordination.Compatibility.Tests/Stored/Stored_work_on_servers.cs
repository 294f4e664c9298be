using Coordination.Host.CommandLine;
using Coordination.Operations;

namespace Coordination.Compatibility.Tests.Stored;

[Trait("kind", "compatibility")]
[Trait("needs", "servers")]
public sealed class Stored_work_on_servers : Stored_work
{
    public static TheoryData<string> Earlier => StoredRelease.Where(release => release != StoredRelease.Newest);

    [Fact, Trait("tier", "wide")]
    public Task Of_the_first_release_is_whole_when_it_is_opened() => ShouldBeWholeAsync(StoredRelease.First.Name);

    [Fact, Trait("tier", "wide")]
    public Task Of_the_first_release_comes_to_its_right_end() => ShouldEndAsync(StoredRelease.First.Name);

    [Fact, Trait("req", "REG-08"), Trait("tier", "wide")]
    public Task Of_the_first_release_has_its_costs_in_the_ledger_with_those_that_a_released_worker_adds() =>
        ShouldHaveCostsAsync(StoredRelease.First.Name);

    [Theory, MemberData(nameof(Newest))]
    public Task Has_the_timestamp_columns_that_are_recognized_by_name_on_SQLite(string release) => ShouldHaveTheSameMomentsAsync(release);

    [Theory, MemberData(nameof(Earlier)), Trait("tier", "wide")]
    public Task Of_an_earlier_release_has_the_timestamp_columns_that_are_recognized_by_name_on_SQLite(string release) =>
        ShouldHaveTheSameMomentsAsync(release);

    private async Task ShouldHaveTheSameMomentsAsync(string release)
    {
        await using var postgres = await LoadAsync(StoredRelease.Named(release));
        await using var sqlite = new StoredSqlite(StoredRelease.Named(release));
        var differences = (await postgres.MomentsAsync()).ToHashSet();
        differences.SymmetricExceptWith(await sqlite.MomentsAsync());
        differences.ShouldBeEmpty();
    }

    private protected override async Task<StoredDatabase> LoadAsync(StoredRelease release) =>
        await StoredPostgres.CopyAsync(release, Cancel);

    private protected override Task MigrateAsync(StoredDatabase database) => TypeAsync(database, "migrate");

    private protected override async Task FinishUpgradeAsync(StoredDatabase database, Func<Task<ErasureResult>> erase)
    {
        // The data of release 0.4 and later has split runs already.
        if (database.Work.TypedWork.Runs.Count == 0)
            string.Concat((await erase()).Refusals).ShouldContain("migrate --finish");
        await TypeAsync(database, "migrate", "--finish");
    }

    private protected override async Task ReadAsync(StoredDatabase database)
    {
        foreach (var run in database.Work.Runs.Values)
            (await TypeAsync(database, "runs", "show", run.ToString())).ShouldContain(run.ToString());
        (await TypeAsync(database, "ballots", "verify", "--all")).ShouldContain("verified, intact");
    }

    /// <summary>A command, and what it printed.</summary>
    private static async Task<string> TypeAsync(StoredDatabase database, params string[] command)
    {
        await using var output = new StringWriter();
        var terminal = new Terminal(TextReader.Null, output, output);
        string[] line = [.. command, "--database", ((StoredPostgres)database).Address];
        (await CoordinationCommand.RunAsync(line, terminal, Cancel)).ShouldBe(ExitCode.Ok, output.ToString());
        return output.ToString();
    }
}
