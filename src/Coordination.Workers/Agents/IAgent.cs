namespace Coordination.Workers;

/// <summary>
/// Executes the steps of one agent type. Register it with <c>services.AddAgent&lt;TAgent&gt;(contract)</c>. The worker creates a new instance, in its
/// own dependency injection scope, for every attempt.
/// </summary>
/// <typeparam name="TInput">Read from the step's JSON input by strict rules: unknown, missing and null members are refused.</typeparam>
/// <typeparam name="TOutput">Becomes the step's JSON output, at most 8 MB. The worker stores an output above 192 KB outside the message.</typeparam>
public interface IAgent<TInput, TOutput>
{
    /// <summary>
    /// Executes the step. It may be called again for the same step, in another process, after a crash or a retry, so guard side effects with
    /// <see cref="AgentContext.EffectKey"/>. Return soon after <paramref name="cancellationToken"/> fires: the result is no longer needed.
    /// </summary>
    Task<TOutput> ExecuteAsync(TInput input, AgentContext context, CancellationToken cancellationToken);
}

/// <summary>An agent that can compensate the steps that it has completed.</summary>
public interface ICompensatingAgent<TInput, TOutput> : IAgent<TInput, TOutput>
{
    /// <summary>Compensates a completed step, given its input and output. It may be called again after a crash, so it must be idempotent.</summary>
    Task CompensateAsync(TInput input, TOutput output, AgentContext context, CancellationToken cancellationToken);
}

/// <summary>An agent that releases what a step has reserved if that step is cancelled, expires or fails. A <c>finally</c> block cannot do that.</summary>
/// <typeparam name="TInput">The input of the agent's steps.</typeparam>
public interface ICleanUpAgent<TInput>
{
    /// <summary>
    /// Cleans up a step that has made effects and has ended without a result. It is replayed and retried like a compensation, so make every side effect through
    /// <paramref name="context"/>.
    /// </summary>
    /// <param name="input">The step's input.</param>
    /// <param name="effects">What the step has done, or may have done.</param>
    /// <param name="context">The clean-up's own context. Its effects have other keys than the step's.</param>
    /// <param name="cancellationToken">Stops this attempt of the clean-up. The step's cancellation does not fire it.</param>
    Task CleanUpAsync(TInput input, PerformedEffects effects, AgentContext context, CancellationToken cancellationToken);
}
