using System.Collections.Concurrent;

namespace Coordination.Workers;

/// <summary>The attempts that this process is executing.</summary>
internal sealed class RunningAttempts : IDisposable
{
    // The key includes the epoch: this process may take over a claim that it lost while the earlier execution is still running.
    private readonly ConcurrentDictionary<(Guid Claim, long Epoch), Attempt> attempts = new();

    /// <summary>Claims that this process abandoned because it could not renew them. They name it as their owner until disowned or taken over.</summary>
    public ConcurrentQueue<StepClaim> GivenUp { get; } = new();

    public int Count => attempts.Count;

    public IReadOnlyList<Attempt> All => [.. attempts.Values];

    /// <summary>Returns false if the attempt is already running here.</summary>
    public bool TryAdd(Attempt attempt) => attempts.TryAdd(Key(attempt), attempt);

    public void Remove(Attempt attempt) => attempts.TryRemove(Key(attempt), out _);

    public void Cancel(Guid claimId, long epoch, bool force)
    {
        if (attempts.TryGetValue((claimId, epoch), out var attempt))
        {
            attempt.Stop(StopCause.CancelRequested, force);
        }
    }

    /// <summary>Cancels the agents of a host that was not stopped.</summary>
    public void Dispose()
    {
        foreach (var attempt in attempts.Values)
        {
            attempt.Stop(StopCause.LeaseLost);
        }
    }

    private static (Guid, long) Key(Attempt attempt) => (attempt.Claim.Id, attempt.Claim.Epoch);
}
