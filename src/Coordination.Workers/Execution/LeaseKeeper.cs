using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Renews the leases of all running attempts of this process in one statement, after each third of the lease time. A claim that is missing from the
/// result is lost. If renewals keep failing, each attempt's own lease timer stops it before another worker may take over.
/// </summary>
internal sealed class LeaseKeeper(
    ClaimStore claims,
    RunningAttempts running,
    WorkerMetrics metrics,
    WorkerOptions options,
    TimeProvider time,
    ILogger<LeaseKeeper> logger
) : DetachedService
{
    private long? failingSince;

    /// <summary>How long renewals have been failing; null while they work.</summary>
    public TimeSpan? Failing => failingSince is { } since ? time.GetElapsedTime(since) : null;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            // Retry sooner after a failure, because the leases keep expiring.
            var calm = failingSince is null && running.GivenUp.IsEmpty;
            await Task.Delay(calm ? options.LeaseTtl / 3 : options.LeaseTtl / 12, time, stoppingToken);
            await RenewAsync(stoppingToken);
            await DisownAsync(stoppingToken);
        }
    }

    internal async Task RenewAsync(CancellationToken cancellationToken)
    {
        var attempts = running.All.Where(attempt => attempt.Cause != StopCause.LeaseLost).ToList();
        if (attempts.Count == 0)
        {
            failingSince = null;
            return;
        }

        var askedAt = time.GetTimestamp();
        try
        {
            var renewed = await claims.RenewAsync(attempts.ConvertAll(attempt => attempt.Claim.Id), cancellationToken);
            failingSince = null;
            var answers = renewed.ToDictionary(claim => (claim.Id, claim.Epoch));
            foreach (var attempt in attempts)
            {
                Apply(attempt, answers, askedAt);
            }
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            failingSince ??= askedAt;
            metrics.RenewFailed();
            logger.RenewFailed(exception, attempts.Count);
        }
    }

    /// <summary>Clears the owner of abandoned claims, so that their takeover does not count as a crash of this process.</summary>
    internal async Task DisownAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (running.GivenUp.TryPeek(out var claim))
            {
                await claims.DisownAsync(claim, cancellationToken);
                running.GivenUp.TryDequeue(out _);
            }
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            logger.RenewFailed(exception, running.GivenUp.Count);
        }
    }

    private static void Apply(Attempt attempt, Dictionary<(Guid Id, long Epoch), RenewedClaim> answers, long askedAt)
    {
        if (!answers.TryGetValue((attempt.Claim.Id, attempt.Claim.Epoch), out var answer))
        {
            attempt.Stop(StopCause.LeaseLost);
            return;
        }

        attempt.Renewed(askedAt);
        if (answer.CancelRequested)
        {
            attempt.Stop(StopCause.CancelRequested);
        }
    }
}
