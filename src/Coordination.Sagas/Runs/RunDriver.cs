using System.ComponentModel;
using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Workers;
using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Between message and rules: 1. takes the row's state, 2. asks <see cref="RunRules"/>, 3. puts the answer back into the row and the actions into the
/// unit of work that commits it. Nothing leaves, and nothing is counted, before the commit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunDriver
{
    private const int CancelTimes = 8;
    private static readonly TimeSpan UntilItHasEnded = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UntilAnnounced = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(300);

    private readonly RecentPlans plans = new();
    private readonly RunLimits limits;
    private readonly RunStore store;
    private readonly RunMail mail;
    private readonly Attempts attempts;
    private readonly OrderWindow window;
    private readonly DatabaseClock clock;
    private readonly RunMetrics metrics;
    private readonly EndsHere ends;
    private readonly StopReach reach;
    private readonly KnownTeams teams;
    private readonly Func<double> jitter;
    private readonly ILogger<RunDriver> logger;

    internal RunDriver(
        RunLimits limits,
        RunStore store,
        RunMail mail,
        Attempts attempts,
        OrderWindow window,
        DatabaseClock clock,
        RunMetrics metrics,
        EndsHere ends,
        StopReach reach,
        KnownTeams teams,
        Func<double> jitter,
        ILogger<RunDriver> logger
    )
    {
        this.limits = limits;
        this.store = store;
        this.mail = mail;
        this.attempts = attempts;
        this.window = window;
        this.clock = clock;
        this.metrics = metrics;
        this.ends = ends;
        this.reach = reach;
        this.teams = teams;
        this.jitter = jitter;
        this.logger = logger;
    }

    /// <summary>
    /// A submission of a run that is not stored yet: checks it, then starts it, joins the unfinished run of its scope, or refuses it. Where that run is about to end, it
    /// waits for that.
    /// </summary>
    internal async Task StartAsync(BehaviorContext<RunSaga, SubmitRun> context)
    {
        var (submission, saga) = (context.Message, context.Saga);
        var (work, cause, team) = (Work(context), Cause(context), TeamOf(context));
        var known = await store.KnownAgentsAsync(work, submission.Plan, context.CancellationToken);
        var parent = submission.Parent is { } asked ? await store.ParentAsync(work, asked, cause.Tenant, context.CancellationToken) : null;
        if (team is not null && parent is not null && !team.Types.Contains(parent.AgentType ?? "", StringComparer.Ordinal))
        {
            throw new MessageRefusedException(
                ReasonCode.SenderMismatch,
                $"Step '{submission.Parent!.StepId}' of run {submission.Parent.RunId} does not belong to team '{team.Name}'."
            );
        }
        var problems = Problems(submission, cause, known);
        // Agents may yet announce themselves. What its tree forbids stays forbidden.
        var mayPass = problems.Count > 0;
        if (!mayPass)
            problems.AddRange(await OfOtherTenantsAsync(submission.Plan, cause.Tenant, context.CancellationToken));
        if (parent is not null)
        {
            var bound = await BoundAsync(work, submission.Parent!, parent, context.CancellationToken);
            if (RunTree.Refusal(submission, parent, bound) is { } problem)
                problems.Add(problem);
        }
        var holder =
            problems.Count == 0 && submission.BusinessScope is { } wanted
                ? await store.RunOfScopeAsync(work, cause.Tenant, submission.Requester, wanted, context.CancellationToken)
                : null;
        if (team is not null && holder is { IsEnding: false } other && Watchers.JoinRefusal(team, other.WatchedBy) is { } conflict)
            problems.Add(conflict);
        if (problems.Count > 0)
        {
            saga.IsNothing = true;
            if (mayPass && await MayBeAnnouncedAsync(submission, cause, known, work, context.CancellationToken))
            {
                mail.Later(work, cause, team, submission, BetweenLooks);
                return;
            }
            store.Refused(work, submission.RunId, cause, team, problems);
            mail.Refused(work, cause, submission.RunId, problems);
            await EndedAsync(work, submission.RunId, submission.Parent, context.CancellationToken);
            metrics.Refused(problems[0].Code);
            logger.RunRefused(submission.RunId, problems[0].Code, problems.Count, problems[0].Message);
            return;
        }
        if (submission.BusinessScope is { } scope)
        {
            if (holder is var (running, isEnding, _))
            {
                saga.IsNothing = true;
                if (isEnding)
                {
                    // It would share an end that has nothing to do with it.
                    mail.Later(work, cause, team, submission, UntilItHasEnded);
                    return;
                }
                store.Joined(work, submission.RunId, running);
                mail.Joined(work, cause, submission.RunId, running);
                logger.RunJoined(submission.RunId, running, scope);
                return;
            }
            store.TakeScope(work, cause.Tenant, submission.Requester, scope, submission.RunId);
        }
        if (parent is not null)
        {
            (saga.ParentRunId, saga.ParentStepId, saga.ParentCall) = (
                submission.Parent!.RunId,
                submission.Parent.StepId,
                submission.Parent.Call
            );
            store.Below(work, submission.RunId, submission.Parent.RunId, parent);
        }
        saga.Tenant = cause.Tenant;
        saga.WatchedBy = Watchers.And(parent?.WatchedBy, team);
        saga.BusinessScope = submission.BusinessScope;
        saga.TransactionId = cause.TransactionId;
        saga.Hops = cause.HopsLeft;
        saga.TraceParent = Activity.Current?.Id ?? cause.TraceParent;
        var decision = RunRules.Start(
            submission,
            await ContextAsync(work, context) with
            {
                // Undoing goes on after the deadline.
                Latest = submission.Parent?.Call is not null && parent is { Status: RunStatus.Running } ? parent.DeadlineAt : null,
                Called = [],
            }
        );
        work.OnCommitted(() => metrics.Started(decision.Next));
        logger.RunStarted(submission.RunId, submission.Plan.Name, submission.Plan.Steps.Count);
        await CarryAsync(decision, before: null, called: null, saga, work, cause, context.CancellationToken);
    }

    /// <summary>How far the tree may grow. What its first plan and the agent type say is read only for a tree that has reached the host's limits.</summary>
    private async ValueTask<CallBound> BoundAsync(IUnitOfWork work, RunParent asked, ParentRun parent, CancellationToken cancellationToken)
    {
        var bound = CallBound.Of(limits);
        return asked.Call is null || parent.MayCallMore || !bound.IsReachedBy(parent)
            ? bound
            : (await store.CallLimitsAsync(work, parent.Root, parent.AgentType, cancellationToken)).Aggregate(
                bound,
                (most, said) => most.Or(said, limits)
            );
    }

    /// <summary>Any message of a run that is stored.</summary>
    internal async Task HandleAsync<T>(BehaviorContext<RunSaga, T> context)
        where T : class, IRunMessage
    {
        var saga = context.Saga;
        var (work, cause) = (Work(context), Cause(context));
        if (cause.Tenant != saga.Tenant)
        {
            // A run of another tenant is none of the sender's business: to it, there is no such run.
            throw UnknownRun(context.Message);
        }
        var before = saga.Load(plans);
        if (TeamOf(context) is { } team && Watchers.Refusal(team, before, saga.WatchedBy, context.Message) is { } refusal)
            throw new MessageRefusedException(ReasonCode.SenderMismatch, refusal);
        var known = await ContextAsync(work, context);
        var stops = await reach.OfAsync(
            RunClock.Of(before, saga.Tenant, saga.TransactionId),
            isTimeUp: context.Message is RunTimerDue,
            context.CancellationToken
        );
        known = known with { Stood = RunClock.Stood(before, stops, known.Now) };
        if (context.Message is RunTimerDue due)
            known = await LookAsync(work, before, saga.Tenant, due, known, context.CancellationToken);
        if (context.Message is StepFailed { Contract: not null } unread && before.Find(unread.StepId) is { } asked)
            known = known with { Contracts = await store.ContractsOfAsync(work, asked.AgentType, context.CancellationToken) };
        if (context.Message is UndoRun && Parent(saga) is { Call: not null } caller)
            known = known with
            {
                IsUndoneWithCaller = await store.IsUndoneWithCallerAsync(work, caller.RunId, before.RunId, context.CancellationToken),
            };
        var decision = await DecideAsync();
        // What nobody has begun need not be waited for: the same decision is made again with that knowledge.
        var withdrawn = await WithdrawAsync(work, before, saga.Tenant, decision, context.CancellationToken);
        if (withdrawn.Count > 0)
        {
            known = known with { Withdrawn = withdrawn };
            decision = await DecideAsync();
        }
        if (decision.Refusal is { } reason)
        {
            metrics.Stale(typeof(T).Name, reason);
            logger.MessageWithoutEffect(typeof(T).Name, saga.CorrelationId, reason, decision.RefusalDetail);
            if (context.Message is SubmitRun)
                store.Refused(work, saga.CorrelationId, cause, TeamOf(context), RunMail.Conflict(decision));
        }
        await CarryAsync(decision, before, known.Called, saga, work, cause, context.CancellationToken);
        if (TellsCaller(before, decision.Next, context.Message) && Parent(saga) is { Call: not null } parent)
            mail.TellCaller(work, saga, cause, parent.RunId);

        // Few decisions depend on called runs: those are made again with what is known of them.
        async ValueTask<Decision> DecideAsync()
        {
            var first = RunRules.Decide(before, context.Message, known);
            if (!first.AsksForCalled)
                return first;
            known = known with { Called = await store.CalledAsync(work, before.RunId, context.CancellationToken) };
            return RunRules.Decide(before, context.Message, known);
        }
    }

    /// <summary>Whoever is being undone waits for the runs it has called: it hears when one has ended early, is undone, or was asked for that when it was over.</summary>
    internal static bool TellsCaller(RunState before, RunState next, IRunMessage message) =>
        next.IsTerminal && (message is CancelRun or UndoRun || next.Ending?.Standing != before.Ending?.Standing);

    /// <summary>What the database knows about a timer that rings: of an attempt where it stands, of one that rings early whether it is the run's own.</summary>
    private async ValueTask<RunContext> LookAsync(
        IUnitOfWork work,
        RunState run,
        string tenant,
        RunTimerDue due,
        RunContext known,
        CancellationToken cancellationToken
    )
    {
        // A called run rings it before its time.
        if (RunTimer.Parse(due.Kind) is not { } kind || kind == RunTimerKind.Called)
            return known;
        var timer = new RunTimer(kind, due.StepId, due.Attempt);
        if (!RunTimers.Of(run).TryGetValue(timer, out var at))
            return known;
        // People may have it ring sooner; it is gone from the pending ones then.
        if (at > known.Now + MostEarly && await store.IsPendingAsync(work, timer.Token(run.RunId), cancellationToken))
            return known with { IsNotDue = true };
        var sent = kind switch
        {
            RunTimerKind.Timeout => run[due.StepId!],
            RunTimerKind.Look => RunTimers.LookedAfter(run),
            _ => null,
        };
        return sent is null
            ? known
            : known with
            {
                Look = await LookAsync(work, Key(run, sent.Id, sent.Attempt, tenant), known.Now, cancellationToken),
            };
    }

    private async ValueTask<AttemptLook> LookAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        DateTimeOffset now,
        CancellationToken cancellationToken
    ) =>
        await attempts.AreClaimedAsync(work, attempt.AgentType, cancellationToken)
            ? await attempts.LookAsync(work, attempt, now, cancellationToken)
            : await window.LookAsync(work, attempt, cancellationToken);

    private static readonly TimeSpan MostEarly = TimeSpan.FromSeconds(2);

    private async ValueTask<IReadOnlySet<(string StepId, int Attempt)>> WithdrawAsync(
        IUnitOfWork work,
        RunState run,
        string tenant,
        Decision decision,
        CancellationToken cancellationToken
    )
    {
        var withdrawn = new HashSet<(string, int)>();
        var stops = decision.Actions.OfType<RunAction.CancelStep>().ToLookup(stop => (stop.StepId, stop.Attempt));
        var claimed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var type in stops.Select(stop => stop.First().AgentType).Distinct(StringComparer.Ordinal))
        {
            if (await attempts.AreClaimedAsync(work, type, cancellationToken))
                claimed.Add(type);
        }
        foreach (var stop in stops)
        {
            var (stepId, attempt) = stop.Key;
            var key = Key(run, stepId, attempt, tenant);
            if (
                claimed.Contains(key.AgentType)
                    // The order may still arrive, until its run's deadline.
                    ? await attempts.WithdrawAsync(work, key, run.DeadlineAt - run.StartedAt, stop.Any(one => one.Force), cancellationToken)
                    : await window.WithdrawAsync(work, key, cancellationToken)
            )
                withdrawn.Add(stop.Key);
        }
        return withdrawn;
    }

    private static AttemptKey Key(RunState run, string stepId, int attempt, string tenant)
    {
        var compensating = run[stepId].Status == StepStatus.Compensating;
        var type = compensating ? run.Plan.Steps.First(s => s.Id == stepId).Compensation!.AgentType : run[stepId].AgentType;
        return new AttemptKey(run.RunId, stepId, attempt, compensating, type, tenant);
    }

    /// <summary>
    /// A cancellation may come before the submission it is about: both have waited for a broker, or for somebody to send what a client left that is gone. It comes
    /// again after 0.1 s, 0.2 s and so on, and is refused when there is no run after 25 s.
    /// </summary>
    internal void CancelLater(ConsumeContext<CancelRun> context)
    {
        var cause = Cause(context);
        var times = Envelope.DefaultHops - cause.HopsLeft;
        if (times is < 0 or >= CancelTimes)
            throw UnknownRun(context.Message);
        mail.Again(
            Work(context),
            cause,
            TeamOf(context),
            context.Message,
            Backoff.After(times, TimeSpan.FromMilliseconds(100), TimeSpan.MaxValue)
        );
    }

    internal static MessageRefusedException UnknownRun(IRunMessage message) =>
        new(ReasonCode.ContractInvalid, $"There is no run {message.RunId}.");

    private async ValueTask CarryAsync(
        Decision decision,
        RunState? before,
        IReadOnlyList<CalledRun>? called,
        RunSaga saga,
        IUnitOfWork work,
        Envelope cause,
        CancellationToken cancellationToken
    )
    {
        var next = decision.Next;
        var over = before is null ? [] : Over(before, next, saga.Tenant).ToList();
        var without = await WithoutLibraryAsync(work, decision, over, next, cancellationToken);
        foreach (var attempt in over.Where(attempt => without.Contains(attempt.AgentType)))
            await window.OverAsync(work, attempt, await clock.NowWithinAsync(work, cancellationToken), cancellationToken);
        foreach (var stop in decision.Actions.OfType<RunAction.StopChildren>())
        {
            var children =
                stop.Called && called is not null
                    ? [.. called.Where(one => one.EndedAt is null && (stop.StepId ?? one.StepId) == one.StepId).Select(one => one.RunId)]
                    : await store.ChildrenAsync(work, saga.CorrelationId, stop, cancellationToken);
            foreach (var child in children)
                mail.StopChild(work, saga, cause, child, stop.Force);
        }
        saga.Store(next);
        store.Append(work, saga.CorrelationId, cause, [.. decision.Actions.OfType<RunAction.Record>().Select(r => r.Entry)]);
        await mail.PostAsync(work, saga, next, decision.Actions, cause, without, cancellationToken);
        if (before is not null && next.IsTerminal && !before.IsTerminal)
        {
            if (saga.BusinessScope is { } scope)
                store.ReleaseScope(work, saga.Tenant, saga.Requester, scope, saga.CorrelationId);
            saga.Outputs = RunMail.OutputsOf(decision.Actions);
            if (next.Reason is { } reason)
                logger.RunEnded(next.RunId, RunJson.NameOf(next.Status), reason, next.FailedStep ?? "");
            else
                logger.RunEnded(next.RunId, RunJson.NameOf(next.Status));
        }
        else if (before is null && next.IsTerminal)
        {
            if (saga.BusinessScope is { } scope)
                store.ReleaseScope(work, saga.Tenant, saga.Requester, scope, saga.CorrelationId);
            saga.Outputs = RunMail.OutputsOf(decision.Actions);
        }
        work.OnCommitted(() => metrics.Moved(before, next));
        if (next.IsTerminal && before is not { IsTerminal: true })
            await EndedAsync(work, next.RunId, Parent(saga), cancellationToken);
        work.OnCommitted(() => Failpoint.Hit(Failpoints.SagaCommitted));
        if (decision.Actions.Any(action => action is RunAction.SetTimer { Timer.Kind: RunTimerKind.Retry }))
        {
            Failpoint.Hit(Failpoints.RetryScheduled);
            work.OnCommitted(() => Failpoint.Hit(Failpoints.RetryCommitted));
        }
    }

    /// <summary>Whoever waits for the run hears of its end: in this process, and the step that has called it.</summary>
    private async ValueTask EndedAsync(IUnitOfWork work, Guid runId, RunParent? parent, CancellationToken cancellationToken)
    {
        if (parent is { Call: not null })
        {
            await attempts.WakeAsync(work, parent.RunId, parent.StepId, cancellationToken);
            work.OnCommitted(ends.Wake);
        }
        work.OnCommitted(() => ends.Tell(runId));
    }

    private static RunParent? Parent(RunSaga saga) =>
        saga is { ParentRunId: { } run, ParentStepId: { } step }
            ? new RunParent
            {
                RunId = run,
                StepId = step,
                Call = saga.ParentCall,
            }
            : null;

    /// <summary>Attempts that the run waited for and does not wait for any more.</summary>
    private static IEnumerable<AttemptKey> Over(RunState before, RunState next, string tenant) =>
        before
            .Steps.Where(was =>
                was.Status is StepStatus.Dispatched or StepStatus.Compensating
                && next[was.Id] is var now
                && (now.Status != was.Status || now.Attempt != was.Attempt)
            )
            .Select(was => Key(before, was.Id, was.Attempt, tenant));

    private async ValueTask<IReadOnlySet<string>> WithoutLibraryAsync(
        IUnitOfWork work,
        Decision decision,
        IEnumerable<AttemptKey> over,
        RunState next,
        CancellationToken cancellationToken
    )
    {
        var ordered = decision
            .Actions.Select(action =>
                action switch
                {
                    RunAction.Dispatch step => next[step.StepId].AgentType,
                    RunAction.Compensate undo => next.Plan.Steps.First(s => s.Id == undo.StepId).Compensation!.AgentType,
                    _ => null,
                }
            )
            .OfType<string>()
            .ToHashSet(StringComparer.Ordinal);
        var without = new HashSet<string>(StringComparer.Ordinal);
        foreach (var type in over.Select(attempt => attempt.AgentType).Concat(ordered).Distinct(StringComparer.Ordinal))
        {
            if (await attempts.AreClaimedAsync(work, type, cancellationToken, fresh: ordered.Contains(type)))
                await window.ReleaseAsync(work, type, cancellationToken);
            else
                without.Add(type);
        }
        return without;
    }

    /// <summary>Agents that start together with whoever submits are announced a moment later: an unknown type is refused after a few seconds, not at once.</summary>
    private async ValueTask<bool> MayBeAnnouncedAsync(
        SubmitRun submission,
        Envelope cause,
        KnownAgents known,
        IUnitOfWork work,
        CancellationToken cancellationToken
    ) =>
        Problems(submission, cause, known.AndThoseOf(submission.Plan)).Count == 0
        && (await clock.NowWithinAsync(work, cancellationToken) - cause.SentAt).Duration() < UntilAnnounced;

    /// <summary>An agent reads what it is sent: it gets no work of a tenant that its team is not for.</summary>
    private async ValueTask<IEnumerable<Problem>> OfOtherTenantsAsync(RunPlan plan, string tenant, CancellationToken cancellationToken) =>
        Team.OfOtherTenants(tenant, KnownAgents.Named(plan), (await teams.GetAsync(cancellationToken)).Values)
            .Select(type => new Problem
            {
                Code = ReasonCode.AdmissionDenied,
                Path = "plan.steps",
                Message = $"'{type}' does not work for tenant '{tenant}'.",
            });

    private List<Problem> Problems(SubmitRun submission, Envelope cause, KnownAgents known)
    {
        var problems = PlanCheck.Check(submission.Plan, known.Types, limits).ToList();
        if (problems.Count == 0)
            problems.AddRange([.. known.Unspoken(submission.Plan), .. known.NotUndone(submission.Plan)]);
        if (cause.HopsLeft < MinimumHops)
        {
            problems.Add(
                new Problem
                {
                    Code = ReasonCode.Expired,
                    Path = "headers." + EnvelopeHeaders.Hops,
                    Message =
                        $"{cause.HopsLeft} hops are left; a run needs {MinimumHops}: one for the command, one for the result, and one spare.",
                }
            );
        }
        return problems;
    }

    // Submission, step, answer: each counts one down, and what arrives with none left is refused.
    private const int MinimumHops = 3;

    private async ValueTask<RunContext> ContextAsync(IUnitOfWork work, ConsumeContext context) =>
        new(await clock.NowWithinAsync(work, context.CancellationToken), jitter(), limits);

    private static IUnitOfWork Work(ConsumeContext context) =>
        context.TryGetPayload<IUnitOfWork>(out var work)
            ? work
            : throw new InvalidOperationException(
                "A run needs a unit of work: host it with AddRuns, which puts its endpoint into the pipeline."
            );

    /// <summary>The team that sent it; null where it comes from a host.</summary>
    private static Team? TeamOf(ConsumeContext context) => context.TryGetPayload<Team>(out var team) ? team : null;

    private static Envelope Cause(ConsumeContext context) =>
        context.TryGetPayload<Envelope>(out var envelope)
            ? envelope
            : throw new InvalidOperationException("A run needs the envelope of its message: its endpoint is missing the guard filter.");
}
