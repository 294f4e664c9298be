using System.Text.Json;
using Coordination.Operations;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// An installation of a release that was killed in the middle of its work, opened by today's code. Judged by what comes of it: how steps wait, are claimed and
/// sent may change.
/// </summary>
public abstract class Stored_work
{
    /// <summary>Nobody did anything for so long: leases are over, pauses too, deadlines are not.</summary>
    internal static readonly TimeSpan Away = TimeSpan.FromSeconds(90);

    /// <summary>How each run ends, and which steps are undone then.</summary>
    internal static readonly Dictionary<string, string> Ends = new(StringComparer.Ordinal)
    {
        ["undoing"] = "failed pay",
        ["undone"] = "failed pay",
        ["cancelled"] = "cancelled pay",
    };

    /// <summary>The runs with large bodies, where the release has them.</summary>
    private static readonly string[] Large = ["large-completed", "large-drafted", "large-written"];

    public static TheoryData<string> Releases => StoredRelease.Where(_ => true);

    /// <summary>Releases with teams, child runs, stops and large bodies.</summary>
    public static TheoryData<string> SinceSecondRelease => StoredRelease.Where(release => release != StoredRelease.First);

    public static TheoryData<string> Newest => [StoredRelease.Newest.Name];

    /// <summary>The releases between the first and the newest, which only an extended suite opens.</summary>
    public static TheoryData<string> Middle => StoredRelease.Where(release => release.IsMiddle);

    /// <summary>Those of them with budgets, backends, locks, records, schedules, messages and feeds.</summary>
    public static TheoryData<string> MiddleWithWaits => StoredRelease.Where(release => release is { IsMiddle: true, HasWaits: true });

    /// <summary>Those of them without a spend ledger.</summary>
    public static TheoryData<string> MiddleWithoutLedger => StoredRelease.Where(release => release is { IsMiddle: true, HasWaits: false });

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Newest))]
    public Task Is_whole_when_it_is_opened(string release) => ShouldBeWholeAsync(release);

    [Theory, MemberData(nameof(Newest)), Trait("tier", "smoke")]
    public Task Comes_to_its_right_end(string release) => ShouldEndAsync(release);

    [Theory, MemberData(nameof(Newest))]
    public Task Keeps_its_wait_reasons_reservations_and_backend_state(string release) => ShouldKeepWaitingAsync(release);

    [Theory, MemberData(nameof(Middle)), Trait("tier", "wide")]
    public Task Of_a_middle_release_is_whole_when_it_is_opened(string release) => ShouldBeWholeAsync(release);

    [Theory, MemberData(nameof(Middle)), Trait("tier", "wide")]
    public Task Of_a_middle_release_comes_to_its_right_end(string release) => ShouldEndAsync(release);

    [Theory, MemberData(nameof(MiddleWithWaits)), Trait("tier", "wide")]
    public Task Of_a_middle_release_keeps_its_wait_reasons_reservations_and_backend_state(string release) =>
        ShouldKeepWaitingAsync(release);

    [Theory, MemberData(nameof(MiddleWithoutLedger)), Trait("req", "REG-08"), Trait("tier", "ci"), Trait("tier", "wide")]
    public Task Of_a_middle_release_has_its_costs_in_the_ledger_with_those_that_a_released_worker_adds(string release) =>
        ShouldHaveCostsAsync(release);

    private protected async Task ShouldBeWholeAsync(string release)
    {
        await using var database = await LoadAsync(StoredRelease.Named(release));
        await MigrateAsync(database);
        await using var today = new Continuation(database);

        (await today.FaultsAsync(Cancel)).ShouldBeEmpty();
        (await today.Ballots.RecordAsync(database.Work.Ballots["counted"], Cancel)).Count.ShouldBeGreaterThan(4);
        (await today.Effects.VerifyAsync(database.Work.Runs["made"], Cancel)).Records.ShouldBeGreaterThan(0);
        var run = (await today.Runs.GetAsync(database.Work.Runs["completed"], Cancel)).ShouldNotBeNull();
        run.Status.ShouldBe("completed");
        run.Outputs["pay"].GetProperty("order").GetString().ShouldBe("completed");
        (await today.Stops.ListAsync(cancellationToken: Cancel))
            .Select(stop => stop.Id)
            .ShouldBe(database.Work.Stops.Values, ignoreOrder: true);
        if (database.Work.Runs.ContainsKey("large-completed"))
            await ShouldHaveReplyAsync(today, database.Work, "large-completed");
    }

    private protected async Task ShouldEndAsync(string release)
    {
        await using var database = await LoadAsync(StoredRelease.Named(release));
        var work = database.Work;
        var seconds = (long)(TimeProvider.System.GetUtcNow() - work.StoppedAt - Away).TotalSeconds;
        await Clock.MoveAsync(database, seconds);
        await MigrateAsync(database);
        await using var today = new Continuation(database);
        await today.StartAsync(Cancel);
        await database.SendQueuedAsync(seconds);

        await Task.WhenAll(
            work.TypedWork.Runs.Count > 0 ? new TypedWork(today, database, Cancel).FinishAsync() : Task.CompletedTask,
            work.Bookings.Count > 0 ? new BookingWork(today, work, Cancel).FinishAsync() : Task.CompletedTask,
            today.AnswerAsync("asked", "account", "DE-4711", Cancel),
            today.ResolveAsync("doubtful", Cancel),
            today.ResolveAsync("unsure", Cancel),
            today.Ballots.AnswerAsync(work.Ballots["disputed"], "refund", "ann", cancellationToken: Cancel),
            today.RetryDeadLettersAsync(1, Cancel)
        );
        var waits = work.Waits.Count > 0 ? await new WaitingWork(today, work, Cancel).ResumeAsync() : null;
        await ResumeAsync(today, work);
        if (waits is not null)
            await new WaitResults(today, work, Cancel).CheckAsync(waits);
        var ends = await Task.WhenAll(work.Runs.Select(async run => (run.Key, End: await today.EndAsync(run.Value, Cancel))));
        ends.ToDictionary(run => run.Key, run => run.End)
            .ShouldBe(work.Runs.Keys.ToDictionary(run => run, run => Ends.GetValueOrDefault(run, "completed")), ignoreOrder: true);

        today.Bank.Book.Select(line => line[..line.LastIndexOf(' ')]).ShouldBe(ExpectedOf(work), ignoreOrder: true);
        foreach (var name in Large.Where(work.Runs.ContainsKey))
            await ShouldHaveReplyAsync(today, work, name);
        if (work.Runs.TryGetValue("parent", out var parent))
        {
            var output = (await today.Runs.GetAsync(parent, Cancel)).ShouldNotBeNull().Outputs["pay"];
            output.GetProperty("order").GetString().ShouldBe("child-completed child-begun child-recorded");
            (await today.AskAsync($"runs/{parent}")).GetProperty("children").GetProperty("total").GetInt32().ShouldBe(3);
        }
        (await today.DoubtedAsync(Cancel)).ShouldBe(["resolved", "doubtful", "unsure"], ignoreOrder: true);
        foreach (var (name, id) in work.Ballots)
        {
            var ballot = await today.Ballots.WaitAsync(id, TimeSpan.FromSeconds(30), Cancel);
            $"{name}: {ballot.Option} by {ballot.DecidedBy}".ShouldBe($"{name}: refund by {(name == "disputed" ? "people" : "votes")}");
        }
        (await today.FaultsAsync(Cancel)).ShouldBeEmpty();
        foreach (var (name, id) in work.Runs)
        {
            var shown = (await today.AskAsync($"runs/{id}")).GetProperty("run");
            $"{name}: {shown.GetProperty("status")}".ShouldBe($"{name}: {Ends.GetValueOrDefault(name, "completed").Split(' ')[0]}");
        }
        (await today.AskAsync("audit")).GetRawText().ShouldContain("ordered twice");
        await ReadAsync(database);
        await ShouldBeErasableAsync(today, database);
    }

    private protected async Task ShouldHaveCostsAsync(string release)
    {
        await using var database = await LoadAsync(StoredRelease.Named(release));
        await Clock.MoveAsync(database, (long)(TimeProvider.System.GetUtcNow() - database.Work.StoppedAt - Away).TotalSeconds);
        await using var connection = await database.OpenAsync();
        var journal = new ReleasedJournal(database, connection);
        // The stored model calls have no price, and the first release's data has none at all.
        var unpriced = await journal.CountModelCallsAsync();
        var (top, below) = database.Work.Runs.ContainsKey("parent") ? ("parent", "child-completed") : ("completed", "completed");
        await journal.AddModelCallAsync(database.Work.Runs[below], microUsd: 1_500, tokens: 120);

        await MigrateAsync(database);
        await using var host = Installation.Build(database.Use, Part.Services, new Bank("unused"), new Pace(notes: null));
        await host.StartAsync(Cancel);
        await journal.AddModelCallAsync(database.Work.Runs[top], microUsd: 250, tokens: 30);

        await Eventually.Until(
            async () => (await journal.SumAsync("coord_v1_spend")).Calls >= unpriced + 2,
            TimeSpan.FromSeconds(20),
            "the calls to be settled",
            Cancel
        );
        (await journal.SumAsync("coord_v1_spend")).ShouldBe(new Spend(1_750, 150, unpriced + 2, unpriced, 0));
        (await journal.SumAsync("coord_v1_spend WHERE agent_type = 'writer' AND model = 'writing-1'")).ShouldBe(
            new Spend(0, 0, unpriced, unpriced, 0)
        );
        (await journal.SumAsync("coord_v1_run_costs WHERE scope = 'chain' AND cost_micro_usd = 1750")).Calls.ShouldBe(2);
        var run = await host.Services.GetRequiredService<RunClient>().GetAsync(database.Work.Runs[top], Cancel);
        run.ShouldNotBeNull().Cost.Total.ShouldBe(new Spend(1_750, 150, 2, 0, 0));
        await host.StopAsync(Cancel);
    }

    private async Task ShouldKeepWaitingAsync(string release)
    {
        await using var database = await LoadAsync(StoredRelease.Named(release));
        // The data lies an hour ahead, so no wait or lease ends during the test.
        await Clock.MoveAsync(database, (long)(TimeProvider.System.GetUtcNow().AddHours(1) - database.Work.StoppedAt).TotalSeconds);
        await MigrateAsync(database);
        await using var host = Installation.Build(database.Use, Part.Services, new Bank("unused"), new Pace(notes: null));
        await host.StartAsync(Cancel);

        await using var connection = await database.OpenAsync();
        var reasons = await connection.WaitReasonsAsync();
        foreach (var wait in database.Work.Waits.Where(wait => wait.Reason is not null))
            reasons[wait.RunId].SingleOrDefault().ShouldBe(wait.Reason, $"{wait.Case}");
        var budgets = host.Services.GetRequiredService<BudgetClient>();
        foreach (var wait in database.Work.Waits.Where(wait => wait.Reason == "budget"))
            (await budgets.HeldRunsAsync($"run:{wait.RunId}", Cancel)).ShouldBe([wait.RunId]);
        var reserved = 0.25m * database.Work.Waits.Count(wait => wait is { Case.Cause: "crash", IsStrict: false });
        await Eventually.Until(
            async () =>
                await budgets.FindAsync("agent:waiter/month", Cancel) is { LimitUsd: 100m } budget && budget.ReservedUsd == reserved,
            TimeSpan.FromSeconds(20),
            "only the interrupted calls to have reservations",
            Cancel
        );
        using var monitor = new HttpClient { BaseAddress = new Uri(host.Urls.First()) };
        var backends = await monitor.GetFromJsonAsync<JsonElement>("/coordination/api/v1/backends", Cancel);
        var carrier = backends.GetProperty("rows").EnumerateArray().Single(row => row.GetProperty("name").ValueEquals("carrier"));
        carrier.GetProperty("state").GetString().ShouldBe("paused");
        carrier.GetProperty("learnedLimit").GetInt32().ShouldBe(1);
        // On servers an operator has overridden the limit in the code.
        carrier.GetProperty("limits").GetProperty("concurrency").GetInt32().ShouldBe(database is StoredPostgres ? 3 : 4);
        await host.StopAsync(Cancel);
    }

    private protected abstract Task<StoredDatabase> LoadAsync(StoredRelease release);

    /// <summary>As an operator does it.</summary>
    private protected abstract Task MigrateAsync(StoredDatabase database);

    /// <summary>By ways that only one kind of database has.</summary>
    private protected virtual Task ReadAsync(StoredDatabase database) => Task.CompletedTask;

    private protected virtual Task FinishUpgradeAsync(StoredDatabase database, Func<Task<ErasureResult>> erase) => Task.CompletedTask;

    private async Task ShouldBeErasableAsync(Continuation today, StoredDatabase database)
    {
        var (work, erasure) = (database.Work, today.Get<ErasureClient>());
        await FinishUpgradeAsync(database, () => erasure.EraseRunAsync(work.Runs["completed"], null, Cancel));
        await using var connection = await database.OpenAsync();
        (await MarkerScan.FindAsync(connection, "DE-4711")).ShouldNotBeEmpty();

        Guid[] all =
        [
            .. work.Runs.Values,
            .. work.Ballots.Values,
            .. work.Waits.Select(wait => wait.RunId),
            .. work.TypedWork.Runs.Values,
            .. work.Bookings.Values,
        ];
        foreach (var id in all)
        {
            var result = await erasure.EraseRunAsync(id, new ErasureOptions { IncludeDetached = true }, Cancel);
            result.Refusals.ShouldBeEmpty();
            result.Faults.ShouldBeEmpty();
        }

        string[] markers = ["DE-4711", "\"order\":\"completed\"", ChatAgent.Key, StoredTypedWork.Contents[..20]];
        (await MarkerScan.RowsAsync(connection))
            .SelectMany(row => row)
            .Where(cell => markers.Any(marker => cell.Value.Contains(marker, StringComparison.OrdinalIgnoreCase)))
            .Select(cell => cell.Key)
            .ShouldBeEmpty();
        (await today.FaultsAsync(Cancel)).ShouldBeEmpty();
        foreach (var id in work.Runs.Values)
            (await today.AskAsync($"runs/{id}")).GetRawText().ShouldContain("\"erasedAt\":\"");
    }

    /// <summary>The stored stops hold their runs while all others end. Then an operator ends the stops.</summary>
    private static async Task ResumeAsync(Continuation today, StoredWork work)
    {
        if (work.Stops.Count > 0)
            await Task.WhenAll(work.Runs.Where(run => !work.Stops.ContainsKey(run.Key)).Select(run => today.EndAsync(run.Value, Cancel)));
        foreach (var (name, stop) in work.Stops)
        {
            (await today.Runs.GetAsync(work.Runs[name], Cancel)).ShouldNotBeNull().IsTerminal.ShouldBeFalse(name);
            today.Bank.Book.ShouldNotContain(line => line.StartsWith($"refund {name} ", StringComparison.Ordinal));
            (await today.Stops.ResumeAsync(stop, "ann", Cancel)).ShouldBeTrue(name);
        }
    }

    private static async Task ShouldHaveReplyAsync(Continuation today, StoredWork work, string name)
    {
        var run = (await today.Runs.GetAsync(work.Runs[name], Cancel)).ShouldNotBeNull();
        LargeTexts.Check(run.Outputs["mail"].GetProperty("text").GetString()!, LargeTexts.Reply(name));
    }

    /// <summary>Each refund and each turn of a model once; what was cut off at the bank is asked for again with the same key, unless the bank could be asked or a person.</summary>
    private static IEnumerable<string> ExpectedOf(StoredWork work) =>
        [
            .. work.Runs.Keys.Select(run => $"refund {run}"),
            .. Ends.Keys.Select(run => $"take-back {run}"),
            .. Large.Where(work.Runs.ContainsKey).SelectMany(run => (string[])[$"draft {run}", $"reply {run}"]),
            "again made",
            "again undone",
        ];
}
