using System.Globalization;
using System.Text.Json;

namespace Coordination.Workers;

// Strict replay: every call passes through the step's history.
internal sealed partial class EffectSession : IStepCommands
{
    private Dictionary<int, ReceiveCall> receives = [];

    /// <summary>Null if the step was begun without strict replay.</summary>
    public StepScheduler? Scheduler => journal.Scheduler;

    /// <summary>Lets the next attempt make the calls again that caused this one to fail.</summary>
    public void RetryAfter(Exception? error)
    {
        if (Scheduler is { } scheduler)
        {
            lock (scheduler.Gate)
            {
                scheduler.Root.RetryAfter(error);
            }
        }
        else if (error is not null)
        {
            Fallbacks.Revoke(error);
        }
    }

    /// <summary>
    /// Makes an awaited request. An <c>async</c> method between the agent and this one hides the request from the agent's flow, whose later nameless requests
    /// are then told apart by their order alone.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="allocate">Adds the key or the value to a new request, under the scheduler's lock.</param>
    /// <param name="run">Makes the call, or loads its recorded result.</param>
    /// <param name="cancellationToken">The agent's token.</param>
    public Task<T> ScheduleAsync<T>(
        Request request,
        Func<Request, Request>? allocate,
        Func<PendingCall, Task<T>> run,
        CancellationToken cancellationToken
    )
    {
        var flow = Scheduler!.Current;
        if (flow.TimeLimit.CanBeCanceled)
        {
            // The link needs no disposal, because the limit's token does not outlive the execution.
            cancellationToken = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, flow.TimeLimit).Token;
        }

        var delivered = flow.Scope.RequestAsync(flow, request, allocate, call => RunAsync(call, run), cancellationToken);
        return SuspendableAsync(() => delivered);
    }

    /// <summary>Makes a request whose result the history keeps. The call gets an id that is the same in every execution.</summary>
    public Task<T> OnceAsync<T>(Request request, Func<Guid, Task<T>> run, CancellationToken cancellationToken) =>
        ScheduleAsync(
            request,
            added => added with { Key = $"{Guid.CreateVersion7()}" },
            async call =>
            {
                if (call.Recorded?.Value is { } recorded)
                {
                    return JsonSerializer.Deserialize<T>(recorded, JsonSerializerOptions.Web)!;
                }

                if (!call.IsKnown)
                {
                    call.Token.ThrowIfCancellationRequested();
                }

                journal.ThrowIfLost();
                var result = await run(Guid.Parse(call.Request.Key!));
                call.Value = JsonSerializer.Serialize(result, JsonSerializerOptions.Web);
                return result;
            },
            cancellationToken
        );

    Guid IStepCommands.NewId() => Values.NewId();

    Task<T> IStepCommands.OnceAsync<T>(string name, object arguments, Func<Guid, Task<T>> send, CancellationToken cancellationToken) =>
        OnceAsync(new Request(RequestKind.Command, name, ArgumentHash.Of(arguments)), send, cancellationToken);

    public Task SleepAsync(TimeSpan duration, bool isTimeLimit, CancellationToken cancellationToken) =>
        ScheduleAsync(
            new Request(RequestKind.Sleep, isTimeLimit ? "limit" : "sleep"),
            added => added with { Value = $"{journal.Now + duration:O}" },
            async call =>
            {
                var end = DateTimeOffset.Parse(call.Request.Value!, CultureInfo.InvariantCulture);
                call.IsTimeLimit = isTimeLimit;
                if (!call.IsKnown)
                {
                    // The monitor reads this record.
                    journal.AddLater(journal.Decision(TakenValues.SleepEnd, call.Request.Value!));
                }

                if (call.Recorded is null)
                {
                    call.Token.ThrowIfCancellationRequested();
                    await SleepUntilAsync(end, call.Token);
                }

                return call.At = end;
            },
            cancellationToken
        );

    /// <summary>Returns the intent with the key that the history has allocated, and with the recorded arguments if they differ only in optional members.</summary>
    public EffectIntent AsRequested(EffectIntent intent, Request request) =>
        (request.Key, request.Value) == (intent.Key, intent.ArgsHash)
            ? intent
            : intent with
            {
                Key = request.Key!,
                ArgsHash = Find(request.Key!)?.ArgsHash == request.Value ? request.Value! : intent.ArgsHash,
                Forms = [],
            };

    private async Task<T> RunAsync<T>(PendingCall call, Func<PendingCall, Task<T>> run)
    {
        if (call.Request.Key is { } key && Find(key) is { } known)
        {
            replay.Requested(key);
            if (known.Status is EffectStatus.Succeeded or EffectStatus.Failed)
            {
                Scheduler!.Republish(key);
            }
        }

        if (
            call is { IsKnown: true, Token.CanBeCanceled: true, Request: { Kind: RequestKind.Effect, Key: { } effect } }
            && Find(effect)?.Status != EffectStatus.Succeeded
        )
        {
            // A limit that passed during the suspension withdraws the effect before it starts.
            var scope = Scheduler!.Current.Scope;
            await scope.TurnAsync(call, journal.Now);
            scope.YieldTurn(call);
        }

        if (call.Recorded is not ({ Failure: not null } or { CancelledAfterMs: not null }))
        {
            return await run(call);
        }

        settings.Offline?.Replayed(call.Request);
        if (call.Recorded.Failure?.ToException() is not { } failure)
        {
            throw new OperationCanceledException(call.CallerToken);
        }

        Swallowed.Note(Failures.Replayed(failure));
        throw failure;
    }

    /// <summary>A step keeps the kind of replay with which it was begun.</summary>
    private void StartHistory()
    {
        if (Scheduler is not null || !(Resumed.Count == 0 ? settings.StrictReplay : Resumed.Any(HistoryWriter.HasHistory)))
        {
            return;
        }

        receives = ReceiveCall.AllOf(Resumed).ToDictionary(call => call.Number);
        var scheduler = new StepScheduler(
            new SchedulerSettings
            {
                Replay = settings.Replay(),
                Suspension = Suspension,
                Command = settings.Command,
                Answers = settings.Answers,
                Time = settings.Time,
                Now = () => journal.Now,
                PatienceEndsAt = settings.HalfOfTimeout,
                Stop = settings.Stop,
                IsOffline = settings.Offline is not null,
                ArgumentsOf = request => request.Kind == RequestKind.Effect ? Find(request.Key!)?.Args : null,
                IsUndeclared = Failures.IsOpen,
                HasMessage = request => receives.GetValueOrDefault(request.Number)?.Message is not null,
            },
            HistoryWriter.Read(Resumed)
        );
        journal.Use(scheduler);
        Kept.History = new CheckpointHistory(this, scheduler, journal, settings.Logger);
        foreach (var model in scheduler.History.Named(RequestKind.Model, StopScopes.Models))
        {
            ModelKeys.Take(model.Request.Key!);
        }
    }

    private Task<RunMessage<T>?> ScheduleReceiveAsync<T>(
        string name,
        string? key,
        TimeSpan? timeout,
        CancellationToken cancellationToken
    ) =>
        ScheduleAsync(
            new Request(RequestKind.Message, name, key is null ? null : Digest.Of(key)),
            allocate: null,
            call =>
            {
                ReceiveCall? receive;
                lock (Scheduler!.Gate)
                {
                    if (!receives.TryGetValue(call.Request.Number, out receive))
                    {
                        ReceiveCalls.ThrowIfTooMany(receives.Count);
                        receives[call.Request.Number] = receive = new ReceiveCall
                        {
                            Number = call.Request.Number,
                            Position = new(name, Scope: null, After: 0),
                            Branch = "",
                        };
                    }
                }

                return Mailbox.ReceiveInTurnAsync<T>(call, receive, timeout);
            },
            cancellationToken
        );
}
