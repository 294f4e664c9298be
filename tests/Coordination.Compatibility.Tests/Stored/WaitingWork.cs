using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Supplies what the stored steps wait for: answers, messages and higher budgets.</summary>
internal sealed class WaitingWork(Continuation today, StoredWork work, CancellationToken ct)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>Returns the stored runs, and the one that an overdue schedule has started. The stored stop must still be in force.</summary>
    public async Task<IReadOnlyList<StoredWait>> ResumeAsync()
    {
        StoredWait[] waits = [.. work.Waits, await PauseSchedulesAsync()];
        foreach (var wait in work.Waits.Where(wait => wait.Reason is "human-input" or "message" or "paused" or "budget" or "lock"))
        {
            CallLog
                .Of(wait.Case, today.Bank.Calls.Lines.Skip(work.Calls.Count))
                .ShouldAllBe(entry => entry.Call.StartsWith(CallLog.Seen, StringComparison.Ordinal), $"{wait.Case} must still wait");
        }
        var conflict = await Should.ThrowAsync<RecordConflictException>(() =>
            today.Get<RecordClient>().PutAsync(Interruption.Account, "overwritten", ifVersion: 2, cancellationToken: ct)
        );
        conflict.HeldBy.ShouldBe(RunOf(new("lock", "holder")));

        foreach (var wait in waits)
        {
            if (wait.QuestionId is { } question)
                await today.Runs.AnswerAsync(wait.RunId, "work", question, wait.Case.Cause == "approval" ? true : "Berlin", "ann", ct);
            if (wait.Reason == "budget")
                (await today.Budgets.RaiseAsync($"run:{wait.RunId}", "ann", usd: 2m, cancellationToken: ct)).LimitUsd.ShouldBe(3m);
            if (wait.Reason == "message")
            {
                var repeated = await today.Runs.SendAsync(wait.RunId, "chat", "hello", "first", ct);
                repeated.IsRepeat.ShouldBeTrue();
                repeated.ReadAt.ShouldNotBeNull();
                await today.Runs.SendAsync(wait.RunId, "chat", "goodbye", "second", ct);
            }
        }
        return waits;
    }

    /// <summary>Pauses the schedules once each has handled its overdue occurrence. Until then, their unfinished runs prevent further ones.</summary>
    private async Task<StoredWait> PauseSchedulesAsync()
    {
        var schedules = today.Get<ScheduleClient>();
        async Task<ScheduleInfo> GetAsync(string name) => (await schedules.GetAsync(name, cancellationToken: ct)).ShouldNotBeNull();
        await Eventually.Until(
            async () =>
                (await GetAsync("running")).Skipped > 0
                && (await GetAsync("overdue")).LastRun is { } run
                && await today.Runs.GetQuestionsAsync(run.RunId, ct) is [_],
            MaxWait,
            "one schedule to skip its occurrence, and the other to start a run",
            ct
        );
        await schedules.PauseAsync("running", cancellationToken: ct);
        await schedules.PauseAsync("overdue", cancellationToken: ct);

        (await GetAsync("running")).LastRun.ShouldNotBeNull().RunId.ShouldBe(RunOf(new("schedule", "running")));
        var paused = await GetAsync("paused");
        (paused.IsPaused, paused.LastRun).ShouldBe((true, null));
        (paused.Options.Cron, paused.Options.CatchUp, paused.Options.Priority, paused.Options.FairnessKey).ShouldBe(
            ("* * * * *", TimeSpan.FromHours(2), RunPriority.High, "acme")
        );
        return new StoredWait(new("schedule", "overdue"), (await GetAsync("overdue")).LastRun!.RunId) { QuestionId = "address" };
    }

    private Guid RunOf(WaitCase waitCase) => work.Waits.Single(wait => wait.Case == waitCase).RunId;
}
