using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Opens the effect session of an attempt.</summary>
internal sealed class EffectSessions(
    IUnitOfWorkFactory units,
    ClaimStore claims,
    JournalStore journal,
    JournalReader reader,
    EffectStore effects,
    DecisionStore decisions,
    BodyStore bodies,
    IRetryBudgets budgets,
    CallTimes times,
    WorkerIdentity identity,
    ProgramBuild build,
    WorkerMetrics metrics,
    WorkerOptions options,
    KnownStops stops,
    AnsweringModels models,
    KnownBudgets known,
    BudgetStore charges,
    BackendSync backends,
    BackendMetrics backendMetrics,
    TimeProvider time,
    Func<double> jitter,
    ILoggerFactory loggers,
    StrictChecks? strictChecks = null,
    ReleaseDefaults? defaults = null,
    KeptExecutions? kept = null
)
{
    /// <summary>Fewer requests cost less to load than to index.</summary>
    private const int MinRequestsPerIndex = 128;

    private readonly QuietTimes quietTimes = new();
    private readonly JournalCache cache = new();

    public EffectSession Open(Attempt attempt, out IClaimRetries database)
    {
        var claim = attempt.Claim;
        var logger = loggers.CreateLogger($"Coordination.Agents.{attempt.Agent.Type}");
        var records = new ClaimJournal(
            attempt,
            units,
            journal,
            reader,
            cache,
            effects,
            decisions,
            bodies,
            stops,
            models,
            time,
            jitter,
            logger
        );
        database = records;
        var budget = new BudgetGate(claim, known, charges, records, time, jitter);
        var workLeft = MoreWork.Left(claim);
        return new EffectSession(
            new SessionSettings
            {
                Command = claim.Command,
                AgentType = attempt.Agent.Type,
                Tenant = claim.Envelope.Tenant,
                Definition = attempt.Agent.JournaledDefinition,
                ContinuesFrom = attempt.Agent.ContinuedDefinitions,
                UnguardedTools = attempt.Agent.Options.UnguardedIfContained,
                IsPureTool = attempt.Agent.Options.IsPureTool,
                DefaultsOfNewStep = defaults ?? ReleaseDefaults.Original,
                KnownDefaults = attempt.Agent.KnownDefaults,
                Epoch = claim.Epoch,
                Worker = identity.Owner,
                Build = build.Name,
                Deadline = claim.ClaimedAt + StepExecutor.Limit(claim.Command, claim.Envelope, claim.ClaimedAt),
                PauseDurationAsync = () => stops.PauseDurationAsync(claim.Scopes + claim.PausedScopes, claim.ClaimedAt),
                RunDeadline = claim.Envelope.Deadline,
                LocksEndAt = claim.Command is ExecuteCommand { HoldLeftMs: { } left } ? claim.Envelope.SentAt.AddMilliseconds(left) : null,
                DeadlineIsOfRun = attempt.EndsWithRun,
                OutageAllowance = options.OutageAllowance,
                WaitForAccountRepair = options.WaitForAccountRepair,
                HasSlot = true,
                WaitInPlace = () => StepExecutor.WaitInPlace(attempt.Agent),
                HalfOfTimeout = claim.ClaimedAt + TimeSpan.FromMilliseconds(claim.Command.TimeoutMs / 2),
                WorkEndsAt = workLeft > TimeSpan.Zero ? claim.ClaimedAt + workLeft : null,
                HasManyCrashes = claim.Command is ExecuteCommand && claim.Crashes * 2 > options.MaxCrashes,
                NeedsPermissionAsync = workLeft <= TimeSpan.Zero ? budget.LacksPeriodicBudgetAsync : null,
                Policy = ReplayPolicies.For(attempt.Agent.Options.ChosenStrictReplay),
                KeepModelAnswers = attempt.Agent.Options.KeepModelAnswers,
                ResponseFormatWithTools = attempt.Agent.Options.ResponseFormatWithTools,
                StrictChecks = strictChecks?.Enabled,
                Replay = () => ReplayOf(attempt),
                Stop = attempt.Stopped,
                Abort = claim.Command is ExecuteCommand ? attempt.Aborted : null,
                StopCause = () => attempt.Cause,
                KeepPrompts = attempt.Agent.Options.KeepPrompts,
                TokenBudget = claim.Envelope.Budget?.Tokens,
                Answers = (claim.Command as ExecuteCommand)?.Answers ?? ExecuteCommand.NoAnswers,
                TraceContent = attempt.Agent.Options.TraceContent,
                LogEffectValues = options.LogEffectValues,
                CleanedUpBy = claim.Command is ExecuteCommand && attempt.Agent.Adapter.CleansUp ? attempt.Agent.Contract : null,
                UndoesEffects = attempt.Agent.Adapter.Undoes,
                LoadStepJournal = token => records.LoadAsync(compensating: false, token),
                ReleaseKept = kept is null ? null : kept.ReleaseBlocking,
                // A kept execution goes on against the whole journal.
                MinRequestsPerIndex = claim.Command is ExecuteCommand && kept is null ? MinRequestsPerIndex : null,
                SuspendsAtEveryCall = options.SuspendsAtEveryCall,
                Gates = [budget],
                Spending = budget,
                Backends = new BackendAccess(backends, backendMetrics, claim.Id, claim.Lane, attempt.Agent.Slots),
                Budgets = budgets,
                Times = times,
                Metrics = metrics,
                Time = time,
                Jitter = jitter,
                Logger = logger,
            },
            records
        )
        {
            // A ballot requests a vote again after an extension, perhaps after its first claim has been deleted.
            MayHaveHistory = claim.Epoch > 1 || claim.Command.Attempt > 1 || claim.Command is not ExecuteCommand,
        };
    }

    private ReplaySettings ReplayOf(Attempt attempt)
    {
        var (runId, stepId) = (attempt.Claim.Command.RunId, attempt.Claim.Command.StepId);
        return new ReplaySettings
        {
            HasFreeSlot = () => attempt.Agent.Slots.Free > 0,
            SentAt = attempt.Claim.Envelope.SentAt,
            IsTransient = error => FailureClassifier.Classify(error, attempt.Agent.Options).Class != Contracts.FailureClass.Permanent,
            QuietTime = length => quietTimes.Of(runId, stepId, length),
            LateCall = (length, quiet) =>
            {
                attempt.HasLateCall = true;
                var resumes = quietTimes.LateCall(runId, stepId, length, quiet);
                _ = resumes ? Detached.Run(() => ResumeAsync(attempt)) : null;
                return resumes;
            },
        };
    }

    /// <summary>Resumes a step once its suspension is stored. If that fails, the step resumes at the end of its wait.</summary>
    private async Task ResumeAsync(Attempt attempt)
    {
        await attempt.Completion;
        await claims.ResumeAsync(attempt.Claim).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
