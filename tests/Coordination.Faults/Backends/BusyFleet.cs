namespace Coordination.Faults.Backends;

/// <summary>Finds the moment when all workers have called and two thirds of their slots are busy. Earlier calls are held until then, so that it comes on any machine.</summary>
internal sealed class BusyFleet(OutageSettings settings, LoggingProvider provider)
{
    private readonly HashSet<string> callers = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns true for one call: the first that finds the fleet busy.</summary>
    public bool IsReachedBy(ProviderCall call)
    {
        callers.Add(call.Process);
        return callers.Count >= ProviderFleet.Size && provider.Serving >= 2 * settings.Slots && reached.TrySetResult();
    }

    public TimedReply Serve(ProviderCall call) => TimedReply.Served(call, settings.Latency) with { NotBefore = reached.Task };
}
