using System.Text.Json;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Checks the resumed runs of <see cref="WaitingAgent"/> against the calls and values that the release logged.</summary>
internal sealed class WaitResults(Continuation today, StoredWork work, CancellationToken ct)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    public async Task CheckAsync(IReadOnlyList<StoredWait> waits)
    {
        var ends = await Task.WhenAll(waits.Select(async wait => (wait.Case, End: await today.EndAsync(wait.RunId, ct))));
        ends.Where(run => run.End != "completed").ShouldBeEmpty();
        foreach (var wait in waits)
            await CheckCallsAsync(wait);
        await Task.WhenAll(waits.Select(CheckFeedAsync));
        await CheckRecordAsync();
        await CheckSpendAsync(waits);
    }

    /// <summary>Lists the calls of the release and of today's code together. Only a refused or interrupted call is made twice.</summary>
    private static IEnumerable<string> CallsOf(WaitCase waitCase)
    {
        string[] ofVariant = waitCase.Variant switch
        {
            WaitCase.Loop => ["turn-1", "deposit", "turn-2", "turn-3"],
            WaitCase.Checkpoint => ["checkpoint"],
            _ => [],
        };
        string[] ofCause = waitCase.Cause switch
        {
            "backoff" or "rate-limit" or "crash" => ["send", "send"],
            "paused" or "budget" or "backend" => ["send"],
            "child-runs" => ["child"],
            _ => [],
        };
        return ["quote", "reserve", "plan", .. ofVariant, .. ofCause, "confirm"];
    }

    private static string ResultOf(WaitCase waitCase) =>
        waitCase switch
        {
            { Cause: "human-input" or "no-compatible-worker" or "schedule" } or { Variant: "holder" } => "Berlin",
            { Cause: "child-runs" } => $"child of {waitCase}",
            { Cause: "message" } => "none,hello,goodbye,fragile",
            _ => "done",
        };

    /// <summary>Computes a run's cost. A model call costs $0.0002 at the stored price, and an interrupted call costs its reservation.</summary>
    private static Spend CostOf(WaitCase waitCase)
    {
        var turns = waitCase.Variant == WaitCase.Loop ? 4 : 1;
        var (microUsd, calls, estimated) = waitCase.Cause switch
        {
            "budget" => (2_000_000, 1, 0),
            "crash" => (500_000, 2, 1),
            _ => (0, 0, 0),
        };
        return new Spend(200 * turns + microUsd, 110 * turns, turns + calls, 0, estimated);
    }

    private async Task CheckCallsAsync(StoredWait wait)
    {
        var (name, log) = ($"{wait.Case}", CallLog.Of(wait.Case, today.Bank.Calls.Lines));
        log.Select(entry => entry.Call)
            .Where(call => !call.StartsWith(CallLog.Seen, StringComparison.Ordinal))
            .ShouldBe(CallsOf(wait.Case), ignoreOrder: true, name);
        // A repeated call has the key that the release used, and each replay sees the values that the release saw.
        var values = log.Distinct()
            .GroupBy(entry => entry.Call)
            .ToDictionary(call => call.Key, call => call.ShouldHaveSingleItem(name).Value);

        var (output, result) = (await OutputAsync(wait.RunId), ResultOf(wait.Case));
        output.Values.ShouldBe(values[CallLog.Seen + "values"], name);
        output.Result.ShouldBe(
            wait.Case.Variant == WaitCase.Loop ? $"{values["turn-1"]}={values["deposit"]} {values["turn-2"]}={result}" : result,
            name
        );
        var effects = await today.Effects.ListAsync(wait.RunId, cancellationToken: ct);
        effects.ShouldAllBe(effect => effect.Status == "succeeded", name);
        effects.Single(effect => effect.Tool == "reserve@1").Key.ShouldBe(values["reserve"], name);
        (await today.Effects.VerifyAsync(wait.RunId, ct)).Fault.ShouldBeNull(name);
    }

    private async Task CheckFeedAsync(StoredWait wait)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(MaxWait);
        var all = await today.Runs.WatchAsync(wait.RunId, after: null, deadline.Token).ToListAsync(deadline.Token);
        var rest = await today.Runs.WatchAsync(wait.RunId, wait.Cursor, deadline.Token).ToListAsync(deadline.Token);

        var name = $"{wait.Case}";
        all.Select(StoredWait.Describe).ShouldBe(wait.Feed.Concat(rest.Select(StoredWait.Describe)), ignoreOrder: false, name);
        all.ShouldNotContain(item => item.Kind == FeedEventKind.Replaced || item.Kind == FeedEventKind.Gap, name);
        string.Concat(all.Where(item => item.Kind == FeedEventKind.Text).Select(item => item.Text)).ShouldBe("before after", name);
    }

    /// <summary>Checks that the holder and the waiters wrote once each, in their stored order and with rising fencing tokens.</summary>
    private async Task CheckRecordAsync()
    {
        var history = await today.Get<RecordClient>().HistoryAsync(Interruption.Account, cancellationToken: ct);
        var versions = history.OrderBy(version => version.Version).ToList();
        string[] writers = ["opened", "completed", "holder", "step", "run"];
        versions
            .Select(version => $"{version.Version} {string.Join(',', version.As<string[]>()!)}")
            .ShouldBe(Enumerable.Range(1, writers.Length).Select(count => $"{count} {string.Join(',', writers.Take(count))}"));
        var runs = work.Waits.Where(wait => wait.Case.Cause == "lock").Select(wait => wait.RunId).ToList();
        versions.Skip(1).Select(version => version.RunId!.Value).ShouldBe(runs);
        var tokens = (await Task.WhenAll(runs.Select(OutputAsync))).Select(output => output.Token.ShouldNotBeNull()).ToList();
        tokens.ShouldBe(tokens.Distinct().Order());
    }

    private Task CheckSpendAsync(IReadOnlyList<StoredWait> waits) =>
        Eventually.Until(
            async () =>
            {
                foreach (var wait in waits)
                {
                    (await today.Runs.GetAsync(wait.RunId, ct))!.Cost.Total.ShouldBe(CostOf(wait.Case), $"{wait.Case}");
                    if (wait.Case.Cause is "budget" or "crash")
                        await CheckBudgetAsync($"run:{wait.RunId}", [wait]);
                }
                await CheckBudgetAsync(
                    "agent:waiter/month",
                    waits.Where(wait => !wait.IsStrict && wait.Case.Cause != "no-compatible-worker")
                );
                return true;
            },
            MaxWait,
            "all calls to be settled",
            ct
        );

    private async Task CheckBudgetAsync(string id, IEnumerable<StoredWait> covered)
    {
        var costs = covered.Select(wait => CostOf(wait.Case)).ToList();
        var budget = (await today.Budgets.FindAsync(id, ct)).ShouldNotBeNull();
        (budget.SpentUsd, budget.SpentTokens, budget.ReservedUsd, budget.HeldSteps).ShouldBe(
            (costs.Sum(cost => cost.MicroUsd) / 1e6m, costs.Sum(cost => cost.Tokens), 0m, 0),
            id
        );
    }

    private async Task<WaitOutput> OutputAsync(Guid run) =>
        (await today.Runs.GetAsync(run, ct))!.Outputs["work"].Deserialize<WaitOutput>(JsonSerializerOptions.Web)!;
}
