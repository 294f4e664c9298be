using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>One run of a payout: what the product has last reported, and what the history has done to it.</summary>
internal sealed class Entry(Payout payout, Guid runId, Ledger ledger)
{
    private int awaitedAfter = -1;

    public Payout Payout => payout;
    public Guid RunId => runId;
    public Payment? Payment => ledger.Of(runId);

    public RunInfo? Run { get; set; }
    public OpenQuestion? Question { get; set; }

    /// <summary>The ballot that waits for a person.</summary>
    public PeopleInboxItem? Ballot { get; set; }

    public int HistoryLength { get; set; }

    /// <summary>Whether a compensation or a clean-up is under way after the run's end.</summary>
    public bool IsActive { get; set; }

    /// <summary>Whether both it and another run hold or await a lock.</summary>
    public bool SharesLock { get; set; }

    /// <summary>Whether the monitor calls one of its child runs undone.</summary>
    public bool HasUndoneChild { get; set; }

    /// <summary>The statuses in its feed, when it had just ended early.</summary>
    public IReadOnlyList<string?>? Feed { get; set; }

    /// <summary>Whether it must exist. Retention and restores remove runs.</summary>
    public bool IsExpected { get; set; } = true;

    /// <summary>False after a restore has lost what the bank did for it, as the manual says.</summary>
    public bool IsKnown { get; set; } = true;

    public bool IsDenied { get; set; }

    /// <summary>Whether a restore must keep it from going forward.</summary>
    public bool IsRefused { get; set; }

    public bool WasOwing { get; set; }

    public bool HasEndedEarly => Run is { Status: RunInfo.Failed or RunInfo.Cancelled or RunInfo.Expired, ErasedAt: null };

    public bool IsAtRest =>
        Run is null
            ? !IsExpected
            : (HistoryLength > awaitedAfter || Run.Status == RunInfo.Rejected)
                && (
                    Run.IsTerminal
                        ? !IsActive || SharesLock
                        : Run.Status == "running" && (Question is not null || Ballot is not null || (SharesLock && Payment is null))
                );

    /// <summary>The run is not at rest until a host has handled the message that is sent next.</summary>
    public void AwaitChange() => awaitedAfter = HistoryLength;

    public void ForgetChange() => awaitedAfter = -1;

    public override string ToString() =>
        $"{payout} is {Run?.Status ?? "without a run"} {Run?.Reason}, compensated [{string.Join(", ", Run?.Compensated ?? [])}], "
        + $"not compensated [{string.Join(", ", Run?.NotCompensated ?? [])}], standing [{string.Join(", ", Run?.StandingActs ?? [])}]; "
        + (
            Payment is { } payment
                ? $"the bank has paid {payment.Currency} and made {payment.Reversals.Count} reversals"
                : "the bank has not paid"
        );
}
