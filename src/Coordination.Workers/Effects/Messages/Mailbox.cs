using System.Diagnostics.CodeAnalysis;
using System.Text;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>
/// An attempt's checks and waits for the messages of its run (decision 31):
/// 1. a message is marked as read in the commit that journals it, so a crash or a fenced worker takes none;
/// 2. a wait is journaled and then checks again. A sender wakes the steps that have such a record, so one of the two sees the other;
/// 3. the wait polls while the attempt keeps its slot, and suspends the attempt once that is idle.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never used.")]
internal sealed partial class Mailbox(SessionSettings settings, StepJournal journal, Suspension suspension, ReceiveCalls calls)
{
    /// <summary>Resuming a step can take this long, so a shorter wait keeps its slot.</summary>
    private static readonly TimeSpan InSlot = TimeSpan.FromSeconds(1);
    private static readonly (TimeSpan First, TimeSpan Longest) PollInterval = (
        TimeSpan.FromMilliseconds(20),
        TimeSpan.FromMilliseconds(500)
    );

    /// <summary>A sender may add members, and must not get past the validation of nested objects.</summary>
    private static readonly ReadRules Rules = ReadRules.Tolerant with { ValidatesGraph = true };

    /// <summary>Parallel calls take turns, so that they are journaled in the order of their numbers and never compete for a message.</summary>
    private readonly SemaphoreSlim turn = new(1);
    private volatile bool isClosed;
    private volatile bool hasProgressed;

    public ReceiveCalls Calls => calls;

    /// <summary>A step whose messages come faster than it handles them never waits. Resuming it starts its timeout again.</summary>
    private bool IsDueToRestart => hasProgressed && EffectScope.Current is null && journal.Now > settings.HalfOfTimeout;

    /// <summary>Lets the check in flight end, and starts no other: a wait that the agent has abandoned must not take a message.</summary>
    public async Task CloseAsync()
    {
        isClosed = true;
        await turn.WaitAsync(CancellationToken.None);
        turn.Release();
    }

    /// <param name="matching">From <see cref="ReceiveCalls.NextAsync"/>.</param>
    /// <param name="timeout">Null for a check.</param>
    /// <param name="cancellationToken">The agent's token.</param>
    public async Task<RunMessage<T>?> ReceiveAsync<T>(Task<ReceiveCall> matching, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        var call = await matching;
        settings.Stop.ThrowIfCancellationRequested();
        ThrowIfSuspended(call, timeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(settings.Stop, cancellationToken);
        if (call.Outcome is null)
        {
            await ResolveAsync<T>(call, timeout, either.Token);
        }
        else if (call.Outcome == ReceiveCall.Cancelled)
        {
            // The call lost a race, whose winner is about to be replayed.
            await Task.Delay(InSlot, settings.Time, either.Token);
            throw new OperationCanceledException("An earlier attempt cancelled this wait for a message.", cancellationToken);
        }

        if (timeout is not null)
        {
            suspension.Activity.WaitEnded();
        }

        return MessageOf<T>(call);
    }

    private static RunMessage<T>? MessageOf<T>(ReceiveCall call)
    {
        if (call.Message is not var (id, sentAt, json))
        {
            return null;
        }

        return ProblemOf<T>(json, out var payload) is { } problem
            ? throw new PermanentFailure(
                $"The step received message '{id}' earlier, and it no longer fits {typeof(T).Name}: {problem}",
                ReasonCode.ContractInvalid
            )
            : new RunMessage<T>
            {
                Id = id,
                Name = call.Name,
                Payload = payload!,
                SentAt = sentAt,
            };
    }

    private void ThrowIfSuspended(ReceiveCall call, TimeSpan? timeout)
    {
        if (timeout is not null && suspension.BlocksCaller && suspension.Signal is SuspendSignal { Wait.IsAwaited: true })
        {
            // A parallel wait was a moment faster, so no sender knows of this one. The step resumes soon and starts it then.
            var soon = Backoff.After((int)Math.Min(settings.Epoch - 1, 30), InSlot, TimeSpan.FromMinutes(1));
            suspension.Raise(new SuspendSignal(new Message(call.Name) { EndsAt = journal.Now + soon }));
        }

        suspension.ThrowIfRaised();
    }

    private async Task ResolveAsync<T>(ReceiveCall call, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        settings.Offline?.Receiving(call);
        if (timeout is not null && IsDueToRestart)
        {
            throw suspension.Raise(new SuspendSignal(new Message(call.Name) { EndsAt = journal.Now }));
        }

        try
        {
            if (!await suspension.Activity.TrackAsync($"message {call.Number}", () => CheckAsync<T>(call, timeout, cancellationToken)))
            {
                await WaitAsync<T>(call, timeout, cancellationToken);
            }

            hasProgressed = true;
        }
        catch (OperationCanceledException)
            when (cancellationToken.IsCancellationRequested
                && !settings.Stop.IsCancellationRequested
                && !isClosed
                && !suspension.BlocksCaller
            )
        {
            // Otherwise a replay would take a message for a call whose result the agent ignores.
            var cancelled = call.Ended(journal, ReceiveCall.Cancelled);
            journal.AddLater(cancelled);
            call.Apply(cancelled);
            throw;
        }
    }

    private async Task WaitAsync<T>(ReceiveCall call, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        var until = call.Until!.Value;
        if (settings.SkipWaitAsync is { } skip)
        {
            do
            {
                await skip(call.Name, until, cancellationToken);
            } while (!await CheckAsync<T>(call, timeout, cancellationToken));
            return;
        }

        var wait = new Message(call.Name) { EndsAt = until };
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var idle = suspension.IdleAsync(wait, until - journal.Now <= InSlot ? InSlot * 2 : settings.WaitInPlace(), decided.Token);
        try
        {
            var polls = 0;
            do
            {
                if (await Task.WhenAny(idle, Task.Delay(PauseBefore(polls++, until), settings.Time, decided.Token)) == idle)
                {
                    await idle;
                    throw suspension.Raise(new SuspendSignal(wait));
                }
            } while (!await CheckAsync<T>(call, timeout, cancellationToken));
        }
        finally
        {
            await decided.CancelAsync();
        }
    }

    private TimeSpan PauseBefore(int poll, DateTimeOffset until) =>
        TimeSpan.FromTicks(
            Math.Clamp((until - journal.Now).Ticks, 0, Backoff.After(Math.Min(poll, 30), PollInterval.First, PollInterval.Longest).Ticks)
        );

    /// <summary>Journals the call's result if it has one now, or else that it waits. Returns whether it has a result.</summary>
    private async Task<bool> CheckAsync<T>(ReceiveCall call, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        await turn.WaitAsync(cancellationToken);
        try
        {
            while (call.Outcome is null)
            {
                var now = journal.Now;
                var next = isClosed ? null : await journal.NextMessageAsync(call.Name);
                cancellationToken.ThrowIfCancellationRequested();
                suspension.ThrowIfRaised();
                if (isClosed)
                {
                    throw new OperationCanceledException("The agent has returned without waiting for the message.");
                }

                // A step may resume late. A message that came after its timeout is left for the next call.
                if (next is not null && !(next.SentAt > call.Until))
                {
                    await TakeAsync<T>(call, next);
                }
                else if (call.Until is null && timeout > TimeSpan.Zero)
                {
                    await AppendAsync(call, call.Waiting(journal, now + timeout.Value));
                }
                else if (timeout is null || next is not null || !(now < call.Until))
                {
                    await AppendAsync(call, call.Ended(journal, timeout is null ? ReceiveCall.None : ReceiveCall.TimedOut));
                }
                else
                {
                    return false;
                }
            }

            return true;
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task TakeAsync<T>(ReceiveCall call, StoredRunMessage message)
    {
        var json = Encoding.UTF8.GetBytes(message.Payload);
        if (ProblemOf<T>(json, out _) is not { } problem)
        {
            await AppendAsync(call, call.Received(journal, message, json));
        }
        else if (await journal.AppendAsync(call.Skipped(journal, message, problem)) == AppendResult.Stored)
        {
            settings.Logger.MessageSkipped(message.Id, call.Name, settings.Command.StepId, settings.Command.RunId, typeof(T).Name);
        }
    }

    private async Task AppendAsync(ReceiveCall call, JournalRecord record)
    {
        if (await journal.AppendAsync(record) == AppendResult.Stored)
        {
            call.Apply(record);
        }
    }

    /// <summary>Returns why the payload does not fit the type, or null if it does.</summary>
    private static string? ProblemOf<T>(byte[] json, out T? payload)
    {
        payload = default;
        try
        {
            return UntrustedJson.Parse(json) is not { } value ? "payload: it is not JSON."
                : MessageRules.ProblemOf(value) is { } unstorable ? unstorable
                : AgentValue.TryRead(value, "payload", Rules, out payload, out var problem) ? null
                : Text.Bounded(problem!.Message, 500);
        }
        catch (Exception refusal) when (refusal is not NotSupportedException)
        {
            // The type's own code has refused a value. A type that no JSON fits is the agent's bug, and must not use up messages.
            return $"payload: reading it as {typeof(T).Name} threw {refusal.GetType().Name}.";
        }
    }

    private sealed record Message(string Name) : Wait(WaitReason.Message, $"a message '{Name}'")
    {
        public override bool IsAwaited => true;
    }
}
