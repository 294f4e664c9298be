using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;
using Coordination.Sagas.Transitions;
using Microsoft.Extensions.Logging;

namespace Coordination.Simulation;

/// <summary>Reports decisions that a declared life cycle does not allow. It checks those about runs itself, and reads those about steps from the driver's log.</summary>
internal sealed class LifeCycleCheck(Checks checks) : ILogger<RunDriver>
{
    /// <summary>Makes the decided transition in place of the state machine, which needs a bus.</summary>
    public void Transition(RunSaga saga, object message)
    {
        var decision = ((IDecidingSaga)saga).Decision!;
        var taken = new Transition(saga.Status, message.GetType().Name, decision.Status);
        if (Declaration.OfRuns.Violation(taken, decision.IsRefusal) is { } violation)
            checks.Violated("life cycle", violation);
        saga.Status = decision.Status;
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (eventId.Name == nameof(DeclaredTransitions.UndeclaredTransition))
            checks.Violated("life cycle", formatter(state, exception));
    }
}
