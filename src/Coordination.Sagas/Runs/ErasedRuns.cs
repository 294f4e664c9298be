using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Recognizes messages about erased runs. What the host has already loaded rules out ordinary runs, so these cost no query.</summary>
internal static class ErasedRuns
{
    /// <summary>Returns when the addressed run was erased. <paramref name="saga"/> is null if the run has no row.</summary>
    public static ValueTask<DateTimeOffset?> TimeAsync(Guid runId, RunSaga? saga, RunDelivery delivery) =>
        delivery.IsForErasedId || saga is { EndedAt: not null, Requester: Erased.Text }
            ? ErasureTime.FindAsync(delivery.Work, runId, delivery.Token)
            : default;

    /// <summary>Returns the refusal of a submission whose id or parent was erased, and deletes the large inputs of such a child.</summary>
    public static async ValueTask<Problem?> RefuseAsync(SubmitRun submission, ParentRun? parent, RunDelivery delivery)
    {
        var (work, _, team, token) = delivery;
        if (await TimeAsync(submission.RunId, saga: null, delivery) is { } at)
            return Conflict(submission.RunId, at);
        if (delivery.IsForErasedId)
            return new Problem
            {
                Code = ReasonCode.AdmissionDenied,
                Path = "runId",
                Message =
                    $"Run {submission.RunId} was cancelled, refused or compensated before a backup was restored, so it does not start again. "
                    + "Submit new work under a new id or key.",
            };
        if (
            submission.Parent is not { } asked
            || parent is { Status: RunStatus.Running }
            || await ErasureTime.FindAsync(work, asked.RunId, token) is null
        )
            return null;

        var hashes = submission
            .Plan.Steps.SelectMany(step => new[] { step.Input, step.Compensation?.Input })
            .SelectMany(BodyReference.HashesIn);
        var own = Sql.If(team is not null, $"AND written_by = {team?.Login}");
        work.Execute($"DELETE FROM coordination.stored_body WHERE run_id = {submission.RunId} AND hash {hashes:in} {own}");
        return new Problem
        {
            Code = ReasonCode.AdmissionDenied,
            Path = "parent.runId",
            Message = $"Run {asked.RunId} was erased, so it cannot start a child run.",
        };
    }

    public static Problem Conflict(Guid runId, DateTimeOffset at) =>
        new()
        {
            Code = ReasonCode.IdempotencyConflict,
            Path = "runId",
            Message = ErasureTime.NoRerun(runId, at),
        };
}
