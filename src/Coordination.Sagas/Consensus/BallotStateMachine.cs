using System.ComponentModel;
using System.Linq.Expressions;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Transitions;
using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// Declares the life cycle of a ballot. <see cref="BallotRules"/> decides about each event, and the machine makes the transition. A message that arrives after
/// a phase's deadline ends the phase like its timer, so even a refused message can cause a transition.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BallotStateMachine : MassTransitStateMachine<BallotSaga>
{
    private readonly BallotDriver driver;
    private readonly ILogger logger;

    public BallotStateMachine(BallotDriver driver)
        : this(driver, driver.Logger) { }

    internal BallotStateMachine(BallotDriver driver, ILogger logger)
    {
        (this.driver, this.logger) = (driver, logger);
        InstanceState(ballot => ballot.Status);
        SetCompleted(context => Task.FromResult(context.Saga.IsNothing));
        CorrelateEvents();

        // A rejected request makes no transition, and no ballot is stored.
        Initially(When(Opened).Decide(context => driver.OpenAsync(context), logger).TransitionToOneOf(Voting));

        // Wider panels, debate rounds, the extension and the arbiter are phases of this state.
        During(
            Voting,
            Decide(VoteCast).TransitionToOneOf(People, Decided),
            Decide(TimerDue).TransitionToOneOf(People, Decided),
            Decide(CancelRequested).TransitionToOneOf(Decided),
            Decide(Answered).TransitionToOneOf(People, Decided),
            Decide(OutcomeReported).TransitionToOneOf(People, Decided)
        );

        During(
            People,
            Decide(Answered).TransitionToOneOf(Decided),
            Decide(TimerDue).TransitionToOneOf(Decided),
            Decide(CancelRequested).TransitionToOneOf(Decided),
            Decide(OutcomeReported).TransitionToOneOf(Decided),
            Refuse(VoteCast).TransitionToOneOf(Decided)
        );

        During(Decided, Decide(OutcomeReported), Decide(TimerDue), Refuse(VoteCast), Refuse(Answered), Refuse(CancelRequested));

        DuringAny(When(Opened).ThenAsync(context => driver.OpenAgainAsync(context)));
    }

    // One state for each BallotStatus, with the same name. Decided is a state too, because the row is kept for queries.
    public State Voting { get; private set; } = null!;
    public State People { get; private set; } = null!;
    public State Decided { get; private set; } = null!;

    public Event<OpenBallot> Opened { get; private set; } = null!;
    public Event<CastVote> VoteCast { get; private set; } = null!;
    public Event<AnswerBallot> Answered { get; private set; } = null!;
    public Event<CancelBallot> CancelRequested { get; private set; } = null!;
    public Event<ReportOutcome> OutcomeReported { get; private set; } = null!;
    public Event<BallotTimerDue> TimerDue { get; private set; } = null!;

    private EventActivityBinder<BallotSaga, T> Decide<T>(Event<T> received)
        where T : class, IBallotMessage => When(received).Decide(context => driver.HandleAsync(context), logger);

    /// <summary>Unlike <c>Ignore</c>, this still checks the sender, and lets the rules record the late or unexpected message.</summary>
    private EventActivityBinder<BallotSaga, T> Refuse<T>(Event<T> received)
        where T : class, IBallotMessage => When(received).Decide(context => driver.HandleAsync(context), logger, mustRefuse: true);

    private void CorrelateEvents()
    {
        Event(() => Opened, e => e.CorrelateById(context => context.Message.BallotId));
        OfKnownBallot(() => VoteCast);
        OfKnownBallot(() => Answered);
        OfKnownBallot(() => CancelRequested);
        OfKnownBallot(() => OutcomeReported);
        OfKnownBallot(() => TimerDue);
    }

    private void OfKnownBallot<T>(Expression<Func<Event<T>>> name)
        where T : class, IBallotMessage =>
        Event(
            name,
            e =>
            {
                e.CorrelateById(context => context.Message.BallotId);
                e.OnMissingInstance(missing => missing.ExecuteAsync(BallotDriver.HandleMissingAsync));
            }
        );
}
