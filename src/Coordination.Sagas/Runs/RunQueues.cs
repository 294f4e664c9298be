using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>A run's standing under the concurrency limits.</summary>
/// <param name="FullLimit">The limit in whose queue it waits; null if it has all its places.</param>
internal sealed record QueueVerdict(string? FullLimit);

/// <summary>
/// Gives root runs their places under the concurrency limits (decision 50). Joining and leaving a queue both lock it, so either the run that ends finds the
/// waiter and wakes it, or the new run finds the free place. A transaction locks its run, its conversation, its queues and its lock names, in that order.
/// </summary>
internal sealed class RunQueues(RunStore store, RunMail mail, KnownTeams teams)
{
    /// <summary>The kind of the timer message that makes a queued run look for a place. It carries no decision, so a repeated one does no harm.</summary>
    public const string WakeKind = "queue";

    /// <summary>Takes the run's places until a queue has none for it. Returns null, without a statement, if no limit covers the run.</summary>
    public async ValueTask<QueueVerdict?> EnterAsync(RunSaga saga, RunPlan plan, bool isQueued, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        var queues = await QueuesOfAsync(saga, plan, isQueued, token);
        if (queues.Count == 0)
            return null;
        await LockConversationAsync(saga, plan, delivery);
        var waiting = isQueued ? (await QueueStore.OfRunAsync(work, saga.CorrelationId, token)).Find(entry => !entry.HasPlace) : null;
        // A run never goes back to a limit that was set after it had passed that scope, because the holders there may be waiting for its places.
        foreach (var queue in queues.SkipWhile(queue => waiting is not null && queue.Name != waiting.Name))
        {
            var isWaiting = queue.Name == waiting?.Name;
            if (queue.Limit is null && !isWaiting)
                continue;
            if (!await TryTakeAsync(saga, isWaiting ? queue with { Bucket = waiting!.Bucket } : queue, isWaiting, delivery))
                return new QueueVerdict(queue.Limit?.Id ?? queue.Name);
        }
        return new QueueVerdict(FullLimit: null);
    }

    /// <summary>Returns the limit under which a new run like the given one would wait, or null. The answer holds until the commit.</summary>
    public async ValueTask<string?> FullLimitAsync(RunSaga like, RunPlan plan, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        foreach (var queue in (await QueuesOfAsync(like, plan, isQueued: false, token)).Where(queue => queue.Limit is not null))
        {
            await QueueStore.LockAsync(work, like.CorrelationId, queue.Bucket, token);
            var (taken, first) = await QueueStore.FrontAsync(work, queue.Bucket, token);
            if (taken >= queue.Places || first is not [])
                return queue.Limit!.Id;
        }
        return null;
    }

    /// <summary>Frees the places of a run that ends, and wakes the waiters that it has kept waiting.</summary>
    public async ValueTask LeaveAsync(RunSaga saga, RunPlan plan, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        var own = await LockAsync(saga, plan, delivery);
        await QueueStore.DeleteAsync(work, saga.CorrelationId, token);
        foreach (var entry in own)
        {
            // A first waiter that is cancelled may have been woken already.
            if (
                (await QueueStore.FrontAsync(work, entry.Bucket, token)).First is [var next, ..]
                && (entry.HasPlace || entry.Ticket < next.Ticket)
            )
                mail.WakeInQueue(work, next);
        }
    }

    /// <summary>Locks the queues in which the run has a row, and returns those rows.</summary>
    public static async ValueTask<List<QueueEntry>> LockAsync(RunSaga saga, RunPlan plan, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        await LockConversationAsync(saga, plan, delivery);
        var own = await QueueStore.OfRunAsync(work, saga.CorrelationId, token);
        foreach (var entry in own)
            await QueueStore.LockAsync(work, saga.CorrelationId, entry.Bucket, token);
        return own;
    }

    /// <summary>Returns the run's queue in each scope, or none if no limit covers it and it waits in none.</summary>
    private async ValueTask<IReadOnlyList<RunQueue>> QueuesOfAsync(RunSaga saga, RunPlan plan, bool isQueued, CancellationToken token)
    {
        if (saga.ParentRunId is not null || store.Admission is not { } gate)
            return [];
        var limits = await gate.LimitsAsync(within: null, token);
        if (!isQueued && (limits.All(limit => limit.AtOnce is null) || QueueNames.Scopes.All(scope => LimitOf(scope) is null)))
            return [];
        var login = saga.WatchedBy is null
            ? null
            : (await teams.GetAsync(token)).Values.FirstOrDefault(team => Watchers.Has(saga.WatchedBy, team))?.Login;
        return
        [
            .. QueueNames.Scopes.Select(scope => new RunQueue(
                IdOf(scope),
                AdmissionRules.BucketOf(scope, NameOf(scope), login),
                LimitOf(scope)
            )),
        ];

        string NameOf(AdmissionScope scope) => QueueNames.Of(scope, plan.Name, saga.Tenant, saga.FairnessKey);
        string IdOf(AdmissionScope scope) => AdmissionRules.IdOf(scope, NameOf(scope));
        AdmissionLimit? LimitOf(AdmissionScope scope) => AdmissionRules.ConcurrencyLimit(IdOf(scope), limits);
    }

    private async ValueTask<bool> TryTakeAsync(RunSaga saga, RunQueue queue, bool isWaiting, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        var (name, bucket, places) = (queue.Name, queue.Bucket, queue.Places);
        await QueueStore.LockAsync(work, saga.CorrelationId, bucket, token);
        var (taken, first) = await QueueStore.FrontAsync(work, bucket, token);
        var hasPlace = taken < places && (first is [] || first[0].RunId == saga.CorrelationId);
        if (hasPlace || !isWaiting)
            await QueueStore.PutAsync(work, saga, bucket, name, hasPlace, token);
        if (hasPlace && taken + 1 < places && first is [_, var next])
            mail.WakeInQueue(work, next);
        return hasPlace;
    }

    private static async ValueTask LockConversationAsync(RunSaga saga, RunPlan plan, RunDelivery delivery)
    {
        if (TurnContract.IsIn(plan))
            await ConversationTurns.LockConversationAsync(delivery.Work, saga.CorrelationId, delivery.Token);
    }

    /// <summary>The limit is null if there is none, or if it was removed while the run waited.</summary>
    private sealed record RunQueue(string Name, string Bucket, AdmissionLimit? Limit)
    {
        public int Places => Limit?.AtOnce ?? int.MaxValue;
    }
}
