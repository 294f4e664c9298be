using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Admits a submission and commits it, outside the application's transactions.</summary>
internal sealed class RunSubmissions(
    IUnitOfWorkFactory units,
    SubmissionBuilder builder,
    RepeatedSubmissions repeats,
    BodyStore bodies,
    AdmissionGate admission
)
{
    private readonly SubmissionGroups groups = new(units);

    public RecentSubmissions Recent { get; } = new();

    public async Task<Guid> SubmitAsync(
        RunPlan plan,
        SubmitOptions? options,
        CancellationToken cancellationToken,
        Statement? alongside = null
    )
    {
        var (submission, envelope) = builder.Prepare(plan, options);
        await CurrentStep.FlushAsync();
        var (toSend, reservation) = await repeats.CheckAsync(submission, options, within: null, cancellationToken);
        var request = builder.RequestOf(submission.Message, envelope, options);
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

    public async Task StoreAsync(
        LightSubmission submission,
        Envelope envelope,
        AdmissionRequest? request,
        CancellationToken cancellationToken,
        params Statement?[] alongside
    )
    {
        var (message, statements) = (RunCommands.Outgoing(submission.Message, envelope), alongside.OfType<Statement>().ToArray());
        try
        {
            var bounds = request is null ? [] : await admission.BoundsAsync(request, within: null, cancellationToken);
            var fitsGroup = bounds.Count > 0 && submission.Bodies.Count == 0 && !units.Dialect.IsSqlite;
            if (!fitsGroup || !await groups.TryCommitAsync(request!, bounds, message, statements, cancellationToken))
            {
                await using var work = units.Create();
                work.Send(message);
                Array.ForEach(statements, work.Execute);
                await (
                    bounds.Count > 0
                        ? AdmitAsync(work, submission, request!, bounds, cancellationToken)
                        : bodies.StoreAsync(submission.Message.RunId, submission.Bodies, isPayload: true, cancellationToken)
                );
                await work.CommitAsync(cancellationToken);
            }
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

    private async Task AdmitAsync(
        IUnitOfWork work,
        LightSubmission submission,
        AdmissionRequest request,
        IReadOnlyList<AdmissionBound> bounds,
        CancellationToken cancellationToken
    )
    {
        if (await admission.TakeAsync(AdmissionGate.In<string>(work), request, bounds, mayLock: true, cancellationToken) is { } refusal)
        {
            throw refusal;
        }

        // A refused submission must leave no large inputs behind, so they join its transaction.
        foreach (var insertion in BodyStore.Insertions(work.Dialect, submission.Message.RunId, submission.Bodies, isPayload: true))
        {
            work.Execute(insertion);
        }
    }
}
