using System.ComponentModel;
using System.Linq.Expressions;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using MassTransit;

namespace Coordination.Sagas.Runs;

/// <summary>
/// The MassTransit state machine of a run. It only correlates messages with rows. <see cref="RunRules"/> handles them in every state, so the machine has no transitions
/// of its own and no message is ever unexpected.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunStateMachine : MassTransitStateMachine<RunSaga>
{
    public RunStateMachine(RunDriver driver)
    {
        InstanceState(run => run.Status);
        SetCompleted(context => Task.FromResult(context.Saga.IsNothing));

        Event(() => Submitted, e => e.CorrelateById(context => context.Message.RunId));
        Event(() => RerunSubmitted, e => e.CorrelateById(context => context.Message.RunId));
        OfKnownRun(driver, () => CancelRequested);
        Event(
            () => MessageSent,
            e =>
            {
                e.CorrelateById(context => context.Message.RunId);
                e.OnMissingInstance(missing => missing.ExecuteAsync(driver.StoreMessageAsync));
            }
        );
        OfKnownRun(driver, () => UndoRequested);
        OfKnownRun(driver, () => StepDone);
        OfKnownRun(driver, () => StepFailed);
        OfKnownRun(driver, () => StepProgressed);
        OfKnownRun(driver, () => InputRequired);
        OfKnownRun(driver, () => InputAnswered);
        OfKnownRun(driver, () => StepUndone);
        OfKnownRun(driver, () => BallotDecided);
        OfKnownRun(driver, () => TimerDue);

        Initially(When(Submitted).ThenAsync(driver.StartAsync), When(RerunSubmitted).ThenAsync(driver.StartAgainAsync));
        DuringAny(
            When(Submitted).ThenAsync(driver.HandleAsync),
            Ignore(RerunSubmitted),
            When(CancelRequested).ThenAsync(driver.HandleAsync),
            When(MessageSent).ThenAsync(driver.StoreMessageAsync),
            When(UndoRequested).ThenAsync(driver.HandleAsync),
            When(StepDone).ThenAsync(driver.HandleAsync),
            When(StepFailed).ThenAsync(driver.HandleAsync),
            When(StepProgressed).ThenAsync(driver.HandleAsync),
            When(InputRequired).ThenAsync(driver.HandleAsync),
            When(InputAnswered).ThenAsync(driver.HandleAsync),
            When(StepUndone).ThenAsync(driver.HandleAsync),
            When(BallotDecided).ThenAsync(driver.HandleAsync),
            When(TimerDue).ThenAsync(driver.HandleAsync)
        );
    }

    // One state for each RunStatus, with the same name. Terminal statuses are states too, because the row is kept for queries.
    public State Running { get; private set; } = null!;
    public State Cancelling { get; private set; } = null!;
    public State Compensating { get; private set; } = null!;
    public State Completed { get; private set; } = null!;
    public State Partial { get; private set; } = null!;
    public State Failed { get; private set; } = null!;
    public State Cancelled { get; private set; } = null!;
    public State Expired { get; private set; } = null!;

    public Event<SubmitRun> Submitted { get; private set; } = null!;
    public Event<SubmitRerun> RerunSubmitted { get; private set; } = null!;
    public Event<CancelRun> CancelRequested { get; private set; } = null!;
    public Event<SendRunMessage> MessageSent { get; private set; } = null!;
    public Event<UndoRun> UndoRequested { get; private set; } = null!;
    public Event<StepCompleted> StepDone { get; private set; } = null!;
    public Event<StepFailed> StepFailed { get; private set; } = null!;
    public Event<StepProgress> StepProgressed { get; private set; } = null!;
    public Event<InputRequired> InputRequired { get; private set; } = null!;
    public Event<InputAnswered> InputAnswered { get; private set; } = null!;
    public Event<StepCompensated> StepUndone { get; private set; } = null!;
    public Event<RunBallotDecided> BallotDecided { get; private set; } = null!;
    public Event<RunTimerDue> TimerDue { get; private set; } = null!;

    private void OfKnownRun<T>(RunDriver driver, Expression<Func<Event<T>>> name)
        where T : class, IRunMessage =>
        Event(
            name,
            e =>
            {
                e.CorrelateById(context => context.Message.RunId);
                e.OnMissingInstance(missing =>
                    missing.ExecuteAsync(context => driver.HandleMissingAsync(context.Message, RunDelivery.Of(context)))
                );
            }
        );
}
