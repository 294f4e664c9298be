using System.Data.Common;
using Coordination.Contracts.V1;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Suspends a step for each wait reason, and puts budgets, backends, locks, records, schedules, messages and feeds to use.</summary>
internal sealed class WaitSeeds(WebApplication app, Place place, DbConnection database, List<StoredWait> waits)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(40);
    private static readonly string[] Variants = ["plain", WaitCase.Loop, WaitCase.Checkpoint];
    private readonly RunClient runs = app.Services.GetRequiredService<RunClient>();

    /// <summary>Starts the steps that the next deployment cannot continue.</summary>
    public async Task BeforeDeploymentAsync()
    {
        await app.Services.GetRequiredService<BudgetClient>().SetAsync(BudgetScope.Agent("waiter"), BudgetPeriod.Month, "ann", usd: 100m);
        await app
            .Services.GetRequiredService<PriceClient>()
            .SetAsync(new Dictionary<string, ModelPrice> { [PlanningModel.Name] = ModelPrice.FromUsd(1m, 10m) }, "ann");
        foreach (var wait in await SubmitVariantsAsync("no-compatible-worker"))
            await UntilAsync(wait, "human-input");
    }

    /// <summary>Starts all other cases. The stop on the tool <c>voucher</c> must be in force.</summary>
    public async Task AfterDeploymentAsync()
    {
        foreach (var wait in waits.ToList())
        {
            await runs.AnswerAsync(wait.RunId, "work", wait.QuestionId!, "Berlin", "ann");
            await UntilAsync(wait, "no-compatible-worker");
        }
        await UntilAsync(await SubmitAsync(new("approval", WaitCase.Loop)), "human-input");
        await LocksAsync();
        await SchedulesAsync();
        await MessagesAsync();
        foreach (var wait in await SubmitVariantsAsync("crash"))
            await Eventually.Until(() => place.Pace.Stopped.Contains($"{wait.Case}"), MaxWait, $"{wait.Case} to make its call");

        // Timed waits come last, so that none ends before the processes are killed.
        await UntilAsync(await SubmitAsync(new("rate-limit")), "backend", "backoff");
        using var monitor = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
        await Eventually.Until(
            async () => (await monitor.GetStringAsync("/coordination/api/v1/backends")).Contains("\"paused\"", StringComparison.Ordinal),
            MaxWait,
            "the backend to pause"
        );
        foreach (var wait in await SubmitVariantsAsync("human-input", "paused", "budget", "child-runs", "sleep", "backoff", "backend"))
            await UntilAsync(wait, wait.Case.Cause);
        await UntilAsync(await SubmitAsync(new("start-time"), TimeProvider.System.GetUtcNow() + WaitCase.Delay), "start-time");
        foreach (var wait in waits.Where(wait => wait.Reason is not ("lock" or "start-time")).ToList())
            await ReadFeedAsync(wait);
    }

    private static RunPlan PlanOf(WaitCase input, bool isStrict = false)
    {
        var (plan, timeout) = (Plan.Named($"{input}"), TimeSpan.FromHours(2));
        if (isStrict)
            plan.AddStep("work", TypedAgents.Waiter, input, new() { Timeout = timeout });
        else
            plan.Step("work", input.Cause == "no-compatible-worker" ? "versioned" : "waiter", input, timeout: timeout);
        plan = input switch
        {
            { Cause: "lock", Variant: "run" } => plan.Records(Interruption.Account).RunLocks(Interruption.Account),
            { Cause: "lock" } => plan.Records(Interruption.Account).Locks("account/ledger"),
            { Cause: "budget" or "crash" or "no-compatible-worker" } => plan.Budget(usd: 1m),
            _ => plan,
        };
        return plan.Within(TimeSpan.FromDays(1)).Build();
    }

    private async Task LocksAsync()
    {
        await app.Services.GetRequiredService<RecordClient>().PutAsync(Interruption.Account, (string[])["opened"], ifVersion: 0);
        await runs.WaitAsync((await SubmitAsync(new("lock", "completed"))).RunId, MaxWait);
        await UntilAsync(await SubmitAsync(new("lock", "holder")), "human-input");
        await UntilAsync(await SubmitAsync(new("lock", "step")), "lock");
        await UntilAsync(await SubmitAsync(new("lock", "run")), "lock");
    }

    /// <summary>Adds paused schedules. <see cref="OfflineClient"/> resumes two after the kill, so that the data does not depend on when a minute begins.</summary>
    private async Task SchedulesAsync()
    {
        var schedules = app.Services.GetRequiredService<ScheduleClient>();
        var options = new ScheduleOptions
        {
            Cron = "* * * * *",
            CatchUp = TimeSpan.FromHours(2),
            Priority = RunPriority.High,
            FairnessKey = "acme",
        };
        foreach (var name in new[] { "running", "overdue", "paused" })
        {
            await schedules.PutAsync(name, PlanOf(new("schedule", name)), options);
            await schedules.PauseAsync(name);
        }
        waits.Add(new StoredWait(new("schedule", "running"), await schedules.RunNowAsync("running")));
        await UntilAsync(waits[^1], "human-input");
    }

    private async Task MessagesAsync()
    {
        foreach (var wait in await SubmitVariantsAsync("message"))
        {
            await Eventually.Until(
                async () => (await runs.SendAsync(wait.RunId, "chat", "hello", "first")).ReadAt is not null,
                MaxWait,
                $"{wait.Case} to read its first message"
            );
            await UntilAsync(wait, "message");
            await runs.SendAsync(wait.RunId, "note", "fragile", "note");
        }
    }

    private async Task ReadFeedAsync(StoredWait wait)
    {
        using var deadline = new CancellationTokenSource(MaxWait);
        await foreach (var item in runs.WatchAsync(wait.RunId, after: null, deadline.Token))
        {
            wait = wait with { Feed = [.. wait.Feed, StoredWait.Describe(item)], Cursor = item.Cursor };
            if (item.Kind == FeedEventKind.Text)
                break;
        }
        Replace(wait);
    }

    /// <summary>Alternates strict and default replay, so that each cause and each variant has both without doubling the cases.</summary>
    private async Task<List<StoredWait>> SubmitVariantsAsync(params string[] causes)
    {
        var submitted = new List<StoredWait>();
        foreach (var input in causes.SelectMany(cause => Variants.Select(variant => new WaitCase(cause, variant))))
            submitted.Add(await SubmitAsync(input, isStrict: input.Cause != "no-compatible-worker" && waits.Count % 2 == 1));
        return submitted;
    }

    private async Task<StoredWait> SubmitAsync(WaitCase input, DateTimeOffset? startAt = null, bool isStrict = false)
    {
        var run = await runs.SubmitAsync(PlanOf(input, isStrict), new SubmitOptions { Requester = "shop", StartAt = startAt });
        waits.Add(new StoredWait(input, run) { IsStrict = isStrict });
        return waits[^1];
    }

    private Task UntilAsync(StoredWait wait, params string[] reasons) =>
        Eventually.Until(
            async () =>
            {
                var reason = (await database.WaitReasonsAsync())[wait.RunId].SingleOrDefault();
                if (reason is null || !reasons.Contains(reason))
                    throw new InvalidOperationException($"Its reason is '{reason}': {await runs.GetAsync(wait.RunId)}");
                Replace(
                    wait with
                    {
                        Reason = reason,
                        QuestionId = (await runs.GetQuestionsAsync(wait.RunId)).SingleOrDefault()?.QuestionId,
                    }
                );
                return true;
            },
            MaxWait,
            $"{wait.Case} to be suspended"
        );

    private void Replace(StoredWait wait) => waits[waits.FindIndex(other => other.RunId == wait.RunId)] = wait;
}
