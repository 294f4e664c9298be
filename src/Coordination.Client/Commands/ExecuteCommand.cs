using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The command to execute a step.</summary>
internal sealed record ExecuteCommand : StepCommand
{
    public required JsonElement Input { get; init; }

    /// <summary>What people have answered, by question.</summary>
    public IReadOnlyDictionary<string, JsonElement> Answers { get; init; } = NoAnswers;

    /// <summary>The decision that allows the step.</summary>
    public DecisionToken? Decision { get; init; }

    /// <summary>The plan's retry policy; null if it has none.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <inheritdoc cref="ExecuteStep.Budgeted"/>
    public bool? Budgeted { get; init; }

    /// <inheritdoc cref="ExecuteStep.LockTemplates"/>
    public IReadOnlyList<string>? LockTemplates { get; init; }

    /// <inheritdoc cref="ExecuteStep.HoldLeftMs"/>
    public long? HoldLeftMs { get; init; }

    /// <inheritdoc cref="ExecuteStep.RenewsTimeout"/>
    public bool? RenewsTimeout { get; init; }

    /// <inheritdoc cref="ExecuteStep.WorkLeftMs"/>
    public long? WorkLeftMs { get; init; }

    public static ExecuteCommand From(ExecuteStep message) =>
        new()
        {
            RunId = message.RunId,
            StepId = message.StepId,
            Attempt = message.Attempt,
            AgentType = message.AgentType,
            Contract = message.Contract,
            Input = message.Input,
            OmittedInput = message.OmittedInput,
            TimeoutMs = message.TimeoutMs,
            FencingToken = message.FencingToken,
            Records = message.Records,
            Priority = message.Priority,
            FairnessKey = message.FairnessKey,
            RootRunId = message.RootRunId,
            Continuation = message.Continuation,
            RunRequest = message.Request,
            Answers = message.Answers ?? NoAnswers,
            Decision = message.Decision is { } decision ? new DecisionToken(decision.BallotId, decision.Option) : null,
            Retry = message.Retry,
            Budgeted = message.Budgeted,
            LockTemplates = message.LockTemplates,
            HoldLeftMs = message.HoldLeftMs,
            RenewsTimeout = message.RenewsTimeout,
            WorkLeftMs = message.WorkLeftMs,
        };

    public static readonly IReadOnlyDictionary<string, JsonElement> NoAnswers = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
}
