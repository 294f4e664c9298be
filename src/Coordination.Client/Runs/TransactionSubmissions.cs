using System.Data.Common;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Submits runs in an application's own transaction.</summary>
internal sealed class TransactionSubmissions(
    IUnitOfWorkFactory units,
    SubmissionBuilder builder,
    RepeatedSubmissions repeats,
    AdmissionGate admission
)
{
    private const string SerializationFailure = "40001";

    /// <summary>Submits a run in the transaction that is open on the application's connection.</summary>
    public async Task<Guid> SubmitAsync(DbConnection connection, RunPlan plan, SubmitOptions? options, CancellationToken cancellationToken)
    {
        var (submission, envelope) = builder.Prepare(plan, options);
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
            var (toSend, reservation) = await repeats.CheckAsync(submission, options, transaction, cancellationToken);
            if (toSend is null)
            {
                return run.RunId;
            }

            var message = ContractOutgoing.To(Wire.RunsEndpoint, toSend.Message, envelope);
            var insertions = BodyStore.Insertions(units.Dialect, run.RunId, toSend.Bodies, isPayload: true).ToList();
            await AdmitInAsync(transaction, builder.RequestOf(run, envelope, options), WriteAsync, cancellationToken);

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
}
