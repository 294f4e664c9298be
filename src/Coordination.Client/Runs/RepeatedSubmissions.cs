using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Compares a submission with an earlier one of the same id.</summary>
internal sealed class RepeatedSubmissions(IUnitOfWorkFactory units, RunQueries queries, RunResults results)
{
    /// <summary>Rejects a different plan under an existing id. The host does so too, but the caller would mistake the existing run for its own.</summary>
    /// <returns>What must be sent, if anything, and the statement that reserves an id which has no run yet.</returns>
    public async Task<(LightSubmission? ToSend, Statement? Reservation)> CheckAsync(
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
}
