using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>The call pipeline: admit, intend, call, record, settle. Each record is committed before the next stage begins.</summary>
internal sealed class EffectCalls(
    SessionSettings settings,
    StepJournal journal,
    EffectLedger ledger,
    ModelKeys models,
    StepFailures failures,
    Suspension suspension,
    CallResults results,
    Action<string> warn,
    Func<string, bool> wasRequested
)
{
    /// <summary>The maximum size of a tool's arguments that the journal stores, in bytes.</summary>
    public const int MaxArgs = 64 * 1024;

    private readonly OncePerGate oncePer = new(settings, journal, failures);
    private readonly AllowanceGate allowances = new(settings, journal, ledger, failures);
    private readonly BackendGate backends = new(settings, models, failures, suspension);
    private readonly RequestJournal requests = new(settings, journal, ledger, warn);
    private readonly CallOutcomes outcomes = new(settings, journal, ledger, failures);
    private readonly SmallDictionary<PlannedCall, Task> finishing = new(ReferenceEqualityComparer.Instance);

    /// <summary>Completes when the calls have ended that may finish although the attempt is stopped.</summary>
    public Task Finished => Task.WhenAll(finishing.Values);

    public DecisionGate Decisions { get; } = new(settings.Command, journal, ledger, failures);

    /// <summary>The gates in order. A change between a gate's check and the intent's commit fails the commit, and the same gate reports it.</summary>
    private ICallGate[] Gates =>
        field ??= [
            Decisions,
            oncePer,
            allowances,
            new RenewalGate(settings, journal, ledger, wasRequested),
            new DeadlineGate(settings, journal, failures),
            new SlotGate(settings, journal, failures),
            new RetryBudgetGate(settings, failures),
            new BackoffGate(settings, journal),
            new StopGate(journal),
            backends,
            new TargetGate(journal, failures),
            .. settings.Gates,
        ];

    /// <summary>
    /// Makes the call and records its outcome. Returns the effect if it succeeded. Returns null if it did not, or if another writer had changed it;
    /// the ledger then determines what to do next.
    /// </summary>
    /// <exception cref="EffectFailure">The call must not be made, or not now.</exception>
    /// <exception cref="SuspendSignal">The step must wait before the call.</exception>
    /// <exception cref="RouteUnavailableException">The call's fallback should answer instead.</exception>
    public async Task<EffectState?> MakeAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        CallNotes<T>? notes,
        CancellationToken cancellationToken
    )
    {
        // The agent itself has asked for another call of a failed effect, so that call is no retry of the library.
        var known = ledger.Find(intent.Key) is { Status: EffectStatus.Failed } failed
            ? failed with
            {
                Failures = 0,
            }
            : ledger.Find(intent.Key);
        var planned = new PlannedCall(intent, known) { Guard = await backends.FindAsync(intent, cancellationToken) };
        var held = new Stack<Action<CallEnd>>();
        var isMade = false;
        Activity? span = null;
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (AbortOf(intent) is not null)
        {
            finishing[planned] = ended.Task;
        }

        try
        {
            isMade = await AdmitAsync(planned, held, cancellationToken) && await IntendAsync(planned);
            span = isMade ? CallSpan.Start(planned, settings) : null;
            return isMade ? await CallAsync(planned, call, notes, cancellationToken) : null;
        }
        finally
        {
            finishing.TryRemove(planned, out _);
            ended.SetResult();
            while (held.TryPop(out var settle))
            {
                settle(new CallEnd(isMade, planned.Outcome));
            }

            // A client with its own telemetry reports these metrics itself.
            if (planned is { Model: { IsInstrumented: false } model, Outcome: { } outcome })
            {
                settings.Metrics.GenAI.CallEnded(model.Operation, model.Tags, outcome);
            }

            CallSpan.End(span, planned, settings);
        }
    }

    /// <summary>Returns the token that an effect's function gets instead of the attempt's. Aborting it would leave the effect in doubt.</summary>
    private CancellationToken? AbortOf(EffectIntent intent) =>
        intent.IsKept && journal.Defaults.FinishesEffectsInFlight ? settings.Abort : null;

    private async Task<bool> AdmitAsync(PlannedCall call, Stack<Action<CallEnd>> held, CancellationToken cancellationToken)
    {
        foreach (var gate in Gates)
        {
            switch (await gate.AdmitAsync(call, cancellationToken))
            {
                case GateVerdict.Admit { Settle: { } settle }:
                    held.Push(settle);
                    break;
                case GateVerdict.Suspend { Wait: Wait.Backend backend } when call.HasFallback:
                    throw new RouteUnavailableException(backend.Obstacle.ToString());
                case GateVerdict.Suspend { Wait: Wait.Paused paused } when call.HasFallback:
                    throw new RouteUnavailableException($"It is paused by {paused.Stop.InWords}.");
                case GateVerdict.Refuse { Failure: { Retryable: true } failure } when call.HasFallback:
                    failures.Handled(failure);
                    throw new RouteUnavailableException(failure.Detail ?? failure.Code);
                case GateVerdict.Refuse { Failure: { Code: ReasonCode.CircuitOpen } open }
                    when call.Intent is { Tool.FailsFast: true, IsAnnounced: false }:
                    await ledger.IntendAsync(call.Intent, Intention(call.Intent), redeems: false);
                    var refused = new CallVerdict(Certain: true, Retryable: false, open.Code, open.Detail);
                    await ledger.SettleAsync(call.Intent, journal.Outcome(call.Intent, EffectStatus.Failed, refused));
                    return false;
                case GateVerdict.Suspend suspend:
                    throw new SuspendSignal(suspend.Wait);
                case GateVerdict.Refuse { Failure.RetryAfter: not null } when call is { Intent.Tool.FailsFast: true, Known.Code: { } code }:
                    var last = new CallVerdict(Certain: true, Retryable: false, code, call.Known.Detail);
                    await ledger.SettleAsync(call.Intent, journal.Outcome(call.Intent, EffectStatus.Failed, last));
                    return false;
                case GateVerdict.Refuse refuse:
                    throw failures.Add(call.Intent.Key, refuse.Failure);
            }
        }

        return true;
    }

    private async Task<bool> IntendAsync(PlannedCall call)
    {
        suspension.ThrowIfRaised();
        if (call.Known is null or { Status: EffectStatus.Retryable or EffectStatus.NotDone or EffectStatus.Failed, MayHaveHappened: false })
        {
            // A time limit withdraws a call that has certainly not happened. Any other call must find out its outcome.
            journal.Scheduler.Current.Call?.Token.ThrowIfCancellationRequested();
        }

        return await ledger.IntendAsync(call.Admitted, Intention(call.Intent), call.Redeems) switch
        {
            AppendResult.Guarded => throw await oncePer.TakenAsync(call.Intent),
            AppendResult.Refused => throw await Decisions.TakenAsync(call.Admitted),
            var result => result == AppendResult.Stored,
        };
    }

    private async Task<EffectState?> CallAsync<T>(
        PlannedCall planned,
        Func<string, CancellationToken, Task<T>> call,
        CallNotes<T>? notes,
        CancellationToken cancellationToken
    )
    {
        var intent = planned.Intent;
        Failpoint.Hit(settings.Command.Compensating ? Failpoints.UndoIntended : Failpoints.EffectIntended);
#if PLANTED_BUGS
        if (Failpoint.IsBroken(PlantedBugs.OutcomeBeforeCall))
        {
            await ledger.SettleAsync(intent, journal.Outcome(intent, EffectStatus.Succeeded));
        }
#endif

        journal.ThrowIfLost();
        var started = settings.Time.GetTimestamp();
        var scope = new EffectScope
        {
            Key = intent.Key,
            KeyHeader = intent.Tool.KeyHeader,
            ThrowIfLost = journal.ThrowIfLost,
            Outer = EffectScope.Current,
            Backend = planned.Guard?.Name,
            Route = intent.Model?.Route.Index,
            OnRateLimit = intent.Model is not null && planned.Permit is { } permit ? permit.Refused : null,
            IsRepeatable = intent.Tool.Class is EffectClass.Pure or EffectClass.Idempotent or EffectClass.Keyed,
            Guard = requests.Guard(intent),
            KeysByBody = intent is { Tool.Class: EffectClass.Pure, Model: null } && journal.Defaults.MatchesRequests,
        };
        var returned = false;
        try
        {
            var result = planned.Unreachable is { } unreachable
                ? throw unreachable
                : await OnceAsync(intent, call, scope, cancellationToken);
            returned = true;
            if (scope.SuspendedBy is { } swallowed)
            {
                throw swallowed;
            }

            if ((scope.Guard?.Doubt ?? scope.Guard?.Gap) is { } gap)
            {
                // The function has caught the error of a request that was withheld, so its result is incomplete.
                throw new CallFailedException(new CallVerdict(Certain: false, Retryable: true, ReasonCode.Degraded, gap));
            }

            scope.Guard?.End(hasFailed: false);
            if (!intent.IsAnnounced && settings.StopCause() == StopCause.Shutdown)
            {
                // The read may have caught the cancellation and returned an error text. Reading again costs nothing.
                cancellationToken.ThrowIfCancellationRequested();
            }

            await outcomes.SucceededAsync(planned, scope, result, notes, started);
            results.Returned(intent, planned.Outcome!, result);
            return ledger.Find(intent.Key) is { Status: EffectStatus.Succeeded } made ? made : null;
        }
        catch (Exception error) when (error is not FailpointException && ledger.Find(intent.Key)?.Status == EffectStatus.Open)
        {
            scope.Guard?.End(hasFailed: true);
            if (scope.SuspendedBy is { } signal)
            {
                await outcomes.SuspendedAsync(intent, scope, signal, escaped: !returned && SdkErrors.Wraps(error, signal));
                ExceptionDispatchInfo.Throw(signal);
            }

            if (scope.IsRepeatable && intent.IsKept && StepBackoff.BackoffIn(error) is not null)
            {
                // A nested call backs off. This one has not failed, and is repeated with the same key when the step resumes.
                throw;
            }

            var cause = scope.Guard?.Doubt is { } doubt
                ? new CallFailedException(new CallVerdict(Certain: false, Retryable: false, ReasonCode.NonRetryable, doubt), error)
                : error;
            var interruption = error is OperationCanceledException ? cancellationToken : AbortOf(intent) ?? cancellationToken;
            await outcomes.FailedAsync(planned, cause, scope, started, interruption);
            return NeedsNewScope(intent, error) && ledger.Find(intent.Key) is { RetryAt: { } at, Detail: var detail }
                ? throw new SuspendSignal(new Wait.Backoff(at, detail ?? "A database call failed."))
                : null;
        }
    }

    /// <summary>
    /// An injected <c>DbContext</c> still tracks the entities of the failed call, and they would collide with those of a retry in place. A resumed step has
    /// new services. A suspension would leave an enclosing irreversible call in doubt.
    /// </summary>
    private bool NeedsNewScope(EffectIntent intent, Exception error) =>
        settings.HasSlot
        && intent.IsKept
        && error is not CallFailedException
        && DatabaseErrors.In(error) is not null
        && EffectScope.Current is not { MustFinish: true };

    private JournalRecord Intention(EffectIntent intent) =>
        journal.Record(JournalKind.Intent, intent) with
        {
            Args =
                ledger.Prompts is { } prompts && intent.Prompt is { } prompt ? prompts.Write(intent.Args, prompt.Value)
                : (intent.VerbatimArgs ?? intent.Args) is { Length: <= MaxArgs } args ? args
                : null,
            CallScopes = intent.CallScopes,
            // Marks the intent of a paid tool for the ledger.
            CostMicroUsd = intent.Tool.MostCostUsd is null ? null : 0,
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
        using var own = AbortOf(intent) is { } abort
            ? CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, abort, intent.Cancellation)
            : null;
        // The scope ends with this method, because an async-local value never flows back to the caller.
        EffectScope.Current = scope;
        return await journal.Scheduler.InScopeAsync(FencedCall, intent.Tool.Timeout, either.Token);

        // The scope begins on another thread, and a freeze can outlast the lease while it waits for one.
        Task<T> FencedCall()
        {
            journal.ThrowIfLost();
            return call(intent.Key, (own ?? either).Token);
        }
    }
}
