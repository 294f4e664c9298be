using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;

namespace Coordination.Faults.Trees;

/// <summary>What must hold when all trees have ended, whatever happened to the processes of their steps. Pure.</summary>
public static class TreeChecks
{
    public static IReadOnlyList<Violation> Check(TreeEvidence evidence) =>
        [
            .. EveryRunIsCalledOnce(evidence),
            .. EveryRunCompletes(evidence),
            .. EveryEffectHappensOnce(evidence),
            .. EveryStepHasWhatWasDone(evidence),
            .. EffectChecks.EveryEffectHasOneKey(evidence.Matrix),
            .. EffectChecks.EveryCallHasItsIntent(evidence.Matrix),
            .. EffectChecks.EveryEffectIsSettled(evidence.Matrix),
            .. JournalChecks.EveryJournalIsWhole(evidence.Matrix),
            .. JournalChecks.NothingDoneIsBegunAgain(evidence.Matrix),
            .. Accounting.EveryRunEndsOnce(evidence.Matrix.Fleet),
            .. Leases.ClaimsHaveOneHolderAtATime(evidence.Matrix.Fleet),
        ];

    /// <summary>Below each submitted run are those that its step calls, each once, and there is no other run.</summary>
    public static IEnumerable<Violation> EveryRunIsCalledOnce(TreeEvidence evidence)
    {
        var runs = evidence.Matrix.Fleet.Runs.Select(run => run.RunId).ToHashSet();
        var called = evidence.Called.ToLookup(run => run.ParentId, run => run.Call);
        var expected = Enumerable.Range(1, evidence.Calls).Select(number => $"part:{number}").ToList();
        foreach (var submission in evidence.Matrix.Fleet.Submissions)
        {
            if (!runs.Contains(submission.RunId))
            {
                if (submission.Outcome == "ok")
                {
                    yield return new Violation("I-2", $"run {submission.RunId} was accepted and there is no trace of it");
                }
            }
            else if (!called[submission.RunId].Order(StringComparer.Ordinal).SequenceEqual(expected))
            {
                yield return new Violation("BKP-05", $"run {submission.RunId} has called {string.Join(", ", called[submission.RunId])}");
            }
        }

        runs.ExceptWith(evidence.Matrix.Fleet.Submissions.Select(submission => submission.RunId));
        runs.ExceptWith(evidence.Called.Select(run => run.RunId));
        foreach (var phantom in runs)
        {
            yield return new Violation("BKP-05", $"nobody has submitted or called run {phantom}");
        }
    }

    public static IEnumerable<Violation> EveryRunCompletes(TreeEvidence evidence) =>
        evidence
            .Matrix.Fleet.Runs.Where(run => run.Status != "completed")
            .Select(run => new Violation("I-1", $"run {run.RunId} is {run.Status}"));

    /// <summary>A step that calls has a keyed and a probed effect, a called one a probed one. The target does probed ones as often as it is asked.</summary>
    public static IEnumerable<Violation> EveryEffectHappensOnce(TreeEvidence evidence)
    {
        var effects = evidence.Matrix.Effects.CountBy(effect => (effect.Of.RunId, effect.Of.Class)).ToDictionary();
        var called = evidence.Called.Select(run => run.RunId).ToHashSet();
        foreach (var run in evidence.Matrix.Fleet.Runs.Where(run => run.Status == "completed"))
        {
            foreach (var (name, times) in new[] { ("keyed", called.Contains(run.RunId) ? 0 : 1), ("probed", 1) })
            {
                if (effects.GetValueOrDefault((run.RunId, name)) is var count && count != times)
                {
                    yield return new Violation("WAL-13", $"the {name} effect of run {run.RunId} happened {count} times; expected {times}");
                }
            }
        }
    }

    /// <summary>However often a step began anew, it returns the receipts of what has happened.</summary>
    public static IEnumerable<Violation> EveryStepHasWhatWasDone(TreeEvidence evidence)
    {
        var receipts = evidence.Matrix.Effects.ToLookup(effect => effect.Of.RunId, effect => effect.Receipt);
        var called = evidence.Called.ToLookup(run => run.ParentId);
        foreach (var result in evidence.Results)
        {
            var below = called[result.RunId].OrderBy(run => run.Call, StringComparer.Ordinal).SelectMany(run => receipts[run.RunId]);
            if (!result.Called.SequenceEqual(below) || !result.Own.Order().SequenceEqual(receipts[result.RunId].Order()))
            {
                yield return new Violation("BKP-05", $"run {result.RunId} has returned other receipts than those of what was done");
            }
        }
    }
}
