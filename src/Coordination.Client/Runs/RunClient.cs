using System.Data.Common;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

/// <summary>Submits runs, watches and steers them. Works on the database alone: it accepts work while the broker is down.</summary>
public sealed class RunClient
{
    private readonly IUnitOfWorkFactory units;
    private readonly RunQueries queries;
    private readonly RunResults results;
    private readonly RunSubmissions submissions;
    private readonly RunOrders orders;
    private readonly RunsAgain again;

    /// <summary>Made by the container: <c>services.AddRunClient()</c>.</summary>
    public RunClient(IUnitOfWorkFactory units, EnvelopeFactory envelopes, TimeProvider time)
        : this(units, envelopes, time, new EndsHere()) { }

    internal RunClient(IUnitOfWorkFactory units, EnvelopeFactory envelopes, TimeProvider time, EndsHere here)
    {
        this.units = units;
        queries = new RunQueries(units);
        var bodies = new BodyStore(units);
        results = new RunResults(queries, bodies, time, here);
        submissions = new RunSubmissions(units, envelopes, queries, results, bodies);
        orders = new RunOrders(units, envelopes);
        again = new RunsAgain(units, envelopes, bodies);
    }

    /// <summary>
    /// Stores the submission. It leaves for the run service after the commit; where this process has no bus, the host finds it in the outbox.
    /// Whether the plan is accepted shows in <see cref="WaitAsync"/> or <see cref="GetAsync"/>.
    /// </summary>
    /// <remarks>The submission commits by itself, also inside a <c>TransactionScope</c>. <c>SubmitInTransactionAsync</c> makes it part of your transaction.</remarks>
    /// <returns>The run's id.</returns>
    /// <exception cref="ArgumentException">The plan cannot run, or its inputs have more than 8 MB together.</exception>
    /// <exception cref="InvalidOperationException">
    /// A run of that id was submitted with another plan, or the database is not set up; the message says what to do.
    /// </exception>
    public async Task<Guid> SubmitAsync(RunPlan plan, SubmitOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return await submissions.SubmitAsync(plan, options, cancellationToken);
    }

#pragma warning disable RS0026 // The first parameters are required and of unrelated types, so no call is ambiguous.
    /// <summary>
    /// Stores the submission in the application's transaction on the store's database: the run begins after the application commits, and never if it rolls back. This method
    /// does neither, and when it throws the transaction is as it was.
    /// </summary>
    /// <param name="transaction">An open transaction of Npgsql or Microsoft.Data.Sqlite.</param>
    /// <param name="plan">What to run.</param>
    /// <param name="options">As for <see cref="SubmitAsync"/>.</param>
    /// <param name="cancellationToken">Is checked between statements. Interrupting one could break the application's connection.</param>
    /// <returns>The run's id. Wait for the run, or cancel it, only after the commit.</returns>
    /// <exception cref="ArgumentException">The plan cannot run, or its inputs have more than 8 MB together.</exception>
    /// <exception cref="InvalidOperationException">
    /// The transaction has ended or failed, is read-only, or belongs to another database or provider; a run of that id was submitted with another plan; or the database is
    /// not set up.
    /// </exception>
    public async Task<Guid> SubmitInTransactionAsync(
        DbTransaction transaction,
        RunPlan plan,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(transaction);
        DbConnection connection;
        try
        {
            connection = transaction.Connection ?? throw TransactionRefusal.NotOpen();
        }
        catch (ObjectDisposedException disposed)
        {
            throw TransactionRefusal.NotOpen(disposed);
        }

        return await SubmitInTransactionAsync(connection, plan, options, cancellationToken);
    }

    /// <summary>Stores the submission in the transaction that is open on this connection, for example that of the <c>TransactionScope</c> in which it was opened.</summary>
    /// <inheritdoc cref="SubmitInTransactionAsync(DbTransaction, RunPlan, SubmitOptions, CancellationToken)"/>
    public async Task<Guid> SubmitInTransactionAsync(
        DbConnection connection,
        RunPlan plan,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(plan);
        return await submissions.SubmitInAsync(connection, plan, options, cancellationToken);
    }

    /// <summary>Stores the submission in the current transaction of an EF Core context, or in the <c>TransactionScope</c> around it. It does not save the context's changes.</summary>
    /// <inheritdoc cref="SubmitInTransactionAsync(DbTransaction, RunPlan, SubmitOptions, CancellationToken)"/>
    public async Task<Guid> SubmitInTransactionAsync(
        DbContext context,
        RunPlan plan,
        SubmitOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        // In a scope EF Core closes its connection between statements. Opening it enlists it again.
        await context.Database.OpenConnectionAsync(cancellationToken);
        try
        {
            return await SubmitInTransactionAsync(context.Database.GetDbConnection(), plan, options, cancellationToken);
        }
        finally
        {
            await context.Database.CloseConnectionAsync();
        }
    }
#pragma warning restore RS0026

    /// <summary>Asks to stop a run; with <paramref name="force"/> without waiting for running agents.</summary>
    public async Task CancelAsync(
        Guid runId,
        string requestedBy,
        string? note = null,
        bool force = false,
        CancellationToken cancellationToken = default
    )
    {
        var tenant = await queries.TenantAsync(runId, cancellationToken);
        await using var work = units.Create();
        // A submission that is still on its way must not be overtaken.
        orders.Cancel(work, runId, tenant ?? Envelope.DefaultTenant, requestedBy, note, force, urgent: tenant is not null);
        await work.CommitAsync(cancellationToken);
        Failpoint.Hit(Failpoints.Accepted);
    }

    /// <summary>
    /// Has undone what a run left that ended early, where doubt about its pivot or a failure of the undoing had stopped that. The run stays as it ended.
    /// </summary>
    public async Task UndoAsync(Guid runId, string requestedBy, string? note = null, CancellationToken cancellationToken = default)
    {
        await PeopleRight.RequireAsync(units, cancellationToken);
        await using var work = units.Create();
        orders.Undo(work, runId, await TenantAsync(runId, cancellationToken), requestedBy, note);
        await work.CommitAsync(cancellationToken);
    }

    /// <summary>The questions that steps wait with, up to a thousand, the oldest run first. A team's user may not read them.</summary>
    /// <param name="runId">Only of this run; null: of all.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<IReadOnlyList<OpenQuestion>> GetQuestionsAsync(Guid? runId = null, CancellationToken cancellationToken = default) =>
        queries.QuestionsAsync(runId, cancellationToken);

    /// <summary>Answers a question a step waits for; of an effect in doubt also after its run's end.</summary>
    /// <remarks>One answer counts, and others do nothing: the one that the run reads first, or after its end the one that is committed first.</remarks>
    /// <param name="runId">The run.</param>
    /// <param name="stepId">The step that asked.</param>
    /// <param name="questionId">Its question.</param>
    /// <param name="answer">Serialized by the agents' JSON rules (camelCase).</param>
    /// <param name="answeredBy">Who answers, for the record.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">
    /// A part is missing; the answer is not of the type that the question asks for; or the run is over, the step has an effect in doubt, and the key is unknown.
    /// A team's login cannot read the question: there the host refuses an answer of the wrong type, and says so in the run's history.
    /// </exception>
    public async Task AnswerAsync(
        Guid runId,
        string stepId,
        string questionId,
        object answer,
        string answeredBy,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(questionId);
        ArgumentNullException.ThrowIfNull(answer);
        await PeopleRight.RequireAsync(units, cancellationToken);
        var asked = await queries.AskedAsync([runId], cancellationToken);
        if (
            asked.GetValueOrDefault((runId, stepId, questionId)) is { } question
            && AnswerCheck.Mismatch(question, RunOrders.JsonOf(answer)) is { } mismatch
        )
        {
            throw new ArgumentException($"The answer does not fit question '{questionId}', which stays open. {mismatch}", nameof(answer));
        }

        var tenant = await TenantAsync(runId, cancellationToken);
        var isSettled =
            questionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal)
            && await queries.FindAsync(runId, cancellationToken) is { IsTerminal: true }
            && await Detached.Invoke(() =>
                orders.SettleOnceAsync(runId, tenant, stepId, questionId, answer, answeredBy, cancellationToken)
            );
        if (!isSettled)
        {
            await using var work = units.Create();
            orders.Answer(work, runId, tenant, stepId, questionId, answer, answeredBy);
            await work.CommitAsync(cancellationToken);
        }

        Failpoint.Hit(Failpoints.Accepted);
    }

    // A message of another tenant than the run's is refused where the caller does not look.
    private async Task<string> TenantAsync(Guid runId, CancellationToken cancellationToken) =>
        await queries.TenantAsync(runId, cancellationToken) ?? Envelope.DefaultTenant;

    /// <summary>The run as it stands; null when nothing is known of it (yet).</summary>
    public Task<RunInfo?> GetAsync(Guid runId, CancellationToken cancellationToken = default) =>
        results.FindAsync(runId, cancellationToken);

    /// <summary>
    /// The agent types that have announced themselves, whether or not one is there right now. A plan that names another one is refused; a program
    /// that starts together with its agents waits for them here before it submits.
    /// </summary>
    public Task<IReadOnlyList<string>> GetAgentTypesAsync(CancellationToken cancellationToken = default) =>
        queries.AgentTypesAsync(cancellationToken);

    /// <summary>Waits until the run is terminal, and hears of it within a few hundredths of a second.</summary>
    /// <exception cref="TimeoutException">It was not, in time, or will not be, because its submission is a dead letter; the message says how it stands.</exception>
    public Task<RunInfo> WaitAsync(Guid runId, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        results.WaitAsync(runId, timeout, cancellationToken);

    /// <summary>The submission of this run, where it is a dead letter; null where it is none.</summary>
    internal async Task<ParkedSubmission?> ParkedAsync(Guid runId, CancellationToken cancellationToken) =>
        await queries.ParkedAsync([runId], cancellationToken) is [var letter, ..] ? letter : null;

    /// <summary>Submits a run that a step calls, if it was not submitted before.</summary>
    /// <returns>How it ended, or why it was refused; null while neither is known.</returns>
    /// <exception cref="ArgumentException">The plan cannot run.</exception>
    /// <exception cref="InvalidOperationException">The run was submitted with another plan.</exception>
    internal Task<RunInfo?> CallAsync(
        Guid runId,
        RunPlan plan,
        StepCaller step,
        string call,
        bool mayBeThere,
        CancellationToken cancellationToken
    ) => submissions.CallAsync(runId, plan, step, call, mayBeThere, cancellationToken);

    /// <summary>The run, once it is over; null when it is not after so long, or will not be before people have seen to it.</summary>
    internal Task<RunInfo?> EndAsync(Guid runId, TimeSpan atMost, CancellationToken cancellationToken) =>
        results.EndAsync(runId, atMost, cancellationToken);

    /// <summary>Asks to stop a run, with the commit of a unit of work.</summary>
    /// <exception cref="ArgumentException">The message would break its contract.</exception>
    internal void Cancel(IUnitOfWork work, Guid runId, string tenant, string requestedBy, string? note, bool force) =>
        orders.Cancel(work, runId, tenant, requestedBy, note, force, urgent: true);

    /// <summary>Answers a question, with the commit of a unit of work.</summary>
    /// <exception cref="ArgumentException">The message would break its contract.</exception>
    internal void Answer(IUnitOfWork work, Guid runId, string tenant, string stepId, string questionId, object answer, string answeredBy) =>
        orders.Answer(work, runId, tenant, stepId, questionId, answer, answeredBy);

    /// <summary>Asks to undo what a run has left, with the commit of a unit of work.</summary>
    internal void Undo(IUnitOfWork work, Guid runId, string tenant, string requestedBy, string? note) =>
        orders.Undo(work, runId, tenant, requestedBy, note);

    /// <summary>Submits a run's plan once more, with the commit of a unit of work.</summary>
    /// <returns>The new run's id: of one run always the same.</returns>
    /// <exception cref="ArgumentException">The plan is not whole any more, or cannot run.</exception>
    internal Task<Guid> SubmitAgainAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken) =>
        again.SubmitAsync(work, runId, cancellationToken);

    /// <summary>Writes down what a person says of an effect whose run is over, and tells the run, with the commit of a unit of work.</summary>
    /// <exception cref="ArgumentException">It is no verdict.</exception>
    internal Task SettleAsync(
        IUnitOfWork work,
        string tenant,
        EffectInfo effect,
        object answer,
        string answeredBy,
        CancellationToken cancellationToken
    ) => orders.SettleAsync(work, tenant, effect, answer, answeredBy, cancellationToken);
}
