using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Transitions;

/// <summary>Declares what the rules may decide about an event, in a form that MassTransit's graph and observers understand.</summary>
internal static partial class DeclaredTransitions
{
    /// <summary>Has the rules decide about the event. The saga keeps its state unless <see cref="TransitionToOneOf"/> follows.</summary>
    public static EventActivityBinder<TSaga, T> Decide<TSaga, T>(
        this EventActivityBinder<TSaga, T> binder,
        Func<BehaviorContext<TSaga, T>, Task> decide,
        ILogger logger,
        bool mustRefuse = false
    )
        where TSaga : class, IDecidingSaga
        where T : class => binder.Add(new DecideActivity<TSaga, T>(decide, logger) { MustRefuse = mustRefuse });

    /// <summary>Makes the transition to whichever of these states the rules have decided on.</summary>
    public static EventActivityBinder<TSaga, T> TransitionToOneOf<TSaga, T>(
        this EventActivityBinder<TSaga, T> binder,
        params State[] states
    )
        where TSaga : class, IDecidingSaga
        where T : class =>
        states.Aggregate(
            binder,
            (declared, state) => declared.If(context => context.Saga.Decision?.Status == state.Name, then => then.TransitionTo(state))
        );

    [LoggerMessage(
        4190,
        LogLevel.Error,
        "{Subject} {Id} went from {From} to {To} on {Cause}, which its life cycle does not declare. The decision stands; please report this as a bug"
    )]
    public static partial void UndeclaredTransition(this ILogger logger, string subject, Guid id, string from, string to, string cause);
}
