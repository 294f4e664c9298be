using System.Data.Common;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

// Runs that are submitted by a contract, in the application's transaction.
public sealed partial class RunClient
{
#pragma warning disable RS0026 // The first two parameters are required, and decide between the overloads.
    /// <summary>
    /// Stores the submission of a run of one step in the application's transaction, as
    /// <see cref="SubmitInTransactionAsync(DbTransaction, RunPlan, SubmitOptions, CancellationToken)"/> does.
    /// </summary>
    /// <param name="transaction">An open transaction of Npgsql or Microsoft.Data.Sqlite.</param>
    /// <param name="agent">The contract of the agent. Its agent type is also the name of the plan and the id of the step.</param>
    /// <param name="input">The agent's input.</param>
    /// <param name="options">The idempotency key, labels and other settings of the submission.</param>
    /// <param name="plan">Sets the run's deadline, budget or locks.</param>
    /// <param name="cancellationToken">Is checked between statements.</param>
    /// <returns>The run. Wait for it, or cancel it, only after the commit.</returns>
    /// <exception cref="ArgumentException">The plan cannot run, or <paramref name="plan"/> adds a step.</exception>
    /// <exception cref="InvalidOperationException">The transaction cannot be used, or the run was submitted before with another input.</exception>
    public Task<RunHandle<TOutput>> SubmitInTransactionAsync<TInput, TOutput>(
        DbTransaction transaction,
        AgentContract<TInput, TOutput> agent,
        TInput input,
        SubmitOptions? options = null,
        Action<PlanBuilder>? plan = null,
        CancellationToken cancellationToken = default
    ) => SubmitOneStepAsync(agent, input, options, plan, built => SubmitInTransactionAsync(transaction, built, options, cancellationToken));

    /// <summary>Stores the submission of a run of one step in the transaction that is open on this connection.</summary>
    /// <inheritdoc cref="SubmitInTransactionAsync{TInput, TOutput}(DbTransaction, AgentContract{TInput, TOutput}, TInput, SubmitOptions, Action{PlanBuilder}, CancellationToken)"/>
    public Task<RunHandle<TOutput>> SubmitInTransactionAsync<TInput, TOutput>(
        DbConnection connection,
        AgentContract<TInput, TOutput> agent,
        TInput input,
        SubmitOptions? options = null,
        Action<PlanBuilder>? plan = null,
        CancellationToken cancellationToken = default
    ) => SubmitOneStepAsync(agent, input, options, plan, built => SubmitInTransactionAsync(connection, built, options, cancellationToken));

    /// <summary>Stores the submission of a run of one step in the current transaction of an EF Core context. It does not save the context's changes.</summary>
    /// <inheritdoc cref="SubmitInTransactionAsync{TInput, TOutput}(DbTransaction, AgentContract{TInput, TOutput}, TInput, SubmitOptions, Action{PlanBuilder}, CancellationToken)"/>
    public Task<RunHandle<TOutput>> SubmitInTransactionAsync<TInput, TOutput>(
        DbContext context,
        AgentContract<TInput, TOutput> agent,
        TInput input,
        SubmitOptions? options = null,
        Action<PlanBuilder>? plan = null,
        CancellationToken cancellationToken = default
    ) => SubmitOneStepAsync(agent, input, options, plan, built => SubmitInTransactionAsync(context, built, options, cancellationToken));
#pragma warning restore RS0026
}
