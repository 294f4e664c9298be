using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The ambient step of the calling agent code. Runs that this code submits become children of the step's run.</summary>
internal static class CurrentStep
{
    private static readonly AsyncLocal<StepCaller?> Current = new();

    /// <summary>Null outside agents. The value flows to callees, never back to callers.</summary>
    public static StepCaller? Value
    {
        get => Current.Value;
        set => Current.Value = value;
    }

    /// <inheritdoc cref="StepCaller.FlushAsync"/>
    public static Task FlushAsync() => Value?.FlushAsync() ?? Task.CompletedTask;

    /// <summary>
    /// Keeps an agent from falling back after a refused submission, because a replay would submit again and so do the work twice. An enclosing effect
    /// records its own outcome.
    /// </summary>
    public static void Refused(Exception refusal)
    {
        if (Value is { } step && step.CurrentEffect() is null)
        {
            step.EndAttempt?.Invoke(refusal);
        }
    }

    /// <summary>Returns a new id, which a replay gets again if the step has a history.</summary>
    public static Guid NewId() => Value?.History?.NewId() ?? Guid.CreateVersion7();

    /// <summary>Sends a command. In a step with a history, it is sent once and gets a recorded id. Elsewhere the id is null.</summary>
    public static Task<T> OnceAsync<T>(string name, object arguments, Func<Guid?, Task<T>> send, CancellationToken cancellationToken) =>
        Value?.History?.OnceAsync(name, arguments, id => send(id), cancellationToken) ?? send(null);

    /// <summary>Returns the named tenant, or else the current step's tenant, or else the default tenant.</summary>
    /// <exception cref="ArgumentException">The name is invalid. The message would become a dead letter, and the caller would not notice.</exception>
    public static string TenantOf(string? named)
    {
        var tenant = named ?? Value?.Cause.Tenant ?? Envelope.DefaultTenant;
        return tenant.Length is >= 1 and <= 64 && tenant.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            ? tenant
            : throw new ArgumentException(
                $"'{tenant}' is not a valid tenant name. Use 1 to 64 characters from a-z, 0-9 and '-'.",
                nameof(named)
            );
    }
}

/// <summary>Records a client's commands in the history of the calling step.</summary>
internal interface IStepCommands
{
    Guid NewId();

    Task<T> OnceAsync<T>(string name, object arguments, Func<Guid, Task<T>> send, CancellationToken cancellationToken);
}

/// <summary>A step that is being executed.</summary>
/// <param name="RunId">Its run.</param>
/// <param name="StepId">Its id.</param>
/// <param name="AgentType">The agent type that executes it.</param>
/// <param name="Cause">The envelope of its command.</param>
internal sealed record StepCaller(Guid RunId, string StepId, string AgentType, Envelope Cause)
{
    /// <inheritdoc cref="StepCommand.RunIdOfKeys"/>
    public Guid RunIdOfKeys { get; init; } = RunId;

    /// <summary>Its run's fairness key, which a detached run inherits.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>Returns the key of the effect inside which the calling code runs, if any.</summary>
    public Func<string?> CurrentEffect { get; init; } = () => null;

    /// <summary>Commits the times, ids and random numbers that the step has taken. A submission may contain them, and a replay must make the same one.</summary>
    public Func<Task> FlushAsync { get; init; } = () => Task.CompletedTask;

    /// <summary>Returns the id of a message that the step is about to send: the given one, or one that a replay gets again. Null without a journal.</summary>
    public Func<string?, string>? MessageId { get; init; }

    /// <summary>Reports a problem that a correct program can also cause. Null without a journal.</summary>
    public Action<CheckProblem>? WarnOrRefuse { get; init; }

    /// <summary>Ends the attempt with a refusal that the journal does not record, even if the agent catches it. Null without a journal.</summary>
    public Action<Exception>? EndAttempt { get; init; }

    /// <summary>Null for a step without a history.</summary>
    public IStepCommands? History { get; init; }

    public RunOrigin Origin =>
        new()
        {
            RunId = RunId,
            StepId = StepId,
            EffectKey = CurrentEffect(),
        };

    public RunParent Asks(string? call) =>
        new()
        {
            RunId = RunId,
            StepId = StepId,
            Call = call,
        };
}
