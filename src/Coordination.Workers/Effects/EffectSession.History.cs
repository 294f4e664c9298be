using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Coordination.Workers;

// Every call passes through the step's history.
internal sealed partial class EffectSession : IStepCommands
{
    private readonly HashSet<string> divergences = new(StringComparer.Ordinal);

    /// <summary>How many equal requests the step has made, as far as <see cref="CommandIdOf"/> needs them. The scheduler's lock guards it.</summary>
    private Dictionary<(string Name, string? Hash), int>? commandCounts;

    /// <inheritdoc cref="StepJournal.Scheduler"/>
    public StepScheduler Scheduler => journal.Scheduler;

    /// <inheritdoc cref="StepJournal.Policy"/>
    public ReplayPolicy Policy => journal.Policy;

    /// <inheritdoc cref="StepScheduler.ChangedPrompts"/>
    public ChangedPrompts? ChangedPrompts => Scheduler.ChangedPrompts;

    /// <summary>Lets the next attempt make the calls again that caused this one to fail.</summary>
    public void RetryAfter(Exception? error)
    {
        lock (Scheduler.Gate)
        {
            Scheduler.Root.RetryAfter(error);
        }

        if (error is not null)
        {
            Policy.AttemptFailed(error);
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
    ) => ScheduleAsync(request, allocate, run, placed: null, cancellationToken);

    /// <summary>Also passes the request as the history has it to <paramref name="placed"/>, even if a recorded failure takes the place of the call.</summary>
    public Task<T> ScheduleAsync<T>(
        Request request,
        Func<Request, Request>? allocate,
        Func<PendingCall, Task<T>> run,
        Action<Request>? placed,
        CancellationToken cancellationToken
    )
    {
        if (request.Spends)
        {
            BeforeSpending?.Invoke();
        }

        if (request.IsAct)
        {
            NoteTurnMessage();
        }

        if (request.Kind == RequestKind.Effect)
        {
            UnrecordedWork.CheckTransactionScope(request.Name);
        }

        if (request.IsAct || request is { Kind: RequestKind.Question } or { Kind: RequestKind.Sleep, Name: not PendingCall.TimeLimitName })
        {
            Unrecorded.BeforeActOrWait();
        }

        if (request.Kind is RequestKind.Model or RequestKind.Read or RequestKind.Effect && CallingAgent.Name is { } agent)
        {
            request = request with { Agent = agent };
        }

        var flow = Scheduler.Current;
        if (flow.TimeLimit.CanBeCanceled)
        {
            // The link needs no disposal, because the limit's token does not outlive the execution.
            cancellationToken = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, flow.TimeLimit).Token;
        }

        run = request is { IsAct: true, CancelsChild: false } ? Children.Guarded(flow, run) : run;
        return DeliverAsync(flow.Scope.RequestAsync(flow, request, allocate, call => RunAsync(call, run, placed), cancellationToken));
    }

    /// <summary>Makes a request whose result the history keeps. The call gets an id that is the same in every execution.</summary>
    public Task<T> OnceAsync<T>(Request request, Func<Guid, Task<T>> run, CancellationToken cancellationToken) =>
        ScheduleAsync(
            request,
            added => added with { Key = $"{CommandIdOf(added)}" },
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

    Task<T> IStepCommands.OnceAsync<T>(string name, object arguments, Func<Guid, Task<T>> send, CancellationToken cancellationToken)
    {
        var request = new Request(RequestKind.Command, name, ArgumentHash.Of(arguments, Defaults.SortsSets))
        {
            Content = () => Divergence.NodeOf(WholeJson.Identifying(arguments)),
        };
        return OnceAsync(
            request,
            id =>
            {
                settings.Offline?.Sending(name);
                NoteTurnCommand(request, arguments);
                return send(id);
            },
            cancellationToken
        );
    }

    public Task SleepAsync(TimeSpan duration, bool isTimeLimit, CancellationToken cancellationToken) =>
        ScheduleAsync(
            new Request(RequestKind.Sleep, isTimeLimit ? PendingCall.TimeLimitName : "sleep"),
            added => added with { Value = Policy.EndOfSleep($"{journal.Now + duration:O}") },
            async call =>
            {
                var end = DateTimeOffset.Parse(call.Request.Value!, CultureInfo.InvariantCulture);
                if (call.Recorded is null)
                {
                    call.Token.ThrowIfCancellationRequested();
                    await SuspendableAsync(() => new Sleeps(journal, Suspension, settings.Time).UntilAsync(end, settings.Stop, call.Token));
                }

                return call.At = end;
            },
            cancellationToken
        );

    /// <summary>Returns the intent with the key that the history has allocated, and with the recorded arguments if they differ only in optional members.</summary>
    public EffectIntent AsRequested(EffectIntent intent, Request request) =>
#if PLANTED_BUGS
        Persistence.Failpoint.IsBroken(Persistence.PlantedBugs.KeyWithAttempt) ? intent
        :
#endif
        (request.Key, request.Value) == (intent.Key, intent.ArgsHash) ? intent
        : intent with
        {
            Key = request.Key!,
            ArgsHash = Find(request.Key!)?.ArgsHash == request.Value ? request.Value! : intent.ArgsHash,
            Forms = [],
        };

    /// <summary>Returns the equal calls that an earlier execution has begun, and that this one has not reached. The caller holds the scheduler's lock.</summary>
    public IEnumerable<RequestState> BegunCalls(Request call, string? branch) =>
        Scheduler
            .History.LoadedNamed(call.Kind, call.Name)
            .Where(state =>
                (state.Request.Hash, state.Request.Branch, state.IsWithdrawn) == (call.Hash, branch, false)
                && Scheduler.Current.Scope.Replay.Matcher.IsUnmatched(state)
                && Find(state.Request.Key!) is not null
            );

    /// <summary>Derives the id of a new request. A step that runs again after a restore then submits the same runs, which have the same idempotency keys.</summary>
    private Guid CommandIdOf(Request request)
    {
        commandCounts ??= Scheduler.History.LoadedRequests.CountBy(state => (state.Request.Name, state.Request.Hash)).ToDictionary();
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(commandCounts, (request.Name, request.Hash), out _);
        count = Past is null ? count + 1 : Scheduler.History.FirstUnused(count + 1, number => $"{IdOf(number)}");
        return IdOf(count);

        Guid IdOf(int number) =>
            DerivedRun.IdOf(settings.Command.RunIdOfKeys, KeyOf("command", [request.Name, request.Hash ?? "", $"{number}"]));
    }

    private async Task<T> RunAsync<T>(PendingCall call, Func<PendingCall, Task<T>> run, Action<Request>? placed)
    {
        RecallFor(call.Request);
        placed?.Invoke(call.Request);
        if (WaitInsteadOf(call) is { } wait)
        {
            await Suspension.IdleAsync(wait, TimeSpan.Zero, call.Token);
            throw Suspension.Raise(new SuspendSignal(wait));
        }

        if (call.Request.Key is { } key && Find(key) is { } known)
        {
            replay.Requested(key);
            if (known.Status is EffectStatus.Succeeded or EffectStatus.Failed)
            {
                Scheduler.Republish(key);
            }
        }

        if (
            call is { IsKnown: true, Token.CanBeCanceled: true, Request: { Kind: RequestKind.Effect, Key: { } effect } }
            && Find(effect)?.Status != EffectStatus.Succeeded
        )
        {
            // A limit that passed during the suspension withdraws the effect before it starts.
            var scope = Scheduler.Current.Scope;
            await scope.ReserveDeliveryAsync(call, journal.Now);
            scope.CancelReservation(call);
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

    private void StartHistory()
    {
        var policy = settings.Policy(this);
        var entries = ledger.Loaded.Entries.ConvertAll(one => one.Entry);
        var startedAt = entries.OfType<Request>().FirstOrDefault()?.StartedAt ?? (Resumed is [var first, ..] ? first.At : ledger.BegunAt);
        receives = ReceiveCall.AllOf(Resumed).ToDictionary(call => call.Number);
        droppedReceives = ledger.Loaded.Spans.Sum(span => span.Receives);
        var scheduler = new StepScheduler(
            new SchedulerSettings
            {
                Replay = settings.Replay(),
                Amend =
                    settings.Offline is not null ? null
                    : Continued is null ? Reversals.Amend
                    : Continued.Amend,
                Suspension = Suspension,
                Command = settings.Command,
                Answers = settings.Answers,
                AwaitedQuestion = settings.AwaitedQuestion,
                Time = settings.Time,
                Now = () => journal.Now,
                WaitEndsAt = settings.HalfOfTimeout,
                Stop = settings.Stop,
                ReportDivergence = ReportDivergence,
                Warn = Warn,
                WarnOrRefuse = WarnOrRefuse,
                ResultsForPrompts = Defaults.OutlinesPrompts && policy.HasHistory ? new(Find, PayloadOf, () => Resumed) : null,
                // Every language can represent milliseconds.
                StartedAt = DateTimeOffset.FromUnixTimeMilliseconds(startedAt.ToUnixTimeMilliseconds()),
                Keep = MayBeKept(policy) ? signal => keptBy.TrySetResult(signal) : null,
                Blocked = settings.ReleaseKept,
                SortsSets = Defaults.SortsSets,
                MayHaveActed = request =>
                    request.Kind is not (RequestKind.Effect or RequestKind.Read)
                    || Find(request.Key!) is { Status: not (EffectStatus.Failed or EffectStatus.Retryable or EffectStatus.NotDone) },
                IsOffline = settings.Offline is not null,
                ReplayOf = policy.ReplayOf,
                HoldPausesLimits = policy.HoldPausesLimits,
                BuildNote = settings.BuildNote,
                KeepsModelAnswers = settings.KeepModelAnswers,
                LogEffectValues = settings.LogEffectValues,
                ArgumentsOf = request => request.Kind == RequestKind.Effect ? Find(request.Key!)?.Args : null,
                IsUndeclared = Failures.IsOpen,
                FellBack = Failures.FellBack,
                KeepsFollowedFailures = Defaults.KeepsFollowedFailures,
                WatchesRaces = Defaults.WatchesRaces,
                HoldsSkippedQuestions = Defaults.HoldsSkippedQuestions,
                OmitsReplayedLogs = Defaults.OmitsReplayedLogsInDotNet,
                Unrecorded = Unrecorded,
                Past = Past is null
                    ? null
                    : new PastSettings(Past, () => HistoryWriter.Read(ledger.Whole), Recalled, () => ReplayWithPast()),
                HasMessage = request => receives.GetValueOrDefault(request.Number)?.Message is not null,
            },
            entries
        );
        scheduler.History.IndexedAt = ledger.Loaded.Index?.LastRequest ?? 0;
        journal.Use(scheduler, policy);
        Kept = new Checkpoints(this, journal, policy.OpenCheckpoints());
        ReserveModelKeys();
    }

    private void ReserveModelKeys()
    {
        foreach (var model in Scheduler.History.LoadedNamed(RequestKind.Model, JournalKind.ModelName).Where(state => !state.IsWithdrawn))
        {
            ModelKeys.Reserve(model.Request.Key!);
        }
    }

    /// <summary>Records a difference from the history with which the step goes on.</summary>
    public void ReportDivergence(string difference)
    {
        lock (Scheduler.Gate)
        {
            if (!divergences.Add(difference))
            {
                return;
            }
        }

        settings.Logger.ReplayDiverged(difference);
        journal.AddLater(journal.Decision(JournalKind.DivergenceTool, difference));
    }
}
