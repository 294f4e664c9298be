using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Opens the effect session of an attempt.</summary>
internal sealed class EffectSessions(
    IUnitOfWorkFactory units,
    JournalStore journal,
    JournalReader reader,
    EffectStore effects,
    DecisionStore decisions,
    BodyStore bodies,
    IRetryBudgets budgets,
    CallTimes times,
    WorkerIdentity identity,
    WorkerMetrics metrics,
    WorkerOptions options,
    KnownStops stops,
    AnsweringModels models,
    TimeProvider time,
    Func<double> jitter,
    ILoggerFactory loggers
)
{
    public EffectSession Open(Attempt attempt)
    {
        var claim = attempt.Claim;
        var logger = loggers.CreateLogger($"Coordination.Agents.{attempt.Agent.Type}");
        return new EffectSession(
            new SessionSettings
            {
                Order = claim.Order,
                AgentType = attempt.Agent.Type,
                Tenant = claim.Envelope.Tenant,
                Definition = attempt.Agent.Definition,
                ContinuesFrom = [.. attempt.Agent.Options.ContinuesFrom],
                Epoch = claim.Epoch,
                Worker = identity.Owner,
                Deadline = claim.ClaimedAt + StepExecutor.Limit(claim.Order, claim.Envelope, claim.ClaimedAt),
                StoodAsync = () => stops.StoodAsync(claim.Places + claim.HeldPlaces, claim.ClaimedAt),
                DeadlineIsOfRun =
                    claim.Envelope.Deadline is { } end && end <= claim.ClaimedAt + TimeSpan.FromMilliseconds(claim.Order.TimeoutMs),
                OutageAllowance = options.OutageAllowance,
                HasSlot = true,
                Stop = attempt.Stopped,
                StopCause = () => attempt.Cause,
                KeepPrompts = attempt.Agent.Options.KeepPrompts,
                TokenBudget = claim.Envelope.Budget?.Tokens,
                Answers = (claim.Order as CarryOutOrder)?.Answers ?? CarryOutOrder.NoAnswers,
                Budgets = budgets,
                Times = times,
                Metrics = metrics,
                Time = time,
                Jitter = jitter,
                Logger = logger,
            },
            new ClaimJournal(attempt, units, journal, reader, effects, decisions, bodies, stops, models, time, jitter, logger)
        )
        {
            // A ballot requests a vote again after an extension, perhaps after its first claim has been deleted.
            MayHaveHistory = claim.Epoch > 1 || claim.Order.Attempt > 1 || claim.Order is not CarryOutOrder,
        };
    }
}
