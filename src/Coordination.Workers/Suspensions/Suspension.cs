using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>
/// Whether an attempt is suspended, and why. A suspension reaches the agent as an exception, which agent frameworks and user code catch, so it is
/// recorded here before it is thrown:
/// 1. whatever suspends the attempt (a question, a child run, a stop, a shutdown) passes its signal through <see cref="Raise"/>;
/// 2. every later effect, model call, child run and checkpoint throws the signal again (<see cref="ThrowIfRaised"/>);
/// 3. the executor ends the attempt with <see cref="Signal"/>, whatever the agent returned or threw.
/// </summary>
internal sealed class Suspension(TimeProvider time)
{
    private const int MaxSignals = 2_000;

    /// <summary>Parallel branches run into the signal soon after it was raised. So many throws after this time come from a loop.</summary>
    private static readonly (TimeSpan After, int Throws) Looping = (TimeSpan.FromSeconds(1), 3);

    private readonly Lock gate = new();
    private readonly List<Exception> signals = [];
    private readonly TaskCompletionSource ignored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long? raisedAt;
    private int lateThrows;
    private bool agentReturned;

    /// <summary>Completes when the agent keeps running into the signal, as a loop that retries every exception does. Its worker then ends the attempt.</summary>
    public Task Ignored => ignored.Task;

    /// <summary>What the attempt is doing, which decides when a wait for a child run suspends it.</summary>
    public AttemptActivity Activity { get; } = new(time);

    /// <summary>Whether the cause of a signal is gone. Only a test, which may use one context for several attempts, can remove a cause.</summary>
    public Predicate<Exception> HasLapsed { get; set; } = _ => false;

    /// <summary>
    /// The signal that ends the attempt; null while it is not suspended. The first one counts, because the agent may have reached a later one only by
    /// swallowing the first. An effect in doubt takes precedence, because the run decides by it what to compensate.
    /// </summary>
    public Exception? Signal
    {
        get
        {
            lock (gate)
            {
                signals.RemoveAll(HasLapsed);
                return (signals.Find(IsDoubt) ?? signals.FirstOrDefault()) switch
                {
                    SuspendSignal { Wait: Wait.ChildRuns } => new SuspendSignal(
                        new Wait.ChildRuns([.. AwaitedRuns.Distinct().Order(StringComparer.Ordinal)])
                    ),
                    var other => other,
                };
            }
        }
    }

    private IEnumerable<string> AwaitedRuns =>
        signals.OfType<SuspendSignal>().Select(signal => signal.Wait).OfType<Wait.ChildRuns>().SelectMany(runs => runs.Names);

    /// <summary>Whether the calling code may no longer start anything.</summary>
    public bool BlocksCaller => EffectScope.Current is not { MustFinish: true } && Signal is not null;

    /// <summary>Records the signal and returns it for the caller to throw.</summary>
    public T Raise<T>(T signal)
        where T : Exception
    {
        lock (gate)
        {
            // The agent has returned without this child run, for example the loser of Task.WhenAny.
            if (agentReturned && signal is SuspendSignal { Wait: Wait.ChildRuns } && EffectScope.Current is null)
            {
                return signal;
            }

            if (signals.Count < MaxSignals)
            {
                signals.Add(signal);
            }
        }

        Throwing(signal);
        return signal;
    }

    public void ThrowIfRaised()
    {
        if (BlocksCaller && Signal is { } signal)
        {
            Throwing(signal);
            throw signal;
        }
    }

    private void Throwing(Exception signal)
    {
        EffectScope.Current?.Suspend(signal);
        lock (gate)
        {
            if (time.GetElapsedTime(raisedAt ??= time.GetTimestamp()) >= Looping.After && ++lateThrows >= Looping.Throws)
            {
                ignored.TrySetResult();
            }
        }
    }

    public void AgentReturned()
    {
        lock (gate)
        {
            agentReturned = true;
        }
    }

    /// <summary>Completes when a wait for a child run should end: the attempt is idle, suspended for another reason, or over.</summary>
    /// <inheritdoc cref="AttemptActivity.IdleAsync" path="/param"/>
    public Task IdleAsync(TimeSpan atLeast, CancellationToken cancellationToken) =>
        Activity.IdleAsync(atLeast, () => Volatile.Read(ref agentReturned) || BlocksCaller, cancellationToken);

    public static bool IsDoubt(Exception signal) =>
        signal is InputRequiredException question && question.QuestionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal);
}
