using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Everything the workers write to the log, in sentences a person can read.</summary>
internal static partial class WorkerLog
{
    [LoggerMessage(3001, LogLevel.Debug, "Agent {AgentType} starts step {StepId} of run {RunId}, attempt {Attempt} (epoch {Epoch})")]
    public static partial void AttemptStarted(this ILogger logger, string agentType, string stepId, Guid runId, int attempt, long epoch);

    [LoggerMessage(
        3002,
        LogLevel.Information,
        "Agent {AgentType} ended step {StepId} of run {RunId}, attempt {Attempt}: {Outcome} after {Milliseconds:0} ms"
    )]
    public static partial void AttemptEnded(
        this ILogger logger,
        string agentType,
        string stepId,
        Guid runId,
        int attempt,
        string outcome,
        double milliseconds
    );

    [LoggerMessage(
        3003,
        LogLevel.Warning,
        "Agent {AgentType} failed step {StepId} of run {RunId}, attempt {Attempt}: {Class} {Reason} {Detail} (incident {IncidentId})"
    )]
    public static partial void StepFailed(
        this ILogger logger,
        Exception? exception,
        string agentType,
        string stepId,
        Guid runId,
        int attempt,
        string @class,
        string reason,
        string? detail,
        string incidentId
    );

    [LoggerMessage(
        3004,
        LogLevel.Error,
        "Step {StepId} of run {RunId}, attempt {Attempt} of agent {AgentType} was aborted by an error in the worker itself"
    )]
    public static partial void AttemptBroken(
        this ILogger logger,
        Exception exception,
        string agentType,
        string stepId,
        Guid runId,
        int attempt
    );

    [LoggerMessage(
        3005,
        LogLevel.Warning,
        "Agent {AgentType} is still executing step {StepId} of run {RunId} although its cancellation token has fired ({Cause}); the worker has ended the attempt, but its slot stays occupied until the agent returns or the process is restarted"
    )]
    public static partial void AgentIgnoresToken(this ILogger logger, string agentType, string stepId, Guid runId, StopCause cause);

    [LoggerMessage(3006, LogLevel.Warning, "The result of step {StepId} of run {RunId} could not be stored; retrying in {Milliseconds} ms")]
    public static partial void AnswerPostponed(this ILogger logger, Exception exception, string stepId, Guid runId, double milliseconds);

    [LoggerMessage(
        3007,
        LogLevel.Information,
        "Agent {AgentType} releases step {StepId} of run {RunId} because this process is shutting down"
    )]
    public static partial void HandedBack(this ILogger logger, string agentType, string stepId, Guid runId);

    [LoggerMessage(
        3008,
        LogLevel.Warning,
        "Step {StepId} of run {RunId} could not be released; another worker will take it over when its lease expires"
    )]
    public static partial void HandBackFailed(this ILogger logger, Exception exception, string stepId, Guid runId);

    [LoggerMessage(3047, LogLevel.Warning, "Step {StepId} of run {RunId} could not draw a fencing token, so the worker releases its claim")]
    public static partial void TokenNotDrawn(this ILogger logger, Exception exception, string stepId, Guid runId);

    [LoggerMessage(3009, LogLevel.Warning, "A progress report of step {StepId} of run {RunId} could not be stored")]
    public static partial void ProgressLost(this ILogger logger, Exception exception, string stepId, Guid runId);

    [LoggerMessage(
        3010,
        LogLevel.Warning,
        "FENCED: agent {AgentType} lost its claim on step {StepId} of run {RunId} (epoch {Epoch}); its result is discarded, and another worker continues the step"
    )]
    public static partial void Fenced(this ILogger logger, string agentType, string stepId, Guid runId, long epoch);

    [LoggerMessage(3011, LogLevel.Warning, "The leases of {Count} running attempts could not be renewed; trying again")]
    public static partial void RenewFailed(this ILogger logger, Exception exception, int count);

    [LoggerMessage(3012, LogLevel.Warning, "Polling for claims of agent {AgentType} to take over failed; trying again")]
    public static partial void RecoveryFailed(this ILogger logger, Exception exception, string agentType);

    [LoggerMessage(
        3013,
        LogLevel.Information,
        "Agent {AgentType} takes over step {StepId} of run {RunId} (epoch {Epoch}, {Crashes} workers lost so far)"
    )]
    public static partial void TakenOver(this ILogger logger, string agentType, string stepId, Guid runId, long epoch, int crashes);

    [LoggerMessage(3048, LogLevel.Debug, "Agent {AgentType} takes step {StepId} of run {RunId} from the stored claims")]
    public static partial void TakenFromBacklog(this ILogger logger, string agentType, string stepId, Guid runId);

    [LoggerMessage(3041, LogLevel.Error, "No agent of this process can work: {Fault}. Work resumes automatically once that is fixed")]
    public static partial void CannotWork(this ILogger logger, string fault);

    [LoggerMessage(3014, LogLevel.Debug, "{Count} old claims were deleted")]
    public static partial void ClaimsCleaned(this ILogger logger, int count);

    [LoggerMessage(3015, LogLevel.Warning, "Deleting old claims failed; trying again later")]
    public static partial void CleanFailed(this ILogger logger, Exception exception);

    [LoggerMessage(3016, LogLevel.Information, "{Count} claims left by the previous process are available again")]
    public static partial void ReleasedAtStart(this ILogger logger, int count);

    [LoggerMessage(3017, LogLevel.Warning, "The claims left by the previous process could not be released; trying again")]
    public static partial void ReleaseAtStartFailed(this ILogger logger, Exception exception);

    [LoggerMessage(
        3018,
        LogLevel.Information,
        "Stopping: {Count} attempts may finish within {Seconds} s, after which they are released to other workers"
    )]
    public static partial void Stopping(this ILogger logger, int count, double seconds);

    [LoggerMessage(
        3019,
        LogLevel.Debug,
        "Step {StepId} of run {RunId}, attempt {Attempt} of agent {AgentType} was dispatched twice; the duplicate command is ignored"
    )]
    public static partial void AlreadyClaimed(this ILogger logger, string agentType, string stepId, Guid runId, int attempt);

    [LoggerMessage(
        3020,
        LogLevel.Debug,
        "Agent {AgentType} has no free slot for step {StepId} of run {RunId}; the attempt is queued for any worker"
    )]
    public static partial void StoredForAnyone(this ILogger logger, string agentType, string stepId, Guid runId);

    [LoggerMessage(
        3032,
        LogLevel.Information,
        "Steps of agent {AgentType} are queued because all its {Slots} slots in this process are occupied. If they mostly wait, for example for a model, raise AgentOptions.Concurrency. This is logged once"
    )]
    public static partial void SlotsAreFull(this ILogger logger, string agentType, int slots);

    [LoggerMessage(
        3049,
        LogLevel.Warning,
        "Turns of conversations with agent {AgentType} are waiting, because all its {Slots} slots in this process are occupied. Raise the agent's option Concurrency (concurrency in Python and TypeScript), or add a worker. This is logged at most once a minute"
    )]
    public static partial void TurnsWaitForSlots(this ILogger logger, string agentType, int slots);

    [LoggerMessage(3021, LogLevel.Warning, "The agent types could not be announced; trying again")]
    public static partial void AnnounceFailed(this ILogger logger, Exception exception);

    [LoggerMessage(
        3022,
        LogLevel.Warning,
        "The journal of step {StepId} of run {RunId} could not be written; the step is blocked until the write succeeds, retrying in {Pause} ms"
    )]
    public static partial void JournalPostponed(this ILogger logger, Exception exception, string stepId, Guid runId, double pause);

    [LoggerMessage(
        3023,
        LogLevel.Warning,
        "Effect {Tool} ({Scope}) call {Call} failed with {Code}: {Detail}; the next call is made in {Delay} ms"
    )]
    public static partial void EffectRetried(
        this ILogger logger,
        Exception exception,
        string tool,
        LoggedScope scope,
        int call,
        string code,
        string? detail,
        double delay
    );

    [LoggerMessage(3024, LogLevel.Warning, "Effect {Tool} ({Scope}) did not succeed after {Calls} calls: {Code}: {Detail}")]
    public static partial void EffectFailed(
        this ILogger logger,
        Exception? exception,
        string tool,
        LoggedScope scope,
        int calls,
        string code,
        string? detail
    );

    [LoggerMessage(
        3025,
        LogLevel.Warning,
        "Effect {Tool} ({Scope}) is in doubt: a person must confirm whether it happened (question {QuestionId})"
    )]
    public static partial void EffectInDoubt(this ILogger logger, string tool, LoggedScope scope, string questionId);

    [LoggerMessage(3026, LogLevel.Information, "Effect {Tool} ({Scope}) succeeded after {Calls} calls (degraded)")]
    public static partial void EffectDegraded(this ILogger logger, string tool, LoggedScope scope, int calls);

    [LoggerMessage(
        3027,
        LogLevel.Warning,
        "The retry budget of backend {Backend} could not be read; no call is retried until it can be read"
    )]
    public static partial void RetryBudgetUnknown(this ILogger logger, Exception exception, string backend);

    [LoggerMessage(
        3028,
        LogLevel.Warning,
        "Voter {AgentType} could not vote in round {Round} of ballot {BallotId}: {Class} {Reason} {Detail} (incident {IncidentId})"
    )]
    public static partial void VoteFailed(
        this ILogger logger,
        string agentType,
        Guid ballotId,
        int round,
        string @class,
        string reason,
        string? detail,
        string incidentId
    );

    [LoggerMessage(
        3033,
        LogLevel.Warning,
        "Voter {AgentType} chose none of the options of ballot {BallotId}, which are case-sensitive: {Options}"
    )]
    public static partial void VoteHasNoOption(this ILogger logger, string agentType, Guid ballotId, string options);

    [LoggerMessage(3029, LogLevel.Debug, "Effect {Tool} ({Scope}) was replayed: its recorded result is returned without a new call")]
    public static partial void EffectReplayed(this ILogger logger, string tool, LoggedScope scope);

    [LoggerMessage(
        3030,
        LogLevel.Information,
        "Agent {AgentType} leaves step {StepId} of run {RunId} to a worker with contract '{Contract}' or definition '{Definition}'"
    )]
    public static partial void LeftToAnother(
        this ILogger logger,
        string agentType,
        string stepId,
        Guid runId,
        string? contract,
        string? definition
    );

    [LoggerMessage(3031, LogLevel.Warning, "The worker could not check its running attempts for cancellation; trying again")]
    public static partial void CancelWatchFailed(this ILogger logger, Exception exception);

    [LoggerMessage(3042, LogLevel.Information, "Agent {AgentType} suspended step {StepId} of run {RunId}, which {Note}")]
    public static partial void Resting(this ILogger logger, string agentType, string stepId, Guid runId, string note);

    [LoggerMessage(
        3043,
        LogLevel.Error,
        "Effect {Tool} of step {StepId} of run {RunId} succeeded, but its result of {Bytes} bytes could not be stored; the journal records the effect without a result"
    )]
    public static partial void ResultNotKept(this ILogger logger, Exception exception, string? tool, string stepId, Guid runId, int bytes);

    [LoggerMessage(
        3249,
        LogLevel.Warning,
        "A replay will not skip to checkpoint {Checkpoint}, because the call {Call} had not ended. Await or cancel it before KeepAsync"
    )]
    public static partial void CheckpointNotUsed(this ILogger logger, string checkpoint, string call);

    [LoggerMessage(
        3253,
        LogLevel.Warning,
        "A replay will not skip to checkpoint {Checkpoint}, because the code before it changes the conversation's history. Change it after the last KeepAsync"
    )]
    public static partial void CheckpointAfterMessages(this ILogger logger, string checkpoint);

    [LoggerMessage(3250, LogLevel.Warning, "The step's replay may differ from its history. {Difference}")]
    public static partial void ReplayDiverged(this ILogger logger, string difference);

    [LoggerMessage(3251, LogLevel.Warning, "{Problem}")]
    public static partial void CheckFailed(this ILogger logger, string problem);

    [LoggerMessage(
        3260,
        LogLevel.Error,
        "Effect {Tool} must happen at most once, but its call has sent a {Method} request to {Host} again after an unknown outcome. "
            + "A retry handler, such as AddStandardResilienceHandler, or an SDK repeats it. Add EffectHttpHandler to that HttpClient as its last handler"
    )]
    public static partial void RequestResent(this ILogger logger, string tool, string method, string? host);

    [LoggerMessage(
        3261,
        LogLevel.Error,
        "Agent {AgentType} cannot be created, because its dependency {Dependency} is not registered. Its steps will fail"
    )]
    public static partial void DependencyMissing(this ILogger logger, string agentType, string? dependency);

    [LoggerMessage(
        3262,
        LogLevel.Warning,
        "This embedded program has agents and hosts no runs, so they get no steps. Call AddRuns() in AddCoordination"
    )]
    public static partial void RunsNotHosted(this ILogger logger);

    [LoggerMessage(
        3248,
        LogLevel.Warning,
        "Step {StepId} of run {RunId} skipped message {MessageId} named {Name}: its payload does not fit {Type}"
    )]
    public static partial void MessageSkipped(this ILogger logger, string messageId, string name, string stepId, Guid runId, string type);
}

/// <summary>The scope of an effect in a log message. Model calls and tools without a scope have an empty one.</summary>
internal readonly record struct LoggedScope(string Value)
{
    public static implicit operator LoggedScope(string value) => new(value);

    public override string ToString() => Value.Length == 0 ? "no scope" : Value;
}
