using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Transitions;
using MassTransit;
using MassTransit.SagaStateMachine;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Sagas.Tests.LifeCycles;

internal sealed record Transition(string From, string Message, string To)
{
    public override string ToString() => $"{From} --{Message}--> {To}";
}

/// <summary>What a state machine declares, as MassTransit reports it to a visitor. The simulation compiles this file too.</summary>
internal sealed class Declaration : StateMachineVisitor
{
    public const string Initial = "Initial";

    private (string State, string Message) current;

    private Declaration(StateMachine machine) => machine.Accept(this);

    public static RunStateMachine RunMachine { get; } = new(null!, NullLogger.Instance);
    public static BallotStateMachine BallotMachine { get; } = new(null!, NullLogger.Instance);
    public static Declaration OfRuns { get; } = new(RunMachine);
    public static Declaration OfBallots { get; } = new(BallotMachine);

    public HashSet<Transition> Transitions { get; } = [];

    /// <summary>The messages that reach the rules in each state, and whether the rules must refuse them.</summary>
    private Dictionary<(string State, string Message), bool> Decided { get; } = [];

    /// <summary>Returns why the declaration does not allow a decision, or null if it does.</summary>
    public string? Violation(Transition taken, bool isRefusal) =>
        !Decided.TryGetValue((taken.From, taken.Message), out var mustRefuse) ? $"{taken.From} does not declare {taken.Message}"
        : mustRefuse && !isRefusal ? $"{taken.From} must refuse {taken.Message}"
        : taken.From != taken.To && !Transitions.Contains(taken) ? $"{taken} is not declared"
        : null;

    public void Visit(State state, Action<State> next)
    {
        current.State = state.Name;
        next(state);
    }

    public void Visit(Event @event, Action<Event> next) => next(@event);

    public void Visit<TMessage>(Event<TMessage> @event, Action<Event<TMessage>> next)
        where TMessage : class
    {
        current.Message = typeof(TMessage).Name;
        next(@event);
    }

    public void Visit(IStateMachineActivity activity)
    {
        // Add throws if a message would reach the rules twice.
        if (activity is DecideActivity decide)
            Decided.Add(current, decide.MustRefuse);
        if (((activity as TransitionActivity<RunSaga>)?.ToState ?? (activity as TransitionActivity<BallotSaga>)?.ToState) is { } to)
            Transitions.Add(new Transition(current.State, current.Message, to.Name));
    }

    public void Visit(IStateMachineActivity activity, Action<IStateMachineActivity> next)
    {
        Visit(activity);
        next(activity);
    }

    public void Visit<T>(IBehavior<T> behavior)
        where T : class, SagaStateMachineInstance { }

    public void Visit<T>(IBehavior<T> behavior, Action<IBehavior<T>> next)
        where T : class, SagaStateMachineInstance => next(behavior);

    public void Visit<T, TMessage>(IBehavior<T, TMessage> behavior)
        where T : class, SagaStateMachineInstance
        where TMessage : class { }

    public void Visit<T, TMessage>(IBehavior<T, TMessage> behavior, Action<IBehavior<T, TMessage>> next)
        where T : class, SagaStateMachineInstance
        where TMessage : class => next(behavior);
}
