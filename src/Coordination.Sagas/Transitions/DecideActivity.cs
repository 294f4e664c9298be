using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Transitions;

/// <summary>The part of <see cref="DecideActivity{TSaga, T}"/> that a visitor of the state machine can read.</summary>
internal abstract class DecideActivity
{
    /// <summary>Whether the event is late or unexpected in this state, so that the rules only record and refuse it.</summary>
    public bool MustRefuse { get; init; }
}

/// <summary>
/// Runs the driver, and then the declared transitions. If the declaration does not allow the decision, the activity logs an error and makes the transition
/// anyway, because a gap in the declaration must not stop a run.
/// </summary>
internal sealed class DecideActivity<TSaga, T>(Func<BehaviorContext<TSaga, T>, Task> decide, ILogger logger)
    : DecideActivity,
        IStateMachineActivity<TSaga, T>
    where TSaga : class, IDecidingSaga
    where T : class
{
    public async Task Execute(BehaviorContext<TSaga, T> context, IBehavior<TSaga, T> next)
    {
        var saga = context.Saga;
        saga.Decision = null;
        await decide(context);
        await next.Execute(context);
        if (saga.Decision is not { } decision || (saga.Status == decision.Status && (decision.IsRefusal || !MustRefuse)))
            return;
        logger.UndeclaredTransition(typeof(TSaga).Name, saga.CorrelationId, saga.Status, decision.Status, typeof(T).Name);
        await context.TransitionToState(context.StateMachine.GetState(decision.Status));
    }

    public Task Faulted<TException>(BehaviorExceptionContext<TSaga, T, TException> context, IBehavior<TSaga, T> next)
        where TException : Exception => next.Faulted(context);

    public void Accept(StateMachineVisitor visitor) => visitor.Visit(this);

    public void Probe(ProbeContext context) => context.CreateScope("decide");
}
