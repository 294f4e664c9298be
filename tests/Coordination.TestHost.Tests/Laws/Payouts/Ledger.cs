using System.Collections.Concurrent;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

internal enum BankState
{
    Works,

    /// <summary>It refuses every reversal, as after a key has expired.</summary>
    Refuses,

    /// <summary>It asks for a reversal to be sent again later, and refuses it after ten requests.</summary>
    Fails,
}

/// <summary>What the bank knows of the payment of one run tree.</summary>
internal sealed record Payment(string Key, int Payout, string Currency)
{
    /// <summary>The keys of its reversals. The bank cannot recognize the repeat of one that has no key.</summary>
    public List<string> Reversals { get; } = [];

    /// <summary>How often a reversal was asked for, whether or not the bank made it.</summary>
    public int Requests { get; set; }

    /// <summary>The runs whose payments had seen no request for a reversal when this one was made.</summary>
    public IReadOnlyList<Guid> After { get; init; } = [];

    public bool Stands => Reversals.Count == 0;
}

/// <summary>The bank of the payouts. It honours idempotency keys, and reverses unless it is broken.</summary>
internal sealed class Ledger
{
    /// <summary>A compensation that is still retried keeps its build, because another one would be held for a day. It may outlast its history.</summary>
    private static readonly ConcurrentDictionary<Guid, string?> Memos = new();

    private readonly Dictionary<Guid, Payment> payments = [];

    public BankState State { get; set; }

    /// <summary>The runs that were paid under a second key.</summary>
    public List<Guid> PaidTwice { get; } = [];

    /// <summary>An operator may then have chosen to let a step decide again.</summary>
    public bool WasRestored { get; set; }

    /// <summary>Declines. The card would work once the run has paid by transfer, so a call at that time pays twice.</summary>
    public Task ChargeCardAsync(Guid run)
    {
        lock (payments)
        {
            if (payments.ContainsKey(run) && !WasRestored)
                PaidTwice.Add(run);
        }

        throw new PermanentFailure("The card was declined.");
    }

    public Payment? Of(Guid run)
    {
        lock (payments)
            return payments.GetValueOrDefault(run);
    }

    public string? MemoOf(Guid run, string? deployed) =>
        State == BankState.Fails ? Memos.GetOrAdd(run, deployed) : Memos.GetValueOrDefault(run, deployed);

    public Task<string> PayAsync(Guid run, string key, int payout, string currency)
    {
        lock (payments)
        {
            var after = payments.Where(other => other.Value.Requests == 0).Select(other => other.Key).ToList();
            if (!payments.TryAdd(run, new(key, payout, currency) { After = after }) && payments[run].Key != key)
                PaidTwice.Add(run);
        }

        return Task.FromResult(key);
    }

    public Task<string> ReverseAsync(Guid run, string key, bool honoursKey)
    {
        lock (payments)
        {
            // A run of an earlier history may still be at work.
            if (payments.GetValueOrDefault(run) is not { } payment)
                return Task.FromResult(key);
            payment.Requests++;
            if (State != BankState.Works)
                throw State == BankState.Refuses || payment.Requests > 10
                    ? new PermanentFailure("The key has expired.")
                    : new TransientFailure("Try again later.");
            if (!honoursKey || !payment.Reversals.Contains(key))
                payment.Reversals.Add(key);
        }

        return Task.FromResult(key);
    }

    public Task<ProbeAnswer<string>> ProbeAsync(Guid run, string key) =>
        Task.FromResult<ProbeAnswer<string>>(
            Of(run) is { Stands: false } ? new ProbeAnswer<string>.Happened(key) : new ProbeAnswer<string>.DidNotHappen()
        );
}
