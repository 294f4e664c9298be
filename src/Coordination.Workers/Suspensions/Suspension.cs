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
    private bool isRaised;

    /// <summary>Completes when the agent keeps running into the signal, as a loop that retries every exception does. Its worker then ends the attempt.</summary>
    public Task Ignored => ignored.Task;

    /// <summary>Implements <see cref="IdleAsync"/>. An inline agent has no scheduler, and cannot wait.</summary>
    public Func<Wait, TimeSpan, CancellationToken, Task>? Scheduler { get; set; }

    /// <summary>Is called when the first signal has been raised.</summary>
    public Action? Raised { get; set; }

    /// <summary>Returns whether the calling code gets a wait as a cancellation, instead of the signal itself.</summary>
    public Func<bool>? CancelsCode { get; set; }

    /// <inheritdoc cref="CancelsCode"/>
    public bool IsCancellation => CancelsCode?.Invoke() is true;

    /// <summary>Whether a signal has ever been raised.</summary>
    public bool IsRaised => Volatile.Read(ref isRaised);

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
                return SignalOf(signals);
            }
        }
    }

    /// <summary>Returns the <see cref="Signal"/> of an attempt that has raised these.</summary>
    public static Exception? SignalOf(IReadOnlyList<Exception> raised)
    {
        var first = raised.FirstOrDefault(IsDoubt) ?? (raised is [var earliest, ..] ? earliest : null);
        return first is SuspendSignal { Wait: var wait } ? new SuspendSignal(Earliest(wait, raised)) : first;
    }

    /// <summary>Parallel branches may wait for different things. The step resumes when the first of them can go on.</summary>
    private static Wait Earliest(Wait first, IEnumerable<Exception> raised)
    {
        var all = raised.OfType<SuspendSignal>().Select(signal => signal.Wait).ToList();
        if (first.IsAwaited && all.OfType<Wait.ChildRuns>().SelectMany(runs => runs.Names).ToList() is [_, ..] names)
        {
            first = new Wait.ChildRuns([.. names.Distinct().Order(StringComparer.Ordinal)]);
        }
        else if (first.IsAwaited)
        {
            first = all.Where(wait => wait.IsAwaited).MinBy(wait => wait.EndsAt)!;
        }

        return first with
        {
            EndsAt = all.Min(wait => wait.EndsAt),
            IsWatched = all.TrueForAll(wait => wait.IsWatched),
        };
    }

    /// <summary>Whether the calling code may no longer start anything.</summary>
    public bool BlocksCaller => EffectScope.Current is not { MustFinish: true } && Signal is not null;

    /// <summary>Records the signal and returns it for the caller to throw.</summary>
    public T Raise<T>(T signal)
        where T : Exception
    {
        lock (gate)
        {
            if (signals.Count < MaxSignals)
            {
                signals.Add(signal);
            }
        }

        Throwing(signal, EffectScope.Current);
        Announce();
        return signal;
    }

    /// <summary>Records the signals of all waits at once, so that no reader sees a part of them.</summary>
    public void RaiseAll(IEnumerable<Exception> all)
    {
        lock (gate)
        {
            signals.AddRange(all);
        }

        Announce();
    }

    private void Announce()
    {
        if (!Interlocked.Exchange(ref isRaised, true))
        {
            Raised?.Invoke();
        }
    }

    public void ThrowIfRaised()
    {
        if (BlocksCaller && Signal is { } signal)
        {
            Throwing(signal, EffectScope.Current);
            ThrowIfCancellation(signal);
            throw signal;
        }
    }

    /// <summary>Throws a wait at the agent's code as a cancellation, because circuit breakers and retry policies count any other exception as a failure.</summary>
    public void ThrowIfCancellation(Exception signal)
    {
        if (signal is SuspendSignal or InputRequiredException or EffectFailure { Retryable: true } && IsRaised && IsCancellation)
        {
            throw new OperationCanceledException($"{signal.Message} This is no failure: the step resumes later.", signal);
        }
    }

    /// <summary>Notes that the signal is about to be thrown inside a call, or at the agent's own code.</summary>
    public void Throwing(Exception signal, EffectScope? inside)
    {
        inside?.Suspend(signal);
        lock (gate)
        {
            if (time.GetElapsedTime(raisedAt ??= time.GetTimestamp()) >= Looping.After && ++lateThrows >= Looping.Throws)
            {
                ignored.TrySetResult();
            }
        }
    }

    /// <summary>Has the worker end the attempt without waiting for the agent.</summary>
    public void Abandon() => ignored.TrySetResult();

    /// <summary>Completes when a wait that the agent awaits should suspend it: the attempt is idle, suspended for another reason, or over.</summary>
    /// <param name="wait">What the agent awaits.</param>
    /// <param name="atLeast">How long it keeps its slot even if the attempt is idle.</param>
    /// <param name="cancellationToken">Fires when the wait has ended.</param>
    public Task IdleAsync(Wait wait, TimeSpan atLeast, CancellationToken cancellationToken) => Scheduler!(wait, atLeast, cancellationToken);

    public static bool IsDoubt(Exception signal) =>
        signal is InputRequiredException question && question.QuestionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal);
}
