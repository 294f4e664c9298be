using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>
/// An attempt's checks and waits for the messages of its run (decision 31):
/// 1. a message is marked as read in the commit that journals it, so a crash or a fenced worker takes none;
/// 2. a wait is journaled and then checks again. A sender wakes the steps that have such a record, so one of the two sees the other;
/// 3. the wait polls while the attempt keeps its slot, and suspends the attempt once that is idle.
/// </summary>
internal sealed class Mailbox(SessionSettings settings, StepJournal journal, Suspension suspension)
{
    private const int MaxCalls = 100_000;

    /// <summary>Resuming a step can take this long, so a shorter wait keeps its slot.</summary>
    public static readonly TimeSpan InSlot = TimeSpan.FromSeconds(1);
    private static readonly (TimeSpan First, TimeSpan Longest) PollInterval = (
        TimeSpan.FromMilliseconds(20),
        TimeSpan.FromMilliseconds(500)
    );

    /// <summary>A sender may add members, and must not get past the validation of nested objects.</summary>
    private static readonly ReadRules Rules = ReadRules.Tolerant with { ValidatesGraph = true };

    private volatile bool hasProgressed;

    /// <summary>Applies the rules that only a program in another language knows to the payloads for the current request. Returns the fault, or null.</summary>
    public static AsyncLocal<Func<JsonElement, Task<string?>>?> ForeignCheck { get; } = new();

    /// <summary>A step whose messages come faster than it handles them never waits. Resuming it starts its timeout again.</summary>
    private bool IsDueToRestart => hasProgressed && EffectScope.Current is null && journal.Now > settings.HalfOfTimeout;

    public static void ThrowIfTooMany(int calls)
    {
        if (calls >= MaxCalls)
        {
            throw new PermanentFailure(
                $"The step has checked for messages {MaxCalls:N0} times. Wait with ReceiveAsync instead of polling.",
                ReasonCode.LivelockStopped
            );
        }
    }

    /// <summary>Takes a message only when the agent is about to see it. A check has no timeout.</summary>
    public async Task<RunMessage<T>?> ReceiveAsync<T>(PendingCall pending, ReceiveCall call, TimeSpan? timeout)
    {
        var scope = journal.Scheduler.Current.Scope;
        if (call.Outcome is null && timeout is not null && IsDueToRestart)
        {
            var restart = new Message(call.Name) { EndsAt = journal.Now };
            await suspension.IdleAsync(restart, TimeSpan.Zero, pending.Token);
            throw suspension.Raise(new SuspendSignal(restart));
        }

        while (call.Outcome is null)
        {
            pending.Token.ThrowIfCancellationRequested();
            var (now, next) = (journal.Now, await journal.NextMessageAsync(call.Name));
            if (next is not null && !(next.SentAt > call.Until))
            {
                await scope.ReserveDeliveryAsync(pending, next.SentAt);
                pending.Token.ThrowIfCancellationRequested();
                await TakeAsync<T>(call, next);
                hasProgressed = true;
                if (call.Outcome is null)
                {
                    scope.CancelReservation(pending);
                }
            }
            else if (settings.Offline is { } offline)
            {
                // The agent may be about to abandon the wait, as the recorded step did.
                await suspension.IdleAsync(new Message(call.Name) { EndsAt = now }, TimeSpan.Zero, pending.Token);
                offline.Receiving(call);
            }
            else if (call.Until is null && timeout > TimeSpan.Zero)
            {
                await AppendAsync(call, call.Waiting(journal, now + timeout.Value));
            }
            else if (next is not null || !(now < call.Until))
            {
                await AppendAsync(call, call.Ended(journal, timeout is null ? JournalKind.NoMessage : JournalKind.WaitTimedOut));
                hasProgressed = true;
            }
            else
            {
                await ArrivalAsync(call.Name, call.Until!.Value, pending.Token);
            }
        }

        pending.At = call.Message?.SentAt ?? call.Until;
        return MessageOf<T>(call);
    }

    /// <summary>Polls until the run has a message of this name or the time is over, unless the step is suspended first.</summary>
    private async Task ArrivalAsync(string name, DateTimeOffset until, CancellationToken cancellationToken)
    {
        var wait = new Message(name)
        {
            EndsAt = journal.Scheduler.Settings.Replay.ArrivalOf?.Invoke(name, until) ?? until,
            IsWatched = true,
        };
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
                    if (suspension.IsRaised)
                    {
                        throw suspension.Raise(new SuspendSignal(wait));
                    }

                    return;
                }
            } while (journal.Now < until && await journal.NextMessageAsync(name) is null);
        }
        finally
        {
            await decided.CancelAsync();
        }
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

    private TimeSpan PauseBefore(int poll, DateTimeOffset until) =>
        TimeSpan.FromTicks(
            Math.Clamp((until - journal.Now).Ticks, 0, Backoff.After(Math.Min(poll, 30), PollInterval.First, PollInterval.Longest).Ticks)
        );

    private async Task TakeAsync<T>(ReceiveCall call, StoredRunMessage message)
    {
        var json = Encoding.UTF8.GetBytes(message.Payload);
        var problem = ProblemOf<T>(json, out _) ?? (ForeignCheck.Value is { } check ? await check(JsonElement.Parse(json)) : null);
        if (problem is null)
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

    internal sealed record Message(string Name) : Wait(WaitReason.Message, $"a message '{Name}'")
    {
        public override bool IsAwaited => true;
    }
}
