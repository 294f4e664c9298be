using System.Data.Common;
using System.Text;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Submits the turns of conversations.</summary>
internal sealed class TurnSubmissions(
    IUnitOfWorkFactory units,
    EnvelopeFactory envelopes,
    SubmissionBuilder builder,
    AdmissionGate admission,
    RecentSubmissions recent
)
{
    /// <inheritdoc cref="ReleaseDefaults.ReusesRejectedIds"/>
    public bool ReusesRejectedIds { get; set; }

    /// <summary>Stores a turn, its submission and its cancellations in one commit, and returns the turn's run. A repeat sends the submission again if no host has accepted it.</summary>
    public async Task<Guid> SubmitAsync(
        NewTurn turn,
        RunPlan plan,
        SubmitOptions options,
        CancellationToken cancellationToken,
        DbConnection? within = null,
        Func<Guid, Statement>? audit = null
    )
    {
        try
        {
            return await StoreAsync(turn, plan, options, within, audit, cancellationToken);
        }
        catch (AdmissionException refusal) when (within is null)
        {
            await admission.RecordAsync(refusal, cancellationToken);
            CurrentStep.Refused(refusal);
            throw;
        }
        catch (AdmissionException refusal)
        {
            AdmissionMetrics.Shared.Refused(refusal);
            CurrentStep.Refused(refusal);
            throw;
        }
    }

    private async Task<Guid> StoreAsync(
        NewTurn turn,
        RunPlan plan,
        SubmitOptions options,
        DbConnection? within,
        Func<Guid, Statement>? audit,
        CancellationToken cancellationToken
    )
    {
        // The store decides the run's id.
        var (submission, envelope) = builder.Prepare(
            plan,
            SubmitRules.OfRun(options) with
            {
                RunId = Guid.AllBitsSet,
                Tenant = turn.To.Tenant,
                Detached = true,
            }
        );
        turn = turn with { Submission = Encoding.UTF8.GetString(ContractJson.Serialize(submission.Message)) };
        // An embedded database has one writer, and the application's transaction may be that writer.
        if (within is null || !units.Dialect.IsEmbedded)
        {
            await CurrentStep.FlushAsync();
        }

        await using var work = within is null ? units.Create() : await CallerUnitOfWork.JoinAsync(units, within, cancellationToken);
        var request = builder.RequestOf(submission.Message, envelope, options)!;
        var bounds = await admission.BoundsAsync(
            request,
            within is null ? null : AdmissionGate.In<AdmissionLimit>(work),
            cancellationToken
        );
        var store = ConversationStore.Of(work.Dialect);
        var sent = await store.SendAsync(work, turn, cancellationToken);
        if (
            ReusesRejectedIds
            && sent.Outcome is SentTurn.Repeat or SentTurn.IdConflict
            && await store.ReleaseAsync(work, turn, cancellationToken)
        )
        {
            sent = await store.SendAsync(work, turn, cancellationToken);
        }

        var runId = ConversationRules.Refusal(turn, sent) is { } refusal ? throw refusal : sent.RunId!.Value;
        builder.Tenants.Add(runId, turn.To.Tenant);
        if (sent.Outcome == SentTurn.Repeat)
        {
            return runId;
        }

        if (turn.KeepsMessages)
        {
            work.Execute(
                $"UPDATE coordination.conversation SET keeps_messages = TRUE WHERE id = {sent.ConversationId} AND NOT keeps_messages"
            );
        }

        if (sent.Outcome == SentTurn.Stored && turn.Accompany is { } accompany)
        {
            await accompany(work);
        }

        request = request with { Submission = submission.Message with { RunId = runId } };
        bounds = sent.ToCancel.Count > 0 ? AdmissionRules.WithoutLimits(bounds) : bounds;
        if (
            sent.Outcome == SentTurn.Stored
            && await admission.TakeAsync(AdmissionGate.In<string>(work), request, bounds, mayLock: within is null, cancellationToken)
                is { } full
        )
        {
            throw full;
        }

        foreach (var insertion in BodyStore.Insertions(work.Dialect, runId, submission.Bodies, isPayload: true))
        {
            work.Execute(insertion);
        }

        var commands = new RunCommands(units, envelopes);
        foreach (var open in sent.ToCancel)
        {
            commands.Cancel(
                work,
                open,
                turn.To.Tenant,
                submission.Message.Requester,
                ConversationRules.InterruptionNote,
                force: false,
                urgent: true
            );
        }

        var labels = ConversationRules.LabelsOf(sent.ConversationId!.Value, sent.Labels);
        RunCommands.Send(
            work,
            submission.Message with
            {
                RunId = runId,
                Labels = labels,
            },
            envelope with
            {
                RunId = runId,
                TransactionId = runId,
            }
        );
        if (audit is not null)
        {
            work.Execute(audit(runId));
        }

        await work.CommitAsync(cancellationToken);
        if (within is null)
        {
            recent.Add(runId);
            Failpoint.Hit(Failpoints.Accepted);
        }

        return runId;
    }
}
