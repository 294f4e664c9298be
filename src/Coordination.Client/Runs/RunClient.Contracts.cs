using Coordination.Contracts;

namespace Coordination.Workers;

// Runs that are submitted by a contract.
public sealed partial class RunClient
{
    internal ClientChecks Checks { get; init; } = ClientChecks.Default;

#pragma warning disable RS0026 // The first parameter is required, and no other overload accepts its type.
    /// <summary>Submits a run of one step, as <see cref="SubmitAsync(Contracts.V1.RunPlan, SubmitOptions, CancellationToken)"/> does.</summary>
    /// <param name="agent">The contract of the agent. Its agent type is also the name of the plan and the id of the step.</param>
    /// <param name="input">The agent's input.</param>
    /// <param name="options">The idempotency key, labels and other settings of the submission.</param>
    /// <param name="plan">Sets the run's deadline, budget or locks: <c>plan => plan.Within(TimeSpan.FromDays(30)).Budget(usd: 5)</c>.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">The plan cannot run, or <paramref name="plan"/> adds a step.</exception>
    /// <exception cref="InvalidOperationException">The run was submitted before with another input, or the database is not set up.</exception>
    public Task<RunHandle<TOutput>> SubmitAsync<TInput, TOutput>(
        AgentContract<TInput, TOutput> agent,
        TInput input,
        SubmitOptions? options = null,
        Action<PlanBuilder>? plan = null,
        CancellationToken cancellationToken = default
    ) => SubmitOneStepAsync(agent, input, options, plan, built => SubmitAsync(built, options, cancellationToken));

    /// <summary>Waits until the run has ended, and returns its output.</summary>
    /// <remarks>The returned run's <see cref="RunInfo.Missing"/> says if a member of the output seems to be renamed. Under strict checks, the call throws instead.</remarks>
    /// <exception cref="RunFailure">The run ended without completing.</exception>
    /// <exception cref="TimeoutException">The timeout elapsed, or the run cannot start because its submission is a dead letter.</exception>
    /// <exception cref="InvalidOperationException">The run has another input or several outputs, or its output is not a <typeparamref name="TOutput"/>.</exception>
    public async Task<RunOutput<TOutput>> WaitAsync<TOutput>(
        RunHandle<TOutput> run,
        TimeSpan timeout,
        CancellationToken cancellationToken = default
    )
    {
        var ended = await WaitAsync(run.RunId, timeout, cancellationToken).ConfigureAwait(false);
        if (run.PlanHash is { } own && (ended.PlanHash ?? own) != own)
        {
            throw new InvalidOperationException($"This submission was not accepted, and run {run.RunId} has another submitter's input.");
        }

        return ended is { Status: "completed", ErasedAt: null } ? new(ended.OnlyOutput<TOutput>(), ended) : throw new RunFailure(ended);
    }
#pragma warning restore RS0026

    private static async Task<RunHandle<TOutput>> SubmitOneStepAsync<TInput, TOutput>(
        AgentContract<TInput, TOutput> agent,
        TInput input,
        SubmitOptions? options,
        Action<PlanBuilder>? plan,
        Func<Contracts.V1.RunPlan, Task<Guid>> submit
    )
    {
        var built = PlanBuilder.OneStep(agent, input, plan);
        // A replay gets the run of its step's history, whose plan may lack optional members of this one.
        var isNamed = CurrentStep.Value is null && options is { RunId: not null } or { IdempotencyKey: not null };
        return new(await submit(built).ConfigureAwait(false)) { PlanHash = isNamed ? SubmissionBuilder.HashOf(built) : null };
    }
}
