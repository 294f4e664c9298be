using System.ComponentModel;
using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Locks;
using Coordination.Sagas.Registry;
using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>Handles a run's messages: it loads the run and the facts that the rules need, asks <see cref="RunRules"/>, and stores the decision.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class RunDriver
{
    private const int CancelTimes = 8;
    private readonly RunLimits limits;
    private readonly RunStore store;
    private readonly RunMail mail;
    private readonly RunAdmission admission;
    private readonly RunAttempts attempts;
    private readonly RunWriter writer;
    private readonly RunQueues queues;
    private readonly MessageIntake messages;
    private readonly DatabaseClock clock;
    private readonly RunMetrics metrics;
    private readonly StopReach reach;
    private readonly KnownTeams teams;
    private readonly Func<double> jitter;
    private readonly ILogger<RunDriver> logger;

    internal RunDriver(
        RunLimits limits,
        RunStore store,
        RunMail mail,
        Attempts attempts,
        CommandWindow window,
        DatabaseClock clock,
        RunMetrics metrics,
        EndsHere ends,
        StopReach reach,
        KnownTeams teams,
        KnownContracts contracts,
        KnownSchemas schemas,
        Func<double> jitter,
        ILogger<RunDriver> logger
    )
    {
        (this.limits, this.store, this.mail, this.clock) = (limits, store, mail, clock);
        (this.metrics, this.reach, this.teams, this.jitter, this.logger) = (metrics, reach, teams, jitter, logger);
        admission = new RunAdmission(limits, store, teams, contracts, schemas, clock);
        this.attempts = new RunAttempts(store, attempts, window, clock);
        queues = new RunQueues(store, mail, teams);
        writer = new RunWriter(store, mail, queues, this.attempts, attempts, metrics, ends, logger);
        messages = new MessageIntake(mail, ends, logger);
    }

    internal ILogger Logger => logger;

    /// <summary>Handles the submission of a run that is not stored yet.</summary>
    internal async Task StartAsync(BehaviorContext<RunSaga, SubmitRun> context)
    {
        var (submission, delivery) = (context.Message, RunDelivery.Of(context));
        using var span = SagaSpan.Start(
            Wire.RunsEndpoint,
            submission,
            delivery.Cause,
            own: null,
            ("coordination.run_id", submission.RunId)
        );
        try
        {
            await AdmitAsync(submission, context.Saga, delivery, span);
        }
        catch (NeedsTransactionException)
        {
            // The batch leaves the submission to the pipeline, whose span begins the run's trace.
            span?.Discard();
            throw;
        }
    }

    private async Task AdmitAsync(SubmitRun submission, RunSaga saga, RunDelivery delivery, Activity? span)
    {
        var (work, cause, team, _) = delivery;
        var isTurn = TurnContract.IsIn(submission.Plan);
        var verdict = await admission.CheckAsync(
            isTurn ? submission with { Plan = TurnContract.Unmarked(submission.Plan) } : submission,
            delivery
        );
        if (isTurn)
            verdict = await ConversationTurns.AdmitAsync(submission, verdict, mail, delivery);
        saga.IsNothing = verdict is not SubmissionVerdict.Start;
        switch (verdict)
        {
            case SubmissionVerdict.Start start:
                await BeginAsync(submission, start, saga, delivery);
                break;
            case SubmissionVerdict.Join(var running):
                store.Joined(work, submission.RunId, running);
                RunLabels.Add(submission, running, delivery);
                mail.Joined(work, cause, submission.RunId, running);
                if (team is null && ScheduleRuns.ScheduleOf(submission) is { } schedule)
                    work.Execute(new ScheduleTable(work.Dialect).Joined(schedule));
                logger.RunJoined(submission.RunId, running);
                break;
            case SubmissionVerdict.Defer(var delay):
                mail.Later(work, cause, team, submission, delay);
                break;
            case SubmissionVerdict.Reject(var problems):
                Reject(submission.RunId, submission.Parent, problems, delivery, span);
                break;
        }
    }

    private void Reject(Guid runId, RunParent? parent, List<Problem> problems, RunDelivery delivery, Activity? span)
    {
        var (work, cause, team, _) = delivery;
        span?.SetError(problems[0].Code);
        store.Refused(work, runId, cause, team, problems);
        mail.Refused(work, cause, runId, problems);
        writer.NotifyEnd(runId, parent, delivery);
        metrics.Refused(problems[0].Code);
        logger.RunRefused(runId, problems[0].Code, problems.Count, problems[0].Message);
    }

    /// <summary>Handles any message of a stored run.</summary>
    internal async Task HandleAsync<T>(BehaviorContext<RunSaga, T> context)
        where T : class, IRunMessage
    {
        var (saga, message, delivery) = (context.Saga, context.Message, RunDelivery.Of(context));
        var (work, cause, team, _) = delivery;
        store.Recent?.Remove(saga.CorrelationId);
        // The sender must not learn that another tenant's run exists.
        if (cause.Tenant != saga.Tenant)
            throw UnknownRun(message);
        if (await HandleErasedAsync(message, saga, delivery))
            return;
        var before = await store.Steps.LoadAsync(saga, delivery);
        if (team is not null && Watchers.Refusal(team, before, saga.WatchedBy, message) is { } refusal)
            throw new MessageRefusedException(ReasonCode.SenderMismatch, refusal);
        if (message is SubmitRun { Labels.Count: > 0 } repeated && PlanHash.Of(repeated.Plan) == before.PlanHash)
        {
            if (await RunLabels.ProblemAsync(repeated, before.RunId, delivery) is { } tooMany)
                throw new MessageRefusedException(tooMany.Code, tooMany.Message);
            RunLabels.Add(repeated, before.RunId, delivery);
        }

        using var span = SagaSpan.Start(Wire.RunsEndpoint, message, cause, saga.TraceParent, ("coordination.run_id", message.RunId));
        var (decision, known) = await DecideAsync(
            facts => RunRules.Decide(before, message, facts),
            await FactsAsync(message, before, saga, delivery),
            before,
            saga,
            isLockWake: message is RunTimerDue { Kind: LockWake.Kind },
            delivery
        );
        if (decision.Refusal is { } reason)
        {
            metrics.Stale(typeof(T).Name, reason);
            logger.MessageWithoutEffect(typeof(T).Name, saga.CorrelationId, reason, decision.RefusalDetail);
            if (message is SubmitRun)
                store.Refused(work, saga.CorrelationId, cause, team, RunMail.Conflict(decision));
        }
        await writer.WriteAsync(decision, before, known.Called, saga, delivery);
        if (span is { IsAllDataRequested: true } && decision.Next.IsTerminal && !before.IsTerminal)
            TraceEnd(span, decision.Next);
        if (NotifiesCaller(before, decision.Next, message) && RunWriter.ParentOf(saga) is { Call: not null } parent)
            mail.NotifyParent(work, saga, cause, parent.RunId);
        if (decision.PausedFor is { } pause && RunWriter.ParentOf(saga) is { Call: not null } caller)
            mail.NotifyParent(work, saga, cause, ReplayPause.Notice(caller, pause));
        if (decision.OutlastsHold && RunWriter.ParentOf(saga) is { Call: not null } waiting)
            mail.NotifyParent(work, saga, cause, CustomerHolds.Notice(waiting));
    }

    /// <summary>Returns false unless the run was erased. The rules never see a message to an erased run, so none of its content is stored.</summary>
    private async ValueTask<bool> HandleErasedAsync(IRunMessage message, RunSaga? saga, RunDelivery delivery)
    {
        var (work, cause, team, _) = delivery;
        var runId = message.RunId;
        if (await ErasedRuns.TimeAsync(runId, saga, delivery) is not { } at)
            return false;
        switch (message)
        {
            case SubmitRun same
                when saga is not null && PlanHash.Of(same.Plan) == saga.PlanHash && (team is null || Watchers.Has(saga.WatchedBy, team)):
                mail.Joined(work, cause, runId, runId);
                break;
            case SubmitRun:
                Reject(runId, parent: null, [ErasedRuns.Conflict(runId, at)], delivery, span: null);
                break;
            case UndoRun:
                throw new MessageRefusedException(ReasonCode.AdmissionDenied, ErasureTime.NoUndo(runId, at));
            default:
                var type = message.GetType().Name;
                metrics.Stale(type, ReasonCode.StaleGeneration);
                logger.MessageWithoutEffect(type, runId, ReasonCode.StaleGeneration, "the run was erased");
                break;
        }
        return true;
    }

    private static void TraceEnd(Activity span, RunState run)
    {
        var status = RunJson.NameOf(run.Status);
        span.SetTag("coordination.run.status", status);
        if (run.Status is RunStatus.Failed or RunStatus.Expired)
            span.SetError(run.Reason ?? status);
    }

    /// <summary>Decides, loads what the decision turns out to depend on, and decides again from the same state until nothing new is learned.</summary>
    private async ValueTask<(Decision Decision, RunContext Known)> DecideAsync(
        Func<RunContext, Decision> decide,
        RunContext known,
        RunState? before,
        RunSaga saga,
        bool isLockWake,
        RunDelivery delivery
    )
    {
        var (work, cause, _, token) = delivery;
        var decision = decide(known);
        var (runId, tenant) = (decision.Next.RunId, cause.Tenant);
        var locking = decision.Next.Locks is null
            ? null
            : new RunLocking(runId, before, isLockWake, LoadLocksAsync, names => store.Locks.RecordsAsync(work, tenant, names, token));
        var cancelled = new HashSet<RunAction.CancelStep>();
        while (await LearnAsync() is { } more)
            decision = decide(known = more);
        if (locking is not null)
        {
            await store.Locks.StoreAsync(work, tenant, runId, locking.Changes, limits.LockDelay, token);
            foreach (var next in locking.Changes.ToWake)
                mail.WakeForLocks(work, next, tenant);
        }
        return (decision, known);

        async ValueTask<IReadOnlyList<LockRow>> LoadLocksAsync(string[] names)
        {
            // The decision may end the run, which then needs its queues. Those are locked before the names.
            if (before is { HasJoinedQueue: true, IsTerminal: false })
                await RunQueues.LockAsync(saga, before.Plan, delivery);
            return await store.Locks.LoadAsync(work, tenant, runId, names, token);
        }

        async ValueTask<RunContext?> LearnAsync()
        {
            if (
                decision.NeedsPlaces
                && known.Queue is null
                && await queues.EnterAsync(saga, decision.Next.Plan, isQueued: before?.HasJoinedQueue is true, delivery) is { } verdict
            )
                return known with { Queue = verdict };
            // Few decisions depend on child runs, so these are loaded only when the rules ask for them.
            if (decision.NeedsChildren)
                return known with { Called = await store.ChildrenAsync(work, runId, token) };
            // The run need not wait for an attempt that no worker has begun.
            var stops = decision.Actions.OfType<RunAction.CancelStep>().Where(cancelled.Add).ToList();
            if (
                before is not null
                && stops.Count > 0
                && await attempts.WithdrawAsync(work, before, tenant, stops, token) is { Count: > 0 } withdrawn
            )
                return known with { Withdrawn = known.Withdrawn.Union(withdrawn).ToHashSet() };
            // After the withdrawal, which stops new calls, and before the locks, which stay closed after a holder in doubt.
            if (decision.NeededJournals.Count > 0)
                return await attempts.WithJournalsAsync(work, decision, known, token);
            return locking is null ? null : await locking.ApplyAsync(decision, known);
        }
    }

    /// <summary>
    /// Handles a message whose run is not stored. A request for a joined submission goes on to its run. A cancellation may have overtaken its submission, so it is
    /// delivered again after 0.1 s, 0.2 s and so on, and is refused if there is no run after 25 s. That of a turn takes effect at once.
    /// </summary>
    internal async Task HandleMissingAsync(IRunMessage message, RunDelivery delivery)
    {
        var (work, cause, team, _) = delivery;
        if (await HandleErasedAsync(message, saga: null, delivery))
            return;
        var times = Envelope.DefaultHops - cause.HopsLeft;
        if (message is CancelRun && await ConversationTurns.CancelUnacceptedAsync(message.RunId, mail, delivery))
            return;
        if (await RunJoins.ReaddressAsync(message, delivery) is { } readdressed)
            mail.Forward(work, cause, team, readdressed);
        else if (message is CancelRun && times is >= 0 and < CancelTimes)
            mail.Again(work, cause, team, message, Backoff.After(times, TimeSpan.FromMilliseconds(100), TimeSpan.MaxValue));
        // Retention may delete a completed parent before its child run, which still owes a clean-up.
        else if (message is not RunTimerDue due || RunTimer.Parse(due.Kind) != RunTimerKind.Called)
            throw UnknownRun(message);
    }

    /// <summary>Handles a message for a run's steps, whether or not the run is stored yet.</summary>
    internal Task StoreMessageAsync(ConsumeContext<SendRunMessage> context)
    {
        store.Recent?.Remove(context.Message.RunId);
        return messages.StoreAsync(context.Message, RunDelivery.Of(context));
    }

    /// <summary>A compensating parent waits for its child runs. A finished child notifies it when its compensation state changes, or when it is cancelled or compensated.</summary>
    internal static bool NotifiesCaller(RunState before, RunState next, IRunMessage message) =>
        next.IsTerminal && (message is CancelRun or UndoRun || next.Ending?.Standing != before.Ending?.Standing);

    internal static MessageRefusedException UnknownRun(IRunMessage message) =>
        new(ReasonCode.ContractInvalid, $"There is no run {message.RunId}.");

    private async ValueTask BeginAsync(
        SubmitRun submission,
        SubmissionVerdict.Start start,
        RunSaga saga,
        RunDelivery delivery,
        Rerun? rerun = null,
        Continuation? continuation = null
    )
    {
        var (work, cause, team, _) = delivery;
        var parent = start.Parent;
        if (start.Warning is { } warning)
            logger.PlanCannotResolve(submission.RunId, submission.Plan.Name, warning);
        if (submission.BusinessScope is { } scope)
            store.TakeScope(work, cause.Tenant, submission.Requester, scope, submission.RunId);
        if (parent is not null && submission.Parent is { } caller)
        {
            (saga.ParentRunId, saga.ParentStepId, saga.ParentCall) = (caller.RunId, caller.StepId, caller.Call);
            saga.TreeRootId = parent.Root;
            store.Below(work, submission.RunId, caller.RunId, parent);
        }
        var origin = await store.Chains.OriginAsync(submission, delivery);
        var continued = continuation?.Source;
        // A rerun or a continuation stays in the lane of its source, whoever asks for it. A priority of a newer contract counts as normal.
        var inherited = rerun is null && continuation is null ? origin : null;
        saga.Priority = (submission.Priority ?? parent?.Priority ?? inherited?.Priority) is ("low" or "high") and var priority
            ? priority
            : null;
        saga.FairnessKey = submission.FairnessKey ?? parent?.FairnessKey ?? inherited?.FairnessKey;
        saga.Budgets = await store.Chains.StartAsync(
            submission,
            origin,
            isChild: parent is not null,
            start.Budget,
            delivery,
            continued?.Row
        );
        if ((rerun?.Request.SourceRunId ?? continued?.Run.RunId ?? origin?.RunId) is { } source)
            work.Execute(LabelTable.Inherit(submission.RunId, source));
        RunLabels.Add(submission, submission.RunId, delivery);
        saga.Tenant = cause.Tenant;
        saga.WatchedBy = continued is null ? Watchers.And(parent?.WatchedBy, team) : continued.Row.WatchedBy;
        saga.BusinessScope = submission.BusinessScope;
        if (store.Customers is { } customers)
            saga.Budgets = await customers.CoverAsync(saga.Budgets, cause.Tenant, saga.FairnessKey, work, delivery.Token);
        saga.Request =
            continued is not null ? continued.Row.Request
            : submission.Parent is null ? StoredRequest.OfRoot(submission, team?.Name)
            : StoredRequest.OfChild(submission, parent?.Request);
        saga.TransactionId = cause.TransactionId;
        saga.Hops = cause.HopsLeft;
        saga.TraceParent = Activity.Current?.Id ?? cause.TraceParent;
        var (decision, _) = await DecideAsync(
            facts => RunRules.Start(submission, facts, rerun, continuation),
            await ContextAsync(delivery, LockNames.AreUsed(submission.Plan)) with
            {
                // Only a running parent limits its child: compensation continues after the deadline.
                Latest = submission.Parent?.Call is not null && parent is { Status: RunStatus.Running } ? parent.DeadlineAt : null,
                // A continuation has taken over child runs, which the rules load if they need them.
                Called = continuation is null ? [] : null,
                Outer = parent?.Holder,
                OriginalRootId = parent is null ? continuation?.OriginalRunId : parent.OriginalRootId,
                Submitter = continued is null ? team?.Login : continued.Run.Locks?.Submitter,
                Warning = start.Warning,
                IsQueued = start.IsQueued,
                FullLimit = start.FullLimit,
            },
            before: null,
            saga,
            isLockWake: false,
            delivery
        );
        work.OnCommitted(() => metrics.Started(decision.Next));
        logger.RunStarted(submission.RunId, submission.Plan.Name, submission.Plan.Steps.Count);
        await writer.WriteAsync(decision, before: null, called: null, saga, delivery);
    }

    /// <summary>Loads what the rules need for this message besides the run itself.</summary>
    private async ValueTask<RunContext> FactsAsync(IRunMessage message, RunState run, RunSaga saga, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        var known = await ContextAsync(delivery, hasLocks: run.Locks is not null);
        var stops = await reach.OfAsync(RunClock.Of(run, saga.Tenant, saga.TransactionId), isTimeUp: message is RunTimerDue, token);
        known = known with
        {
            Pause = RunClock.PauseOf(run, stops, known.Now),
            DeadlineAfterHold = await CustomerHolds.DeadlineAsync(message, run, saga.Budgets, limits, delivery),
        };
        return message switch
        {
            RunTimerDue due when RunTimer.Parse(due.Kind) == RunTimerKind.Start && run.Steps.Any(IsWaitingForAdmission) =>
                await attempts.OnTimerAsync(
                    work,
                    run,
                    saga.Tenant,
                    due,
                    known with
                    {
                        FullLimit = await admission.Slots.TakeLateAsync(run, saga, delivery),
                    },
                    token
                ),
            RunTimerDue due => await attempts.OnTimerAsync(work, run, saga.Tenant, due, known, token),
            StepCompleted { Events.Count: > 0 } => known with
            {
                Publisher = delivery.Team,
                Subscribers = [.. (await teams.GetAsync(token)).Values.Where(team => team.Tenant == saga.Tenant)],
            },
            StepFailed { Contract: not null } unread when run.Find(unread.StepId) is { } step => known with
            {
                Contracts = await store.ContractsOfAsync(work, step.AgentType, token),
            },
            InputRequired question when StepHeadway.AsksForMoreWork(question) => known with
            {
                HasEnforcedBudget = await store.Chains.IsEnforcedAsync([.. BudgetRules.Split(saga.Budgets)], delivery),
            },
            RecordReversal => known with { ContinuedAs = await ContinuationTable.OwnerAsync(work, run.RunId, token) },
            UndoRun => known with
            {
                ContinuedAs = await ContinuationTable.OwnerAsync(work, run.RunId, token),
                IsCompensatedWithParent =
                    RunWriter.ParentOf(saga) is { Call: not null } caller
                    && await store.IsCompensatedWithParentAsync(work, caller.RunId, run.RunId, token),
                LateUndos = LateUndo.IsPossibleIn(run)
                    ? LateUndo.Of(
                        await work.QueryAsync(LateUndo.Steps(run.RunId), LateUndo.ReadStep, token),
                        await RunAccount.ReadAsync(work, run.RunId, token)
                    )
                    : [],
            },
            _ => known,
        };
    }

    private static bool IsWaitingForAdmission(StepState step) => step is { AwaitsAdmission: true, StartsAt: not null };

    private async ValueTask<RunContext> ContextAsync(RunDelivery delivery, bool hasLocks) =>
        new(await clock.NowWithinAsync(delivery.Work, delivery.Token), jitter(), limits)
        {
            Teams = hasLocks ? (await teams.GetAsync(delivery.Token)).Values : [],
        };
}
