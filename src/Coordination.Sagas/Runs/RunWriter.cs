using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Transitions;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>Adds a decision to the unit of work: the run's row, its history and its messages. Nothing is sent or counted before the commit.</summary>
internal sealed class RunWriter(
    RunStore store,
    RunMail mail,
    RunQueues queues,
    RunAttempts attempts,
    Attempts claims,
    RunMetrics metrics,
    EndsHere ends,
    ILogger<RunDriver> logger
)
{
    /// <param name="decision">What the rules decided.</param>
    /// <param name="before">The run before the decision; null for a new run.</param>
    /// <param name="called">The run's child runs, if they were loaded for the decision.</param>
    /// <param name="saga">The run's row.</param>
    /// <param name="delivery">The message that caused the decision.</param>
    public async ValueTask WriteAsync(
        Decision decision,
        RunState? before,
        IReadOnlyList<ChildRun>? called,
        RunSaga saga,
        RunDelivery delivery
    )
    {
        var (work, cause, _, token) = delivery;
        var next = decision.Next;
        var external = await attempts.EndAsync(work, decision, before, saga.Tenant, token);
        foreach (var stop in decision.Actions.OfType<RunAction.StopChildren>())
        {
            var children =
                stop.Called && called is not null
                    ? [.. called.Where(one => one.EndedAt is null && (stop.StepId ?? one.StepId) == one.StepId).Select(one => one.RunId)]
                    : await store.ChildrenAsync(work, saga.CorrelationId, stop, token);
            foreach (var child in children)
                mail.StopChild(work, saga, cause, child, stop.Force);
        }
        saga.StoreWithoutSteps(next, isRefusal: decision.Refusal is not null);
        await store.Steps.StoreAsync(saga, before, next, delivery);
        foreach (var (stepId, from, to) in decision.StepTransitions.Where(transition => !transition.IsDeclared))
            logger.UndeclaredTransition($"Step {stepId} of run", next.RunId, $"{from}", $"{to}", $"message {cause.MessageId}");
        foreach (var open in decision.Actions.OfType<RunAction.OpenBallot>())
        {
            store.Chains.Opened(work, open.Ballot.BallotId, saga);
            work.Execute(LabelTable.Inherit(open.Ballot.BallotId, saga.CorrelationId, isBallot: true));
        }
        List<HistoryEntry> entries = [.. decision.Actions.OfType<RunAction.Record>().Select(r => r.Entry)];
        if (saga.ParentRunId is not null || (before is { IsTerminal: true } && TurnContract.IsIn(next.Plan)))
            await LateReversals.NoteAsync(saga.TreeRootId ?? next.RunId, next.RunId, entries, delivery);
        store.Append(work, saga.CorrelationId, cause, entries);
        long? fencingToken = null;
        if (next.Locks is not null)
        {
            foreach (var write in decision.Actions.OfType<RunAction.WriteRecord>())
                RecordTable.Write(work, saga.Tenant, write.Version);
            if (decision.Actions.Any(action => action is RunAction.Dispatch or RunAction.Compensate or RunAction.Leave))
                fencingToken = await store.Locks.NextAsync(work, token);
            work.OnCommitted(() => metrics.Locks(entries));
        }
        await mail.PostAsync(work, saga, next, decision.Actions, cause, external, fencingToken, token);
        work.OnCommitted(() => metrics.Moved(before, next));
        if (store.Recent is { } recent)
            work.OnCommitted(() => recent.Add(saga, next));
        if (next.IsTerminal && before is not { IsTerminal: true })
        {
            if (saga.BusinessScope is { } scope)
                store.ReleaseScope(work, saga.Tenant, saga.Requester, scope, saga.CorrelationId);
            saga.Outputs = decision.Outputs is { } outputs
                ? JsonSerializer.Serialize(outputs, RunJson.Default.IReadOnlyDictionaryStringJsonElement)
                : null;
            if (before is not null)
                LogEnd(next);
            if (TurnContract.IsIn(next.Plan))
                await ConversationTurns.RunEndedAsync(next, mail, delivery);
            if (next.HasJoinedQueue)
                await queues.LeaveAsync(saga, next.Plan, delivery);
            NotifyEnd(next.RunId, ParentOf(saga), delivery);
        }
        work.OnCommitted(() => Failpoint.Hit(Failpoints.SagaCommitted));
        if (decision.Actions.Any(action => action is RunAction.SetTimer { Timer.Kind: RunTimerKind.Retry }))
        {
            Failpoint.Hit(Failpoints.RetryScheduled);
            work.OnCommitted(() => Failpoint.Hit(Failpoints.RetryCommitted));
        }
    }

    /// <summary>Wakes the parent step that waits for the run, and the clients in this process that do.</summary>
    public void NotifyEnd(Guid runId, RunParent? parent, RunDelivery delivery)
    {
        if (parent is { Call: not null })
        {
            claims.Wake(delivery.Work, new WakeKey.Step(parent.RunId, parent.StepId));
            delivery.Work.OnCommitted(ends.Wake);
        }
        delivery.Work.OnCommitted(() => ends.Notify(runId));
    }

    public static RunParent? ParentOf(RunSaga saga) =>
        saga is { ParentRunId: { } run, ParentStepId: { } step }
            ? new RunParent
            {
                RunId = run,
                StepId = step,
                Call = saga.ParentCall,
            }
            : null;

    private void LogEnd(RunState run)
    {
        if (run.Reason is { } reason)
            logger.RunEnded(run.RunId, RunJson.NameOf(run.Status), reason, run.FailedStep ?? "");
        else
            logger.RunEnded(run.RunId, RunJson.NameOf(run.Status));
    }
}
