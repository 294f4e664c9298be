using System.Data.Common;
using System.Reflection;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Submits runs for programs, and child runs for steps.</summary>
internal sealed partial class RunSubmissions(
    IUnitOfWorkFactory units,
    EnvelopeFactory envelopes,
    RunQueries queries,
    RunResults results,
    BodyStore bodies,
    AdmissionGate admission
)
{
    private const string SerializationFailure = "40001";

    public static readonly string ThisProgram = Assembly.GetEntryAssembly()?.GetName().Name ?? "client";

    public RecentSubmissions Recent { get; } = new();
    public SubmittedTenants Tenants { get; } = new();

    public async Task<Guid> SubmitAsync(
        RunPlan plan,
        SubmitOptions? options,
        CancellationToken cancellationToken,
        Statement? alongside = null
    )
    {
        var (submission, envelope) = Prepare(plan, options);
        await CurrentStep.FlushAsync();
        var (toSend, reservation) = await CheckRepeatAsync(submission, options, within: null, cancellationToken);
        var request = RequestOf(submission.Message, envelope, options);
        try
        {
            await (toSend is null ? Task.CompletedTask : StoreAsync(toSend, envelope, request, cancellationToken, reservation, alongside));
        }
        catch (AdmissionException refusal)
        {
            await admission.RecordAsync(refusal, cancellationToken);
            CurrentStep.Refused(refusal);
            throw;
        }
        catch (Exception error) when (RunReservation.IsTaken(error))
        {
            throw SubmitRules.Conflict(submission.Message.RunId, options);
        }

        return submission.Message.RunId;
    }

    /// <summary>Submits a run in the transaction that is open on the application's connection.</summary>
    public async Task<Guid> SubmitInAsync(
        DbConnection connection,
        RunPlan plan,
        SubmitOptions? options,
        CancellationToken cancellationToken
    )
    {
        var (submission, envelope) = Prepare(plan, options);
        var run = submission.Message;
        if (ContractReader.Check(run) is [var problem, ..])
        {
            throw new ArgumentException(problem.Message, nameof(options));
        }

        // An embedded database has one writer, and the application's transaction may be that writer.
        if (!units.Dialect.IsEmbedded)
        {
            await CurrentStep.FlushAsync();
        }

        var store = units as IJoinsTransactions ?? throw TransactionRefusal.OtherStore();
        try
        {
            var transaction = await store.JoinAsync(connection, cancellationToken);
            var (toSend, reservation) = await CheckRepeatAsync(submission, options, transaction, cancellationToken);
            if (toSend is null)
            {
                return run.RunId;
            }

            var message = ContractOutgoing.To(Wire.RunsEndpoint, toSend.Message, envelope);
            var insertions = BodyStore.Insertions(units.Dialect, run.RunId, toSend.Bodies, isPayload: true).ToList();
            await AdmitInAsync(transaction, RequestOf(run, envelope, options), WriteAsync, cancellationToken);

            async Task WriteAsync()
            {
                try
                {
                    await transaction.WriteAsync(
                        reservation is null ? insertions : [reservation, .. insertions],
                        [message],
                        cancellationToken
                    );
                }
                catch (DbException error) when (error.SqlState == SerializationFailure && reservation is not null)
                {
                    // The id was reserved after the transaction's snapshot, so only another connection can compare the plans.
                    await units.ExecuteAsync(reservation, cancellationToken);
                    await transaction.WriteAsync(insertions, [message], cancellationToken);
                }
            }
        }
        catch (Exception error) when (RunReservation.IsTaken(error))
        {
            throw SubmitRules.Conflict(run.RunId, options);
        }
        catch (Exception error) when (DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"Nothing was submitted: {fault}.", error);
        }

        return run.RunId;
    }

    /// <summary>Takes the submission's slots and writes it, or leaves the application's transaction unchanged.</summary>
    private async Task AdmitInAsync(
        ICallerTransaction transaction,
        AdmissionRequest? request,
        Func<Task> write,
        CancellationToken cancellationToken
    )
    {
        if (request is null || await admission.BoundsAsync(request, transaction.QueryAsync, cancellationToken) is not { Count: > 0 } bounds)
        {
            await write();
            return;
        }

        await transaction.SaveAsync();
        try
        {
            if (await admission.TakeAsync(transaction.QueryAsync, request, bounds, mayLock: false, cancellationToken) is { } refusal)
            {
                AdmissionMetrics.Shared.Refused(refusal);
                CurrentStep.Refused(refusal);
                throw refusal;
            }

            await write();
            await transaction.ReleaseAsync();
        }
        catch
        {
            await transaction.UndoAsync();
            throw;
        }
    }

    /// <summary>Returns null for a child run, which no admission limit covers.</summary>
    private AdmissionRequest? RequestOf(SubmitRun submission, Envelope envelope, SubmitOptions? options) =>
        submission.Parent is null
            ? new(submission, envelope.Tenant, units.Dialect.TeamLogin) { HasDefaultLimits = options?.HasDefaultLimits is true }
            : null;

    /// <summary>Returns the hash under which a host stores the plan of a submission.</summary>
    public static string HashOf(RunPlan plan) =>
        PlanHash.Of(
            LightSubmission
                .Of(
                    new SubmitRun
                    {
                        RunId = Guid.AllBitsSet,
                        Plan = plan,
                        Requester = ThisProgram,
                    }
                )
                .Message.Plan
        );

    private (LightSubmission Submission, Envelope Envelope) Prepare(RunPlan plan, SubmitOptions? options)
    {
        Check(plan);
        SubmitRules.Check(options);
        var (step, tenant) = (CurrentStep.Value, CurrentStep.TenantOf(options?.Tenant));
        var runId = options?.IdempotencyKey is { } key
            ? SubmitRules.RunIdOf(tenant, units.Dialect.TeamLogin, plan.Name, key)
            : options?.RunId ?? CurrentStep.NewId();
        Tenants.Add(runId, tenant);
        var parent = options?.Detached != true && step?.Cause.Tenant == tenant ? step : null;
        var request = StoredRequest.Of(options?.Caller, options?.RequestBody);
        if (request is not null && (parent is not null || !StoredRequest.Fits(request)))
        {
            throw new ArgumentException(
                parent is null ? StoredRequest.TooLarge : "A child run has the caller of its parent. Remove Caller, or set Detached.",
                nameof(options)
            );
        }

        var submission = LightSubmission.Of(
            new SubmitRun
            {
                RunId = runId,
                Plan = plan,
                Request = request,
                Requester = options?.Requester ?? ThisProgram,
                BusinessScope = options?.BusinessScope,
                Priority = options?.Priority is { } priority ? EnumNames.Of(priority) : null,
                FairnessKey = options?.FairnessKey,
                Labels = SubmitRules.LabelsOf(options),
                StartAtUnixMs = StartTime.Write(options?.StartAt),
                Parent = parent?.Asks(call: null),
                Origin = step?.Cause.Tenant == tenant ? step.Origin : null,
            }
        );
        var envelope = envelopes.Root(parent?.Cause.TransactionId ?? runId, tenant) with
        {
            RunId = runId,
            CausationId = step?.Cause.MessageId,
            Deadline = options?.Deadline,
        };
        return StartTime.Problem(submission.Message, envelope.SentAt) is { } tooFar
            ? throw new ArgumentException(tooFar.Message, nameof(options))
            : (submission, envelope);
    }

    /// <summary>Submits a step's child run, unless it was submitted before.</summary>
    /// <returns>The ended or rejected run; null while its outcome is unknown.</returns>
    public async Task<RunInfo?> CallAsync(
        Guid runId,
        RunPlan plan,
        StepCaller step,
        string call,
        RunInfo? known,
        bool mayBeThere,
        bool keepsStoredPlan,
        CancellationToken cancellationToken
    )
    {
        Check(plan);
        if (known is not null)
        {
            return known.IsTerminal ? await results.WholeAsync(known, cancellationToken) : null;
        }

        var submission = LightSubmission.Of(
            new SubmitRun
            {
                RunId = runId,
                Plan = plan,
                Requester = step.AgentType,
                Parent = step.Asks(call),
                Origin = step.Origin,
            }
        );
        if (mayBeThere)
        {
            var (hash, refusedAt, _) = await queries.EarlierAsync(runId, cancellationToken);
            if (hash is not null && !keepsStoredPlan && hash != PlanHash.Of(submission.Message.Plan))
            {
                throw new InvalidOperationException($"Run {runId} was submitted before with another plan.");
            }

            if (hash is not null || refusedAt is not null)
            {
                return await results.FindAsync(runId, cancellationToken) is { IsTerminal: true } end ? end : null;
            }

            if ((await queries.ParkedAsync([runId], cancellationToken)).Count > 0)
            {
                // The submission is a dead letter. The step waits until an operator handles it.
                return null;
            }
        }

        await StoreAsync(
            submission,
            envelopes.CausedBy(step.Cause) with
            {
                RunId = runId,
                StepId = null,
                Attempt = null,
            },
            request: null,
            cancellationToken
        );
        return null;
    }

    public static void Check(RunPlan plan)
    {
        if (PlanCheck.BeforeSubmission(plan) is { Count: > 0 } problems)
        {
            throw new ArgumentException(string.Join(' ', problems.Select(Sentence)), nameof(plan));
        }
    }

    // The contracts' messages begin with the path, the graph's do not.
    private static string Sentence(Problem problem) =>
        problem.Message.StartsWith(problem.Path, StringComparison.Ordinal) ? $"{problem.Message}." : $"{problem.Path}: {problem.Message}.";

    /// <summary>Rejects a different plan under an existing id. The host does so too, but the caller would mistake the existing run for its own.</summary>
    /// <returns>What must be sent, if anything, and the statement that reserves an id which has no run yet.</returns>
    private async Task<(LightSubmission? ToSend, Statement? Reservation)> CheckRepeatAsync(
        LightSubmission submission,
        SubmitOptions? options,
        ICallerTransaction? within,
        CancellationToken cancellationToken
    )
    {
        var runId = submission.Message.RunId;
        if (
            options is null or { RunId: null, IdempotencyKey: null }
            || await queries.EarlierIfHostedAsync(runId, within, cancellationToken) is not { } earlier
        )
        {
            return (submission, null);
        }

        var own = PlanHash.Of(submission.Message.Plan);
        if (earlier.PlanHash is { } hash && hash != own)
        {
            throw SubmitRules.Conflict(runId, options);
        }

        if (earlier.RefusedAt is { } at)
        {
            results.ForgetRefusal(runId, at);
        }

        // Repeating an erased run starts nothing, so its content must not pass through the outbox. Without the run, the caller needs the host's rejection.
        if (earlier.IsErased)
        {
            return (earlier.HasRun ? null : submission.WithoutContent(), null);
        }

        return (submission, earlier.PlanHash is null ? RunReservation.Of(units.Dialect, runId, own) : null);
    }

    private async Task StoreAsync(
        LightSubmission submission,
        Envelope envelope,
        AdmissionRequest? request,
        CancellationToken cancellationToken,
        params Statement?[] alongside
    )
    {
        await using var work = units.Create();
        RunCommands.Send(work, submission.Message, envelope);
        foreach (var statement in alongside.OfType<Statement>())
        {
            work.Execute(statement);
        }

        try
        {
            if (request is not null && await admission.BoundsAsync(request, within: null, cancellationToken) is { Count: > 0 } bounds)
            {
                if (
                    await admission.TakeAsync(AdmissionGate.In<string>(work), request, bounds, mayLock: true, cancellationToken) is
                    { } refusal
                )
                {
                    throw refusal;
                }

                // A refused submission must leave no large inputs behind, so they join its transaction.
                foreach (var insertion in BodyStore.Insertions(work.Dialect, submission.Message.RunId, submission.Bodies, isPayload: true))
                {
                    work.Execute(insertion);
                }
            }
            else
            {
                await bodies.StoreAsync(submission.Message.RunId, submission.Bodies, isPayload: true, cancellationToken);
            }

            await work.CommitAsync(cancellationToken);
        }
        catch (Exception error) when (DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"Nothing was submitted: {fault}.", error);
        }

        if (submission.Message.BusinessScope is null)
        {
            Recent.Add(submission.Message.RunId);
        }

        Failpoint.Hit(Failpoints.Accepted);
    }
}
