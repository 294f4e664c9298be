namespace Coordination.Workers;

/// <summary>Races the agent's work against a durable sleep. The order of the history decides the race, so it needs no record of its own.</summary>
internal static class TimeoutRace
{
    public static async Task<T> RunAsync<T>(
        StepScheduler scheduler,
        string name,
        TimeSpan limit,
        Func<CancellationToken, Task> startSleep,
        Func<CancellationToken, Task<T>> wait,
        CancellationToken cancellationToken
    )
    {
        var expiry = CancellationTokenSource.CreateLinkedTokenSource(scheduler.Current.TimeLimit);
        var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var (token, winner) = (race.Token, new TaskCompletionSource<T>());
        var (scope, overdue) = (scheduler.Current.Scope, new List<string>());
        RaceLosers.Link(CompeteAsync(ExpireAsync(startSleep(token)), cancels: expiry), winner.Task);
        Flow.Current = scheduler.Current with { TimeLimit = expiry.Token };
        RaceLosers.Link(CompeteAsync(WorkAsync(), cancels: null), winner.Task);
        return await winner.Task;

        async Task<T> WorkAsync() => await wait(token);

        async Task<T> ExpireAsync(Task sleep)
        {
            await sleep;
            throw TimeLimits.Passed(name, limit, overdue);
        }

        // The limit cancels the work itself, because AskPerson blocks the thread that started the work.
        async Task CompeteAsync(Task<T> arm, CancellationTokenSource? cancels)
        {
            await ((Task)arm).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Interlocked.Exchange(ref race, null) is not { } decided)
            {
                return;
            }

            using (decided)
            {
                // After a suspension the work goes on, so that its next call can resume the step.
                if (!scheduler.Settings.Suspension.BlocksCaller)
                {
                    var waiting = cancels is null ? [] : AwaitedChildren(scope);
                    cancels?.Cancel();
                    overdue.AddRange(waiting.Except(cancels is null ? [] : AwaitedChildren(scope), StringComparer.Ordinal));
                    decided.Cancel();
                }
            }

            winner.SetFromTask(arm);
        }
    }

    private static List<string> AwaitedChildren(ScopeScheduler scope)
    {
        lock (scope.Step.Gate)
        {
            return
            [
                .. scope
                    .Open.Where(call => call is { Request.Kind: RequestKind.ChildRun, CallerToken.IsCancellationRequested: false })
                    .OrderBy(call => call.Request.Number)
                    .Select(call => call.Request.Name),
            ];
        }
    }
}
