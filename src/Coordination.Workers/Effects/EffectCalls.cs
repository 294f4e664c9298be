using System.Runtime.ExceptionServices;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Makes one call of an effect: admit, intend, call, record, each committed before the next.</summary>
internal sealed class EffectCalls(
    SessionSettings settings,
    StepJournal journal,
    EffectLedger ledger,
    StepFailures failures,
    Suspension suspension
)
{
    /// <summary>The maximum size of arguments that the journal stores, in bytes.</summary>
    public const int MostArgs = 64 * 1024;

    private readonly DecisionGate decisions = new(journal, failures);
    private readonly OncePerGate oncePer = new(settings, journal, failures);

    /// <summary>
    /// The checks that may refuse a call, in order. A change between a gate's check and the intent's commit fails the commit, and the same gate reports it.
    /// </summary>
    private ICallGate[] Gates =>
        [
            decisions,
            oncePer,
            new DeadlineGate(settings, journal, failures),
            new SlotGate(settings, journal, failures),
            new RetryBudgetGate(settings, failures),
        ];

    /// <summary>
    /// Makes the call and records its outcome. Returns the effect if it succeeded. Returns null if it did not, or if another writer had changed it;
    /// the ledger then determines what to do next.
    /// </summary>
    /// <exception cref="EffectFailure">The call must not be made, or not now.</exception>
    public async Task<EffectState?> MakeAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        CallNotes<T>? notes,
        CancellationToken cancellationToken
    )
    {
        var planned = new PlannedCall(intent, ledger.Find(intent.Key));
        foreach (var gate in Gates)
        {
            switch (await gate.RefusalAsync(planned, cancellationToken))
            {
                case { RetryAfter: not null } when intent.Tool.FailsFast && planned.Known is { Code: { } code } known:
                    var last = new CallVerdict(Certain: true, Retryable: false, code, known.Detail);
                    await ledger.SettleAsync(intent, journal.Outcome(intent, EffectStatus.Failed, last));
                    return null;
                case { } refusal:
                    throw refusal;
            }
        }

        if (planned.PauseFrom(journal.Now) is { Ticks: > 0 } pause)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, intent.Cancellation);
            await Task.Delay(pause, settings.Time, either.Token);
        }

        suspension.ThrowIfRaised();
        switch (await ledger.IntendAsync(intent, Intention(intent), planned.Redeems))
        {
            case AppendResult.Changed:
                return null;
            case AppendResult.Guarded:
                throw await oncePer.TakenAsync(intent);
            case AppendResult.Refused:
                throw await decisions.TakenAsync(intent);
        }

        Failpoint.Hit(settings.Order.Compensating ? Failpoints.UndoIntended : Failpoints.EffectIntended);
        if (Failpoint.IsBroken(PlantedBugs.OutcomeBeforeCall))
        {
            await ledger.SettleAsync(intent, journal.Outcome(intent, EffectStatus.Succeeded));
        }

        journal.ThrowIfLost();
        var started = settings.Time.GetTimestamp();
        var scope = new EffectScope
        {
            Key = intent.Key,
            KeyHeader = intent.Tool.KeyHeader,
            ThrowIfLost = journal.ThrowIfLost,
            Outer = EffectScope.Current,
            IsRepeatable = intent.Tool.Class is EffectClass.Pure or EffectClass.Idempotent or EffectClass.Keyed,
        };
        var returned = false;
        try
        {
            var result = await OnceAsync(intent, call, scope, cancellationToken);
            returned = true;
            if (scope.SuspendedBy is { } swallowed)
            {
                throw swallowed;
            }

            if (!intent.IsAnnounced && settings.StopCause() == StopCause.Shutdown)
            {
                // The read may have caught the cancellation and returned an error text. Reading again costs nothing.
                cancellationToken.ThrowIfCancellationRequested();
            }

            Failpoint.Hit(settings.Order.Compensating ? Failpoints.UndoMade : Failpoints.EffectMade);
            var took = settings.Time.GetElapsedTime(started);
            settings.Times.Add(intent.Tool.Line, took);
            var status = intent.Tool.VerifiedWithin is null ? EffectStatus.Succeeded : EffectStatus.Accepted;
            var outcome = EffectResult.Keep(
                journal.Outcome(intent, status) with
                {
                    DurationMs = (long)took.TotalMilliseconds,
                },
                result,
                notes
            );
            await ledger.SettleAsync(intent, outcome);
            settings.Metrics.ModelAnswered(outcome);
            if (planned.Number > 1)
            {
                settings.Logger.EffectDegraded(intent.Tool.Id, intent.ScopeText, planned.Number);
                settings.Budgets.Recovered(intent.Tool.Backend);
            }

            settings.Metrics.EffectEnded(intent.Tool.Id, status, planned.Number);
            Failpoint.Hit(settings.Order.Compensating ? Failpoints.UndoRecorded : Failpoints.EffectRecorded);
            return ledger.Find(intent.Key) is { Status: EffectStatus.Succeeded } made ? made : null;
        }
        catch (Exception error) when (error is not FailpointException && ledger.Find(intent.Key)?.Status == EffectStatus.Open)
        {
            if (scope.SuspendedBy is { } signal)
            {
                await SuspendedAsync(intent, scope, signal, escaped: !returned && SdkErrors.Wraps(error, signal));
                ExceptionDispatchInfo.Throw(signal);
            }

            if (scope.IsRepeatable && intent.IsKept && StepRest.PutOff(error) is not null)
            {
                // A nested call backs off. This one has not failed, and is repeated with the same key when the step resumes.
                throw;
            }

            await FailedAsync(planned, error, scope, settings.Time.GetElapsedTime(started), cancellationToken);
            return null;
        }
    }

    /// <summary>
    /// Records a call that a suspension has ended as not done, if it cannot have acted. Otherwise the call stays open, as after a crash, and its class
    /// decides what happens when the step resumes.
    /// </summary>
    private async Task SuspendedAsync(EffectIntent intent, EffectScope scope, Exception signal, bool escaped)
    {
        // An author who asks a person or starts a child run inside a call knows that it runs again. A stop or an effect in doubt can suspend any nested call.
        var isAuthorsWait = signal is SuspendSignal { Wait: Wait.ChildRuns } or InputRequiredException { IsFromAgent: true };
        var hasNotActed = escaped && isAuthorsWait && !scope.HasWritten && !ledger.Find(intent.Key)!.MayHaveHappened;
        if (intent.IsKept ? hasNotActed : intent.IsAnnounced)
        {
            var outcome = journal.Outcome(intent, EffectStatus.NotDone) with { Detail = "The step was suspended inside the call." };
            await ledger.SettleAsync(intent, outcome);
        }
    }

    private JournalRecord Intention(EffectIntent intent) =>
        journal.Record(JournalKind.Intent, intent) with
        {
            Args = intent.Args.Length <= MostArgs ? intent.Args : null,
            CallPlaces = StopPlaces.OfCall(intent.Tool.Id, intent.Args),
            Detail = NestedEffects.Detail(
                intent.Decision is { } decision ? $"allowed by ballot {decision.BallotId}: {decision.Option}" : null,
                EffectScope.Current
            ),
        };

    private async Task<T> OnceAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        EffectScope scope,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(intent.Tool.Timeout, settings.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken, intent.Cancellation);
        // The scope ends with this method, because an async-local value never flows back to the caller.
        EffectScope.Current = scope;
        return await call(intent.Key, either.Token);
    }

    private async Task FailedAsync(PlannedCall call, Exception error, EffectScope scope, TimeSpan took, CancellationToken cancellationToken)
    {
        journal.ThrowIfLost();
        var intent = call.Intent;
        var verdict = CallErrors.Read(error, scope.RetryAfter, scope.Status, intent.Tool.Class == EffectClass.Keyed);
        var state = ledger.Find(intent.Key)!;
        if (InterruptedBy(intent, cancellationToken) is { } token)
        {
            var notDone = (verdict.Certain && !state.MayHaveHappened) || intent.Tool.Class == EffectClass.Pure;
            var cause = verdict with { Code = ReasonCode.Cancelled, Detail = EffectHistory.Interrupted };
            var outcome = journal.Outcome(intent, notDone ? EffectStatus.Retryable : EffectStatus.Unknown, cause);
            await ledger.SettleAsync(intent, outcome with { DurationMs = (long)took.TotalMilliseconds });
            throw new OperationCanceledException(EffectHistory.Interrupted, error, token);
        }

        if (error is EffectFailure nested)
        {
            // It becomes this call's failure, and a replay will not reach the nested call.
            failures.Handled(nested);
        }

        // A read that fails fast counts every refusal as a failure, even one with Retry-After.
        var counted = intent.Tool.FailsFast ? verdict with { RetryAfter = null } : verdict;
        var status = EffectRules.After(intent.Tool, counted, state.Failures, state.MayHaveHappened);
        if (status == EffectStatus.Unknown)
        {
            failures.MayHaveActed();
        }

        var delay = DelayAfter(intent.Tool, state.Failures + 1, call.Number, verdict.RetryAfter);
        var again =
            status is EffectStatus.Retryable or EffectStatus.NotDone
            || (status == EffectStatus.Unknown && EffectRules.MayRepeat(intent.Tool, verdict.Code, state.Failures + 1));
        await ledger.SettleAsync(
            intent,
            journal.Outcome(intent, status, verdict) with
            {
                RetryAt =
                    again || (status == EffectStatus.Unknown && intent.Tool.Class == EffectClass.Probed)
                        ? Exactly(journal.Now + delay)
                        : null,
                DurationMs = (long)took.TotalMilliseconds,
            }
        );
        settings.Metrics.EffectEnded(intent.Tool.Id, status, call.Number);
        if (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(
                "The attempt was stopped during the effect. The call's outcome is recorded.",
                error,
                cancellationToken
            );
        }

        if (again)
        {
            settings.Logger.EffectRetried(
                error,
                intent.Tool.Id,
                intent.ScopeText,
                call.Number,
                verdict.Code,
                verdict.Detail,
                delay.TotalMilliseconds
            );
        }
        else
        {
            settings.Logger.EffectFailed(error, intent.Tool.Id, intent.ScopeText, call.Number, verdict.Code, verdict.Detail);
        }
    }

    /// <summary>Returns the local token that interrupted the call. The attempt's timeout does not count: it means that the target was too slow.</summary>
    private CancellationToken? InterruptedBy(EffectIntent intent, CancellationToken stop) =>
        settings.StopCause() == StopCause.TimedOut ? null
        : stop.IsCancellationRequested ? stop
        : intent.Cancellation.IsCancellationRequested ? intent.Cancellation
        : null;

    private TimeSpan DelayAfter(EffectTool tool, int failed, int calls, TimeSpan? retryAfter)
    {
        var plan = (settings.Order as CarryOutOrder)?.Retry;
        var isBeforeLast =
            failed == tool.MostCalls - 1 && plan is null && retryAfter is null && !settings.Order.Compensating && !tool.FailsFast;
        return RetryDelays.After(retryAfter is null ? failed : calls, retryAfter, settings.Jitter(), plan)
            + (isBeforeLast ? RetryDelays.BeforeLast(settings.OutageAllowance, settings.Jitter()) : TimeSpan.Zero);
    }

    // The database stores microseconds; a finer time would not be the same when it is read again.
    private static DateTimeOffset Exactly(DateTimeOffset at) => at.AddTicks(-(at.Ticks % TimeSpan.TicksPerMicrosecond));
}
