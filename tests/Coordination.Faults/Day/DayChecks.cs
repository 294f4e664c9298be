using Coordination.Faults.Checker;

namespace Coordination.Faults.Day;

/// <summary>What must hold at the end of a common day. Pure.</summary>
public static class DayChecks
{
    public static IReadOnlyList<Violation> Check(DayEvidence evidence) =>
        [
            .. EveryRunEndsAsItWasMeant(evidence),
            .. WhatIsDoneIsDoneOnce(evidence),
            .. NothingBeginsAfterTheEnd(evidence),
            .. WaitingIsNotFailing(evidence),
        ];

    /// <summary>Nobody fails for what happened to workers and queues; only who was cancelled may be.</summary>
    public static IEnumerable<Violation> EveryRunEndsAsItWasMeant(DayEvidence evidence)
    {
        var runs = evidence.Runs.ToDictionary(run => run.RunId);
        foreach (var submission in evidence.Submissions.Where(one => one.Outcome == "ok"))
        {
            if (!runs.TryGetValue(submission.RunId, out var run))
                yield return new Violation("I-2", $"run {submission.RunId} was accepted and there is no trace of it");
            else if (run.Status != "completed" && (run.Status, submission.Kind) != ("cancelled", "cancelled"))
                yield return new Violation("BKP-01", $"run {run.RunId} ({submission.Kind}) is {run.Status}");
        }
    }

    /// <summary>Calls that a frozen worker, and the one that took its work over, may have made both; the target did the same key once.</summary>
    private const int MaxRepeats = 16;

    /// <summary>A completed run has held and paid once; a cancelled one has given back what it held. What was under way at that moment may have happened.</summary>
    public static IEnumerable<Violation> WhatIsDoneIsDoneOnce(DayEvidence evidence)
    {
        var effects = evidence.Calls.DistinctBy(call => call.Key).ToList();
        if (evidence.Calls.Count - effects.Count > MaxRepeats)
            yield return new Violation("I-6", $"{evidence.Calls.Count - effects.Count} calls were made again");
        var calls = effects.ToLookup(call => (call.RunId, call.StepId, call.Tool));
        var done = evidence.History.Where(line => line.Type == "step-completed").ToLookup(line => (line.RunId, line.StepId));
        foreach (var run in evidence.Runs.Where(run => run.EndedAt is not null))
        {
            foreach (var step in new[] { "hold", "pay" })
            {
                var (times, undone) = (calls[(run.RunId, step, "do")].Count(), calls[(run.RunId, step, "undo")].Count());
                var wasDone = done[(run.RunId, step)].Any();
                if (wasDone ? times != 1 : times > (run.Status == "cancelled" ? 1 : 0))
                    yield return new Violation(
                        "BKP-01",
                        $"step {step} of run {run.RunId} ({run.Status}) was called {times} times, done: {wasDone}"
                    );
                // What was paid before the cancellation stands. A payment that it cut off may have been made: a person decides about the rest.
                var mustUndo =
                    step == "hold" && wasDone && !done[(run.RunId, "pay")].Any() && run is { Status: "cancelled", Reason: not "IN_DOUBT" };
                if (run.Status == "completed" ? undone > 0 : mustUndo && undone == 0)
                    yield return new Violation("WAL-10", $"step {step} of run {run.RunId} ({run.Status}) was undone {undone} times");
            }
        }
    }

    /// <summary>A host knows the database's time within the round trip of its last look at it.</summary>
    private static readonly TimeSpan ClockError = TimeSpan.FromMilliseconds(100);

    public static IEnumerable<Violation> NothingBeginsAfterTheEnd(DayEvidence evidence)
    {
        var ends = evidence.Runs.ToDictionary(run => run.RunId, run => run.EndedAt);
        return evidence
            .Calls.Where(call => ends.GetValueOrDefault(call.RunId) is { } end && call.At > end + ClockError)
            .Select(call => new Violation(
                "BKP-01",
                $"step {call.StepId} of run {call.RunId} acted ({call.Tool}) {call.At - ends[call.RunId]} after its end"
            ));
    }

    /// <summary>No attempt fails, nothing is in doubt and nobody has to look at a letter. An answer that was lost with its queue costs one more attempt.</summary>
    public static IEnumerable<Violation> WaitingIsNotFailing(DayEvidence evidence)
    {
        foreach (var line in evidence.History.Where(line => line.Type is "step-failed" or "compensation-failed"))
            yield return new Violation("BKP-01", $"{line.Type} of step {line.StepId} of run {line.RunId}: {line.Reason}");
        if (evidence.Doubts > 0)
            yield return new Violation("BKP-01", $"{evidence.Doubts} steps are in doubt");
        foreach (var letter in evidence.Parked)
            yield return new Violation("BKP-01", $"parked: {letter}");
    }
}
