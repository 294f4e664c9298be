using Coordination.Faults.Checker;

namespace Coordination.Faults.Locks;

/// <summary>The invariants of locks, fencing tokens and shared records.</summary>
public static class LockChecks
{
    public static IEnumerable<Violation> Check(LockEvidence evidence) =>
        [
            .. evidence.Holds.GroupBy(change => change.Name).SelectMany(Holders),
            .. evidence.Accesses.GroupBy(access => access.Name).SelectMany(Counter),
            .. Tokens(evidence.Accesses),
            .. Records(evidence),
            .. Ends(evidence),
        ];

    private static IEnumerable<Violation> Holders(IEnumerable<HoldChange> changes)
    {
        HashSet<Guid> holders = [];
        foreach (var change in changes)
        {
            if (!change.IsHeld)
                holders.Remove(change.RunId);
            else if (holders.Add(change.RunId) && holders.Count > 1)
                yield return new("LCK-01", $"{change.Name} was granted to two runs at once: {string.Join(", ", holders)}");
        }
    }

    private static IEnumerable<Violation> Counter(IGrouping<string, Access> log)
    {
        List<Access> accepted = [];
        HashSet<Guid> runs = [];
        var (value, highest) = (0L, 0L);
        foreach (var access in log)
        {
            if (!access.IsAccepted)
            {
                // No suite takes a lock from a step that still writes, so only another execution of the same step can have replaced this one.
                if (!accepted.Exists(other => (other.RunId, other.StepId) == (access.RunId, access.StepId) && other.Token > access.Token))
                    yield return new("LCK-02", $"{log.Key} refused its rightful holder: {access}");
                continue;
            }

            if (!runs.Add(access.RunId) && accepted[^1].RunId != access.RunId)
                yield return new("LCK-01", $"two runs used {log.Key} at once: {accepted[^1].RunId} and {access.RunId}");
            if (access.Token < highest)
                yield return new("LCK-02", $"{log.Key} accepted a lower token after {highest}: {access}");
            if (access.Written is { } written && written != value + 1)
                yield return new("STA-01", $"{log.Key} lost an update: {written} was written over {value}");
            (value, highest) = (access.Written ?? value, Math.Max(highest, access.Token ?? 0));
            accepted.Add(access);
        }
    }

    private static IEnumerable<Violation> Tokens(IEnumerable<Access> accesses) =>
        accesses
            .GroupBy(access => access.Token, access => access.Execution)
            .Where(executions => executions.Key is not null && executions.Distinct().Count() > 1)
            .Select(executions => new Violation("LCK-02", $"two executions had token {executions.Key}"));

    /// <summary>Each run with records must count exactly once in each of them, however often its step was executed.</summary>
    private static IEnumerable<Violation> Records(LockEvidence evidence)
    {
        var counting = evidence.Runs.Where(run => run is { Kind: "records", Status: "completed" }).Select(run => run.RunId).ToHashSet();
        foreach (var log in evidence.Accesses.GroupBy(access => access.Name, access => access.RunId))
        {
            var versions = evidence.Records.Where(version => version.Name == log.Key).ToList();
            if (!versions.Select(version => version.RunId).Order().SequenceEqual(log.Distinct().Where(counting.Contains).Order()))
                yield return new("STA-01", $"the record {log.Key} does not have one version for each of its runs");
            if (versions.Where((version, index) => version.Value != index + 1).FirstOrDefault() is { } wrong)
                yield return new("STA-01", $"the record {log.Key} miscounted: {wrong}");
        }
    }

    private static IEnumerable<Violation> Ends(LockEvidence evidence)
    {
        var writers = evidence
            .Accesses.Where(access => access is { IsAccepted: true, Written: not null })
            .Select(access => access.RunId)
            .ToHashSet();
        foreach (var run in evidence.Runs.Where(run => run.Kind != "overdue"))
        {
            if (run.Status != "completed")
                yield return new("LCK-09", $"run {run.RunId} is {run.Status}");
            else if (!writers.Contains(run.RunId))
                yield return new("STA-01", $"run {run.RunId} has completed without a write");
        }

        foreach (var left in evidence.Left)
            yield return new("LCK-04", $"{left} is left");
    }
}
