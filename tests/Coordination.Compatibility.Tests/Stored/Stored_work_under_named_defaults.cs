using System.Text.Json;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A program in each language was killed while its steps had the defaults 0.6. The unchanged program continues on the current code.</summary>
[Trait("kind", "compatibility"), Trait("tier", "wide")]
public sealed class Stored_work_under_named_defaults
{
    /// <summary>The defaults that the continuing host and worker name. The stored steps keep 0.6.</summary>
    private static readonly string[] Continuing = [Testing.TestDefaults.Newest];

    private static readonly string[] BeforeTheWait = ["deposit", "reserve", "card", "invoice", "lock", "lock"];

    public static MatrixTheoryData<string, string> InCSharp => new(Releases, Continuing);

    public static MatrixTheoryData<string, string, string> InSdks => new(Releases, SdkProgram.Sdks, Continuing);

    private static IEnumerable<string> Releases => StoredFiles.Releases.Where(name => StoredRelease.Named(name).HasRentals);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(InCSharp)), Trait("tier", "ci")]
    public Task Is_continued_in_CSharp_on_SQLite(string release, string defaults) => OnSqliteAsync(release, RentalCases.CSharp, defaults);

    [Theory, MemberData(nameof(InCSharp)), Trait("needs", "servers")]
    public Task Is_continued_in_CSharp_on_servers(string release, string defaults) => OnServersAsync(release, RentalCases.CSharp, defaults);

    [Theory, MemberData(nameof(InSdks)), Trait("tier", "ci")]
    public Task Is_continued_by_an_SDK_on_SQLite(string release, string sdk, string defaults) => OnSqliteAsync(release, sdk, defaults);

    [Theory, MemberData(nameof(InSdks)), Trait("needs", "servers"), Trait("tier", "wide")]
    public Task Is_continued_by_an_SDK_on_servers(string release, string sdk, string defaults) => OnServersAsync(release, sdk, defaults);

    private static async Task OnSqliteAsync(string release, string language, string defaults)
    {
        await using var database = new StoredSqlite(StoredRelease.Named(release), RentalCases.FilesOf(language, "sqlite"));
        await ContinueAsync(database, database.Place, broker: null, language, defaults);
    }

    private static async Task OnServersAsync(string release, string language, string defaults)
    {
        var files = RentalCases.FilesOf(language, "postgres");
        await using var database = await StoredPostgres.CopyAsync(StoredRelease.Named(release), files, Cancel);
        await ContinueAsync(database, database.Address, database.Broker, language, defaults);
    }

    private static async Task ContinueAsync(StoredDatabase database, string address, Uri? broker, string language, string defaults)
    {
        var work = database.Work;
        var seconds = (long)(TimeProvider.System.GetUtcNow() - work.StoppedAt - Stored_work.Away).TotalSeconds;
        await Clock.MoveAsync(database, seconds);
        await using var warehouse = await Warehouse.StartAsync(work.Calls);
        await using var today = new SdkInstallation(address, broker);
        await using var app =
            language == RentalCases.CSharp
                ? await RentalProgram.StartAsync(defaults, today.Url, warehouse.Url, address, broker?.ToString())
                : null;
        if (app is null)
            await RentalCases.StartAsync(today, SdkProgram.Current(language), warehouse, defaults);
        await database.SendQueuedAsync(seconds);

        (await today.EndAsync(work.Runs[RentalCases.Owed])).NotCompensated.ShouldHaveSingleItem();
        await today.Runs.UndoAsync(work.Runs[RentalCases.Owed], "ann", cancellationToken: Cancel);
        await today.Runs.CancelAsync(work.Runs[RentalCases.Waiting], "ann", cancellationToken: Cancel);
        await AnswerAsync(today, work.Runs[RentalCases.Asked], "station", "Berlin");
        await AnswerAsync(today, work.Runs[RentalCases.Stopped], "unmatched-call:", false);
        await AnswerAsync(today, work.Runs[RentalCases.Turns[1]], "station", "Berlin");

        (await CheckRentalAsync(today, warehouse, work, RentalCases.Asked)).ShouldBe("Berlin");
        (await CheckRentalAsync(today, warehouse, work, RentalCases.Voted)).ShouldBe("rent", StringCompareShould.IgnoreCase);
        var reply = await CheckRentalAsync(today, warehouse, work, RentalCases.Stopped, "plan", "reply");
        warehouse.CallsOf(RentalCases.Stopped).ShouldContain(("reply", reply));
        foreach (var name in (string[])[RentalCases.Waiting, RentalCases.Owed, RentalCases.Undoing])
            await CheckUndoAsync(today, warehouse, work, name);
        await CheckChatAsync(today, warehouse, work);
        RentalCases
            .Voters.Select(voter => string.Join(' ', warehouse.CallsOf(voter).Select(entry => entry.Call)))
            .ShouldBe(["review", "review", "review notify notify"], ignoreOrder: false, "only the interrupted call may be repeated");
        await using var reader = new Continuation(database);
        (await reader.FaultsAsync(Cancel)).ShouldBeEmpty();
        await (app?.StopAsync(Cancel) ?? Task.CompletedTask);
    }

    private static async Task AnswerAsync(SdkInstallation today, Guid run, string prefix, object answer)
    {
        var question = await today.QuestionAsync(run);
        question.QuestionId.ShouldStartWith(prefix);
        await today.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, answer, "ann", Cancel);
    }

    /// <summary>The caught failure replays with its text, and the stored facts admit only the last of three refunds. Returns the result of the wait.</summary>
    private static async Task<string> CheckRentalAsync(
        SdkInstallation today,
        Warehouse warehouse,
        StoredWork work,
        string name,
        params string[] ofTheWait
    )
    {
        var run = await today.EndAsync(work.Runs[name]);
        run.Status.ShouldBe("completed", $"{name}: {run.Detail}");
        run.Missing.ShouldBeEmpty(name);
        var receipt = run.Outputs.Values.Single().Deserialize<RentalReceipt>(JsonSerializerOptions.Web).ShouldNotBeNull();
        var calls = RecordedCalls(warehouse, work, name);
        calls.Select(entry => entry.Call).ShouldBe([.. BeforeTheWait, .. ofTheWait, "refund"], ignoreOrder: false, name);
        receipt.Declined.ShouldBe(calls.Single(entry => entry.Call == "card").Answer, name);
        receipt.Refusals.ShouldBe(["ADMISSION_DENIED", "ADMISSION_DENIED"], ignoreOrder: false, name);
        var results = calls.Where(entry => entry.Call != "card" && !ofTheWait.Contains(entry.Call)).Select(entry => entry.Answer);
        receipt.Calls.ShouldBe(results, ignoreOrder: false, name);
        return receipt.Answer;
    }

    /// <summary>Each effect is undone in reverse order, with its stored result. Only a failed or interrupted undo is repeated, with its key.</summary>
    private static async Task CheckUndoAsync(SdkInstallation today, Warehouse warehouse, StoredWork work, string name)
    {
        await today.UntilAsync(
            async () => await today.Runs.GetAsync(work.Runs[name], Cancel) is { Status: "cancelled", NotCompensated.Count: 0 },
            $"'{name}' to be undone"
        );
        var calls = RecordedCalls(warehouse, work, name);
        var distinct = calls.Distinct().ToList();
        distinct.Select(entry => entry.Call).ShouldBe([.. BeforeTheWait, "unlock", "unlock", "release"], ignoreOrder: false, name);
        calls.ShouldBe(name == RentalCases.Waiting ? distinct : [.. distinct, distinct[^1]], ignoreOrder: false, name);
        var made = distinct.Where(entry => entry.Call is "reserve" or "lock").Select(entry => entry.Answer);
        distinct[^3..].Select(undo => undo.Answer.Split(' ')[1]).ShouldBe(made.Reverse(), ignoreOrder: false, name);
    }

    /// <summary>Each turn's agent gets its own file, and its model the files of all turns so far.</summary>
    private static async Task CheckChatAsync(SdkInstallation today, Warehouse warehouse, StoredWork work)
    {
        var photos = new List<string>();
        foreach (var turn in RentalCases.Turns)
        {
            var run = await today.EndAsync(work.Runs.TryGetValue(turn, out var stored) ? stored : await RentalCases.ChatAsync(today, turn));
            run.Status.ShouldBe("completed", $"{turn}: {run.Detail}");
            photos.Add(RentalCases.PhotoOf(turn));
            var reply = warehouse.CallsOf(turn).ShouldHaveSingleItem(turn).Answer;
            reply.Split(' ').Skip(1).ShouldBe(photos, ignoreOrder: false, turn);
            run.Outputs.Values.Single().GetProperty("text").GetString().ShouldBe($"{turn}.png image/png {reply}");
        }
    }

    /// <summary>Checks that the checkpoint has kept every replay out of the loop, and returns the other calls.</summary>
    private static List<(string Call, string Answer)> RecordedCalls(Warehouse warehouse, StoredWork work, string name)
    {
        warehouse.Calls.Skip(work.Calls.Count).ShouldNotContain(line => line.StartsWith($"{name} pass ", StringComparison.Ordinal));
        return [.. warehouse.CallsOf(name).Where(entry => entry.Call != "pass")];
    }
}
