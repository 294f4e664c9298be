using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

// Clean-ups. The warehouse acts once for each key, and remembers a release that a restore has lost.
internal sealed partial class Oracle
{
    private void CheckReservations(View view)
    {
        foreach (var receipt in Receipts.Where(receipt => receipt.Request.Reserves && !reused.Contains(receipt.Request.Id)))
        {
            if (view.Runs.GetValueOrDefault(receipt.RunId) is { ErasedAt: null } run)
                CheckReservation(
                    receipt,
                    run,
                    view.CompletedAnyway.Contains(run.RunId),
                    $"r{receipt.Request.Number} is {StatusOf(receipt, view)}"
                );
        }
    }

    private void CheckReservation(Receipt receipt, RunInfo run, bool hasCompletedAnyway, string state)
    {
        const Law Law = Law.AReservationIsReleasedOnce;
        var releases = CallsOf(receipt.Request, Target.Returns).Where(call => call.HasActed).ToList();
        var isReserved = ActsOf(receipt.Request).Contains(Target.Stock);
        Require(releases.DistinctBy(call => call.Key).Count() <= 1, Law, $"{state}, and has released its goods twice.");
        Saw(Outcome.ReleaseRepeatedAfterCrash, releases.Count(call => !call.IsLost) > 1);
        if (hasCompletedAnyway || run is { IsTerminal: false } or { Status: RunInfo.Completed })
        {
            Require(releases.TrueForAll(call => call.IsLost), Law, $"{state}, and has released its goods.");
            Saw(Outcome.ReservationKept, isReserved && run.IsTerminal);
        }
        else if (isReserved)
        {
            Require(releases.Count > 0, Law, $"{state}, and has not released its goods.");
            Saw(Outcome.ReleasedAfterFailure, run.Status == RunInfo.Failed);
            Saw(Outcome.ReleasedAfterExpiry, run.Status == RunInfo.Expired);
            Saw(
                receipt.IsInterrupted ? Outcome.ReleasedAfterInterruption : Outcome.ReleasedAfterCancellation,
                run.Status == RunInfo.Cancelled
            );
            Saw(Outcome.ReleaseLostByRestore, releases.Exists(call => call.IsLost));
        }
    }
}
