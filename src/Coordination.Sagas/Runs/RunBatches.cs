using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using MassTransit;
using MassTransit.Context;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Takes the place of the saga repository for a batch of submissions and results: it loads their runs together, raises each message on the
/// <see cref="RunStateMachine"/>, and writes the rows. A second message for one run goes to the pipeline, and waits there for the batch's commit.
/// </summary>
internal sealed class RunBatches(RunStateMachine machine, SagaModel<RunSaga> model, RecentRuns recent, DatabaseClock clock) : IBatchHandler
{
    private readonly ContractDeserializer deserializer = new();

    public Type Consumer => typeof(RunSaga);

    public bool Takes(string contract) =>
        contract is "run.submit.v1" or "step.completed.v1" or "step.completed.v2" or "step.compensated.v1";

    public async Task LoadAsync(PostgresBatch work, IReadOnlyList<BatchMessage> messages)
    {
        // Otherwise the first decision after the clock's reading has expired would need a transaction.
        await clock.NowAsync();
        var (table, unread) = (model.Map.Row, new Dictionary<Guid, BatchMessage>());
        foreach (var message in messages)
        {
            if (message.Body is not IRunMessage { RunId: var runId } body || ReadsOtherRows(body) || !work.TryHold(table, runId))
                continue;
            if (body is IStepMessage result && recent.Take(result) is { } known)
                message.State = known.CopyWith(table.Copy!);
            else
                unread.Add(runId, message);
        }
        if (unread.Count == 0)
            return;
        var rows = await work.ReadAsync(table, [.. unread.Keys]);
        foreach (var (runId, message) in unread)
            message.State = rows.GetValueOrDefault(runId) ?? (message.Body is SubmitRun ? new RunSaga { CorrelationId = runId } : null);
    }

    public async ValueTask<bool> TryHandleAsync(PostgresBatch work, BatchMessage message)
    {
        if (message.State is not RunSaga { Locks: null } saga || ReferenceEquals(saga, model.Map.Tombstone) || IsTurn(saga))
            return false;
        var isNew = saga.Version == 0;
        message.Context.AddOrUpdatePayload<IUnitOfWork>(() => work, _ => work);
        Failpoint.Hit(Failpoints.SagaLocked);
        await (
            message.Body switch
            {
                SubmitRun submission => RaiseAsync(machine.Submitted, submission, saga, message.Context),
                StepCompleted result => RaiseAsync(machine.StepDone, result, saga, message.Context),
                var other => RaiseAsync(machine.StepUndone, (StepCompensated)other, saga, message.Context),
            }
        );
        if (!saga.IsNothing)
            work.Execute(isNew ? model.Map.Insert(saga) : model.Map.Update(saga));
        Failpoint.Hit(Failpoints.SagaMoved);
        return true;
    }

    /// <summary>Another host may have changed a cached run.</summary>
    public void Failed() => recent.Suspend();

    /// <summary>Recognizes the submissions that are known to need a transaction, which spares them a decision that would be discarded.</summary>
    private static bool ReadsOtherRows(IRunMessage message) =>
        message is SubmitRun submission
        && (submission is not { Parent: null, Origin: null, BusinessScope: null } || TurnContract.IsIn(submission.Plan));

    private static bool IsTurn(RunSaga saga) => saga.Plan.Contains(TurnContract.Prefix, StringComparison.Ordinal);

    private Task RaiseAsync<T>(Event<T> received, T message, RunSaga saga, ReceiveContext receiving)
        where T : class
    {
        var context = new DefaultSagaConsumeContext<RunSaga, T>(
            new MessageConsumeContext<T>(deserializer.Deserialize(receiving), message),
            saga
        );
        return ((StateMachine<RunSaga>)machine).RaiseEvent(
            new RunStateMachine.BehaviorContextProxy<T>(machine, context, context, received)
        );
    }
}
