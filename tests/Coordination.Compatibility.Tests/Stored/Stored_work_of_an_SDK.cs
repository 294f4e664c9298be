using System.Text.Json;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A Python or TypeScript program was killed on the SDK and the engine of a release. The unchanged program continues on the current ones.</summary>
public abstract class Stored_work_of_an_SDK
{
    private static readonly string[] OrderCalls = ["stock", "price", "reserve", "card", "invoice", "plan", "discount", "summary", "ship"];

    public static MatrixTheoryData<string, string> Newest => new([StoredRelease.Newest.Name], SdkProgram.Sdks);

    public static MatrixTheoryData<string, string> Earlier =>
        new(StoredFiles.Releases.Where(name => StoredRelease.Named(name) is { HasSdks: true, IsMiddle: true }), SdkProgram.Sdks);

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Newest))]
    public Task Ends_with_its_recorded_values_and_repeats_no_recorded_call(string release, string sdk) => ShouldEndAsync(release, sdk);

    [Theory, MemberData(nameof(Newest))]
    public Task Has_intact_journals_when_it_is_opened(string release, string sdk) => ShouldBeIntactAsync(release, sdk);

    [Theory, MemberData(nameof(Earlier)), Trait("tier", "wide")]
    public Task Of_an_earlier_release_ends_with_its_recorded_values_and_repeats_no_recorded_call(string release, string sdk) =>
        ShouldEndAsync(release, sdk);

    [Theory, MemberData(nameof(Earlier)), Trait("tier", "wide")]
    public Task Of_an_earlier_release_has_intact_journals_when_it_is_opened(string release, string sdk) =>
        ShouldBeIntactAsync(release, sdk);

    private async Task ShouldEndAsync(string release, string sdk)
    {
        await using var database = await LoadAsync(StoredRelease.Named(release), sdk);
        var work = database.Work;
        var seconds = (long)(TimeProvider.System.GetUtcNow() - work.StoppedAt - Stored_work.Away).TotalSeconds;
        await Clock.MoveAsync(database, seconds);
        await using var warehouse = await Warehouse.StartAsync(work.Calls);
        await using var today = Open(database);

        await today.StartAsync(SdkProgram.Current(sdk).Command("shop"), warehouse.Variables);
        await database.SendQueuedAsync(seconds);
        await today.Runs.SendAsync(work.Runs["message"], "address", "Berlin", cancellationToken: Cancel);
        await today.Runs.CancelAsync(work.Runs[SdkCases.Waiting], "ann", cancellationToken: Cancel);
        foreach (var turn in SdkCases.Turns)
            (await SdkCases.SendAsync(today.Runs, turn)).ShouldBe(work.Runs[turn], $"'{turn}' was sent before");
        foreach (var name in (string[])["approval", "question", "child", SdkCases.Turns[1]])
        {
            var question = await today.QuestionAsync(work.Runs[name]);
            object answer = name == "approval" ? true : "Berlin";
            await today.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, answer, "ann", Cancel);
        }

        foreach (var (order, _) in SdkCases.Orders)
            await CheckOrderAsync(today, warehouse, order, work.Runs[order]);
        await CheckCleanUpsAsync(today, warehouse, work);
        await CheckTurnsAsync(today, warehouse, work);
        await using var reader = new Continuation(database);
        (await reader.FaultsAsync(Cancel)).ShouldBeEmpty();
    }

    private async Task ShouldBeIntactAsync(string release, string sdk)
    {
        await using var database = await LoadAsync(StoredRelease.Named(release), sdk);
        await using var reader = new Continuation(database);
        await reader.MigrateAsync(Cancel);

        (await reader.FaultsAsync(Cancel)).ShouldBeEmpty();
    }

    private protected abstract Task<StoredDatabase> LoadAsync(StoredRelease release, string sdk);

    private protected abstract SdkInstallation Open(StoredDatabase database);

    /// <summary>The declined card is not tried again, and the output has the answers and the generated values that the release got.</summary>
    private static async Task CheckOrderAsync(SdkInstallation today, Warehouse warehouse, string order, Guid id)
    {
        var run = await today.EndAsync(id);
        run.Status.ShouldBe("completed", $"{order}: {run.Detail}");
        var (calls, receipt) = (warehouse.CallsOf(order), run.Outputs.Values.Single());
        calls.Select(entry => entry.Call).ShouldBe(OrderCalls, ignoreOrder: true, order);
        var answers = calls.Where(entry => entry.Call != "card").ToDictionary(StringComparer.Ordinal);
        receipt.GetProperty("calls").Deserialize<Dictionary<string, string>>().ShouldBe(answers, ignoreOrder: true, order);
        answers["reserve"].ShouldEndWith($" {receipt.GetProperty("stamp")}");
        $"{order}: {receipt.GetProperty("declined")} {receipt.GetProperty("address")}".ShouldBe($"{order}: card@1 Berlin");
        run.Missing.ShouldHaveSingleItem(order).ShouldContain("the payment by card");
    }

    private static async Task CheckCleanUpsAsync(SdkInstallation today, Warehouse warehouse, StoredWork work)
    {
        foreach (var booking in (string[])[SdkCases.Cancelled, SdkCases.Waiting])
        {
            var run = await today.EndAsync(work.Runs[booking]);
            (run.Status, run.NotCompensated.Count).ShouldBe(("cancelled", 0), booking);
            var calls = warehouse.CallsOf(booking);
            calls.Count.ShouldBe(booking == SdkCases.Cancelled ? 4 : 3, $"only the interrupted call of '{booking}' may be repeated");
            calls.Distinct().Select(entry => entry.Call).ShouldBe(["reserve", "release", "notify"], ignoreOrder: false, booking);
            calls[1].Answer.ShouldEndWith($" {calls[0].Answer}");
        }
    }

    /// <summary>Each reply has the history and the state of all turns so far.</summary>
    private static async Task CheckTurnsAsync(SdkInstallation today, Warehouse warehouse, StoredWork work)
    {
        var (history, notes) = (new List<string>(), new List<string>());
        foreach (var turn in SdkCases.Turns)
        {
            var run = await today.EndAsync(work.Runs[turn]);
            run.Status.ShouldBe("completed", $"{turn}: {run.Detail}");
            var calls = warehouse.CallsOf(turn);
            calls.Select(entry => entry.Call).ShouldBe(["reply", "note"], ignoreOrder: false, turn);
            calls[1].Answer.ShouldEndWith(" en");
            history.AddRange([turn, calls[0].Answer]);
            notes.Add(calls[1].Answer);
            run.Outputs.Values.Single().GetProperty("text").GetString().ShouldBe(string.Join(' ', history.Concat(notes)));
        }
    }
}

[Trait("kind", "compatibility"), Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Stored_work_of_an_SDK_on_SQLite : Stored_work_of_an_SDK
{
    private protected override Task<StoredDatabase> LoadAsync(StoredRelease release, string sdk) =>
        Task.FromResult<StoredDatabase>(new StoredSqlite(release, $"{sdk}-sqlite"));

    private protected override SdkInstallation Open(StoredDatabase database) => new(((StoredSqlite)database).Place, broker: null);
}

[Trait("kind", "compatibility"), Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class Stored_work_of_an_SDK_on_servers : Stored_work_of_an_SDK
{
    private protected override async Task<StoredDatabase> LoadAsync(StoredRelease release, string sdk) =>
        await StoredPostgres.CopyAsync(release, $"{sdk}-postgres", Cancel);

    private protected override SdkInstallation Open(StoredDatabase database) =>
        new(((StoredPostgres)database).Address, ((StoredPostgres)database).Broker);
}
