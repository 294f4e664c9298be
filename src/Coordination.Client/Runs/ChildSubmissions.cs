using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Submits the child runs of steps.</summary>
internal sealed class ChildSubmissions(RunSubmissions submissions, EnvelopeFactory envelopes, RunQueries queries, RunResults results)
{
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
        SubmissionBuilder.Check(plan);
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

        await submissions.StoreAsync(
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
}
