using System.ComponentModel;
using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// Between message and rules: 1. takes the row's state, 2. asks <see cref="BallotRules"/>, 3. puts the answer back into the row and the actions into the unit of
/// work that commits it. Nothing leaves, and nothing is counted, before the commit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BallotDriver
{
    private readonly OpeningCheck check;
    private readonly BallotStore store;
    private readonly BallotMail mail;
    private readonly Attempts? attempts;
    private readonly StopReach reach;
    private readonly KnownTeams teams;
    private readonly DatabaseClock clock;
    private readonly BallotMetrics metrics;
    private readonly ILogger<BallotDriver> logger;

    internal BallotDriver(
        OpeningCheck check,
        BallotStore store,
        BallotMail mail,
        Attempts? attempts,
        StopReach reach,
        KnownTeams teams,
        DatabaseClock clock,
        BallotMetrics metrics,
        ILogger<BallotDriver> logger
    )
    {
        this.check = check;
        this.store = store;
        this.mail = mail;
        this.attempts = attempts;
        this.reach = reach;
        this.teams = teams;
        this.clock = clock;
        this.metrics = metrics;
        this.logger = logger;
    }

    internal ILogger Logger => logger;

    /// <inheritdoc cref="ReleaseDefaults.BudgetsCoverBallots"/>
    internal bool ChecksBudgets { get; init; }

    /// <summary>A ballot that is not stored yet: checks it, then opens or refuses it.</summary>
    internal async Task OpenAsync(BehaviorContext<BallotSaga, OpenBallot> context)
    {
        var (message, saga) = (context.Message, context.Saga);
        var (work, cause, team) = (Work(context), Cause(context), TeamOf(context));
        using var span = SagaSpan.Start(Wire.BallotsEndpoint, message, cause, own: null, ("coordination.ballot_id", message.BallotId));
        var now = await clock.NowWithinAsync(work, context.CancellationToken);
        if (
            await BallotErasure.ForbidsOpeningAsync(
                work,
                message.BallotId,
                message.RunId ?? cause.RunId,
                cause.Tenant,
                context.CancellationToken
            )
        )
        {
            saga.IsNothing = true;
            Refuse(work, cause, team, message.BallotId, WasErased);
            return;
        }
        var domain = check.DomainOf(message);
        var judged = domain is null
            ? new Dictionary<string, Competence>(0)
            : await BallotStore.CompetenceAsync(work, cause.Tenant, domain, context.CancellationToken);
        var (opening, problems) = check.Check(message, judged, now);
        if (
            opening is not null
            && OfOtherTenants(opening, cause.Tenant, (await teams.GetAsync(context.CancellationToken)).Values) is [_, ..] strangers
        )
            (opening, problems) = (null, strangers);
        if (cause.HopsLeft < MinimumHops)
        {
            (opening, problems) = (
                null,
                [
                    new Problem
                    {
                        Code = ReasonCode.Expired,
                        Path = "headers." + EnvelopeHeaders.Hops,
                        Message =
                            $"{cause.HopsLeft} hops are left; a ballot needs {MinimumHops}: one for the request, one for the vote, and one spare.",
                    },
                ]
            );
        }
        if (opening is not null && await UsedUpBudgetAsync(work, opening, context.CancellationToken) is { } budget)
        {
            if (budget.Mode == Workers.BudgetMode.Hold)
            {
                saga.IsNothing = true;
                logger.BallotHeld(message.BallotId, budget.Id);
                return;
            }
            (opening, problems) = (null, [Exceeded(budget)]);
        }
        if (opening is null)
        {
            saga.IsNothing = true;
            span?.SetError(problems[0].Code);
            Refuse(work, cause, team, message.BallotId, problems);
            mail.RefusedToRun(work, cause, message, problems);
            return;
        }
        if (opening.Seats.Any(seat => !seat.Users.IsEmpty) || opening.Arbiter is { Users.IsEmpty: false })
            opening = OpeningCheck.WithTeams(opening, (await teams.GetAsync(context.CancellationToken)).Values);
        saga.Tenant = cause.Tenant;
        saga.OpenedBy = team?.Login;
        saga.RunId = message.RunId ?? cause.RunId;
        saga.TransactionId = cause.TransactionId;
        saga.Hops = cause.HopsLeft;
        saga.TraceParent = Activity.Current?.Id ?? cause.TraceParent;
        if (opening.TierAsked is { } asked && asked < opening.Policy.Tier)
            logger.LowerTierAsked(opening.BallotId, asked.ToString(), opening.Policy.Tier.ToString());
        logger.BallotOpened(opening.BallotId, opening.Policy.Id, opening.Policy.Tier.ToString(), opening.Seats.Length);
        Carry(BallotRules.Open(opening), before: null, saga, work, cause, now, TimeSpan.Zero);
    }

    private async Task<BudgetRow?> UsedUpBudgetAsync(IUnitOfWork work, BallotOpening opening, CancellationToken cancellationToken) =>
        ChecksBudgets
            ? await BallotBudgets.RefusalAsync(work, opening, (await teams.GetAsync(cancellationToken)).Values, cancellationToken)
            : null;

    private static Problem Exceeded(BudgetRow budget) =>
        new()
        {
            Code = ReasonCode.BudgetExceeded,
            Path = "runId",
            Message = $"Budget {budget.Id} cannot pay for another ballot: {budget.Use()}.",
        };

    /// <summary>A voter reads what it is asked about: it is asked by no tenant that its team is not for.</summary>
    private static Problem[] OfOtherTenants(BallotOpening opening, string tenant, IEnumerable<Team> teams) =>
        [
            .. Team.OfOtherTenants(tenant, opening.Seats.Append(opening.Arbiter).OfType<Seat>().Select(seat => seat.Elector.Voter), teams)
                .Select(voter => new Problem
                {
                    Code = ReasonCode.AdmissionDenied,
                    Path = "voters",
                    Message = $"'{voter}' does not vote for tenant '{tenant}'.",
                }),
        ];

    /// <summary>A second opening of the same ballot.</summary>
    internal Task OpenAgainAsync(BehaviorContext<BallotSaga, OpenBallot> context)
    {
        var (work, cause) = (Work(context), Cause(context));
        var ballot = OfTenant(context.Saga, context.Message, cause);
        var opening = ballot.Opening;
        if (opening.IsErased is true)
            Refuse(work, cause, TeamOf(context), opening.BallotId, WasErased);
        else if (OpeningCheck.HashesOf(context.Message).Contains(opening.ContentHash))
            mail.OpenedAgain(work, context.Saga, ballot, cause);
        else
        {
            Problem[] problems =
            [
                new Problem
                {
                    Code = ReasonCode.IdempotencyConflict,
                    Path = "ballotId",
                    Message = $"ballot {opening.BallotId} was already opened with different content; use a new id for a new ballot.",
                },
            ];
            Refuse(work, cause, TeamOf(context), opening.BallotId, problems);
            mail.RefusedToRun(work, cause, context.Message, problems);
        }
        return Task.CompletedTask;
    }

    /// <summary>Any message of a ballot that is stored.</summary>
    internal async Task HandleAsync<T>(BehaviorContext<BallotSaga, T> context)
        where T : class, IBallotMessage
    {
        var (work, cause) = (Work(context), Cause(context));
        var before = OfTenant(context.Saga, context.Message, cause);
        IBallotMessage message = context.Message;
        if (before.Opening.IsErased is true)
        {
            // A report still changes the voters' weights. The rules would only record and refuse any other message.
            if (message is not ReportOutcome)
            {
                metrics.Refused(typeof(T).Name, ReasonCode.Expired);
                logger.MessageWithoutEffect(typeof(T).Name, message.BallotId, ReasonCode.Expired, "The ballot was erased.");
                return;
            }
            message = new BallotRedaction(before.Opening).Message(message);
        }
        using var span = SagaSpan.Start(
            Wire.BallotsEndpoint,
            context.Message,
            cause,
            context.Saga.TraceParent,
            ("coordination.ballot_id", context.Saga.CorrelationId)
        );
        var now = await clock.NowWithinAsync(work, context.CancellationToken);
        var sender = SenderProof.Of(context);
        var stops = await reach.OfAsync(BallotClock.Of(before, context.Saga), isTimeUp: true, context.CancellationToken);
        var ballot = BallotClock.After(before, stops, now);
        var decision = BallotClock.Waits(before, ballot, message, now) ?? BallotRules.Decide(ballot, message, sender, now);
        if (decision.Refusal is { } reason)
        {
            metrics.Refused(typeof(T).Name, reason);
            // Nobody would look into the record for a forged or invalid vote, and the sender of an answer may not read its refusal.
            var isInvalid = reason == ReasonCode.ContractInvalid && message is not BallotTimerDue;
            if (isInvalid || message is AnswerBallot || reason is ReasonCode.UnregisteredSender or ReasonCode.SenderMismatch)
                logger.MessageRefused(
                    message is CastVote vote ? $"The vote of '{vote.Voter}'" : typeof(T).Name,
                    sender.User ?? "no broker user",
                    context.Saga.CorrelationId,
                    reason,
                    decision.RefusalDetail
                );
            else
                logger.MessageWithoutEffect(typeof(T).Name, context.Saga.CorrelationId, reason, decision.RefusalDetail);
        }
        if (before.Status == BallotStatus.Voting && decision.Next.Status != BallotStatus.Voting)
            await WithdrawAsync(work, before, decision.Next, context.Saga.Tenant, context.CancellationToken);
        Carry(decision, before, context.Saga, work, cause, now, stops?.AreInForce(now) is true ? BallotClock.Pause : TimeSpan.Zero);
    }

    /// <summary>Nobody begins to think about what is decided.</summary>
    private async ValueTask WithdrawAsync(
        IUnitOfWork work,
        BallotState before,
        BallotState next,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        if (attempts is null)
            return;
        var open = new List<AttemptKey>();
        foreach (var voter in before.Awaited.Where(voter => !next.HasReplied(voter)))
        {
            if (await attempts.AreClaimedAsync(work, voter, cancellationToken))
                open.Add(new AttemptKey(next.Opening.BallotId, VoteStep.Of(next.Round, voter), 1, Compensating: false, voter, tenant));
        }
        attempts.Refuse(work, open, next.Opening.Deadline);
    }

    /// <summary>Handles a message whose ballot is not stored. A run also cancels a ballot that a budget has kept from being opened.</summary>
    internal static Task HandleMissingAsync(ConsumeContext<IBallotMessage> context) =>
        context.Message is CancelBallot && Cause(context).RunId is not null && TeamOf(context) is null
            ? Task.CompletedTask
            : throw UnknownBallot(context.Message);

    private static MessageRefusedException UnknownBallot(IBallotMessage message) =>
        new(ReasonCode.ContractInvalid, $"There is no ballot {message.BallotId}.");

    // A ballot of another tenant is none of the sender's business: to it, there is no such ballot.
    private static BallotState OfTenant(BallotSaga saga, IBallotMessage message, Envelope cause) =>
        cause.Tenant == saga.Tenant ? saga.Load() : throw UnknownBallot(message);

    private void Refuse(IUnitOfWork work, Envelope cause, Team? team, Guid ballotId, IReadOnlyList<Problem> problems)
    {
        store.Refused(work, ballotId, cause, team, problems);
        mail.Refused(work, cause, ballotId, problems);
        metrics.Refused(nameof(OpenBallot), problems[0].Code);
        logger.BallotRefused(ballotId, problems[0].Code, problems.Count, problems[0].Message);
    }

    private const int MinimumHops = 3;

    private static readonly Problem[] WasErased =
    [
        new()
        {
            Code = ReasonCode.IdempotencyConflict,
            Path = "ballotId",
            Message = "The ballot or its run was erased; use a new id for a new ballot.",
        },
    ];

    private void Carry(
        BallotDecision decision,
        BallotState? before,
        BallotSaga saga,
        IUnitOfWork work,
        Envelope cause,
        DateTimeOffset now,
        TimeSpan pause
    )
    {
        saga.Store(decision.Next, isRefusal: decision.Refusal is not null);
        store.Post(work, saga, decision);
        mail.Post(work, saga, before, decision, cause, now, pause);
        if (decision.Next.Status == BallotStatus.Decided && before?.Status != BallotStatus.Decided)
            logger.BallotDecided(saga.CorrelationId, saga.Outcome, saga.Option ?? "none", saga.DecidedBy);
        if (decision.Next.Status == BallotStatus.People && before?.Status != BallotStatus.People)
            logger.PeopleAsked(saga.CorrelationId, saga.People ?? 1, saga.EndsAt, saga.Outcome);
        if (before?.Status == BallotStatus.Voting && decision.Next is { Status: not BallotStatus.Voting } closed)
        {
            foreach (var warning in ObservedFamilies.Of(closed.Opening.Seats.Select(seat => seat.Elector), closed.Votes).Warnings)
                logger.FamiliesShareModel(saga.CorrelationId, warning);
        }
        work.OnCommitted(() => metrics.Moved(before, decision.Next));
        if (before is null)
            work.OnCommitted(() => Failpoint.Hit(Failpoints.BallotCommitted));
        if (before is not null && decision.Next.Votes.Length > before.Votes.Length)
        {
            Failpoint.Hit(Failpoints.VoteTaken);
            work.OnCommitted(() => Failpoint.Hit(Failpoints.VoteCommitted));
        }
        if (decision.Next.Status != before?.Status && before is not null)
        {
            Failpoint.Hit(Failpoints.TallyReached);
            work.OnCommitted(() => Failpoint.Hit(Failpoints.DecisionCommitted));
        }
    }

    private static Team? TeamOf(ConsumeContext context) => context.TryGetPayload<Team>(out var team) ? team : null;

    private static IUnitOfWork Work(ConsumeContext context) =>
        context.TryGetPayload<IUnitOfWork>(out var work)
            ? work
            : throw new InvalidOperationException(
                "A ballot needs a unit of work: host it with AddConsensus, which puts its endpoint into the pipeline."
            );

    private static Envelope Cause(ConsumeContext context) =>
        context.TryGetPayload<Envelope>(out var envelope)
            ? envelope
            : throw new InvalidOperationException("A ballot needs the envelope of its message: its endpoint is missing the guard filter.");
}
