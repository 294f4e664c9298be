using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>Draws what happens to the payouts of a history.</summary>
internal sealed class PayoutMoves(Random random)
{
    /// <summary>Repairs the bank, lets the hosts' own retries end, and undoes what is still listed.</summary>
    public static readonly Operation[] Ending = [new SetBank(BankState.Works), new Pass(TimeSpan.FromHours(2)), new UndoAll()];

    private int count;

    public Operation[] Draw() =>
        random.Next(12) switch
        {
            0 =>
            [
                new Release(Euro: true),
                .. Paid(New() with { Currency = "EUR" }, out var payout),
                new Decide(payout, OneOf(true, false)),
            ],
            1 => [.. Paid(New(), out var payout), End(payout), new Rerun(payout), End(payout)],
            2 or 3 =>
            [
                .. Owed(out var payout),
                OneOf<Operation>(new Crash(), new UndoAll(), Changed()),
                Repair(),
                new UndoAll(),
                new Rerun(payout),
            ],
            4 => [.. Owed(out var payout), new ReverseByHand(payout), new UndoAll(), new Rerun(payout)],
            5 => [.. Owed(out _), OneOf<Operation>(new ErasePayee(), new ErasePayee(), new Pass(TimeSpan.FromDays(32)))],
            6 => [.. Paid(New(Shape.Reservation), out var first), new Pay(New(Shape.Reservation)), Broken(), End(first)],
            7 => [.. Paid(New(), out var payout), new BackUp(), End(payout), Restore(), new Decide(payout, Approves: true)],
            8 => [new BackUp(), .. Paid(New(), out var payout), End(payout), Restore(), new Pay(payout)],
            9 => Denied(New(OneOf(Shape.Ballot, Shape.BareChild))),
            10 => [.. Owed(out var payout), new BackUp(), Repair(), OneOf<Operation>(new UndoAll(), new ReverseByHand(payout)), Restore()],
            _ => [.. Paid(New(Shape.BareChild), out var payout), End(payout), new ReverseByHand(payout)],
        };

    /// <summary>Submits a payout, and approves its ballot if it has one.</summary>
    public static Operation[] Paid(Payout payout, out Payout same)
    {
        same = payout;
        return payout.Shape == Shape.Ballot ? [new Pay(payout), new Decide(payout, Approves: true)] : [new Pay(payout)];
    }

    public static Operation[] Denied(Payout payout) =>
        [
            new Pay(payout),
            new BackUp(),
            new Decide(payout, Approves: false),
            new Restore(WithFile: true),
            new Decide(payout, Approves: true),
        ];

    private static SetBank Repair() => new(BankState.Works);

    private Operation[] Owed(out Payout payout) => [.. Paid(New(), out payout), Broken(), End(payout)];

    private T OneOf<T>(params T[] values) => values[random.Next(values.Length)];

    private Payout New(Shape? shape = null) =>
        new(
            ++count,
            shape ?? OneOf(Enum.GetValues<Shape>()),
            OneOf(EffectClass.Keyed, EffectClass.Probed, EffectClass.Irreversible),
            OneOf("USD", "EUR")
        );

    private Operation End(Payout payout) =>
        OneOf<Operation>(new Decide(payout, Approves: false), new Decide(payout, Approves: false), new Withdraw(payout));

    private SetBank Broken() => new(OneOf(BankState.Refuses, BankState.Refuses, BankState.Fails));

    private Release Changed() => new Release(OneOf(true, false), Memo: $"memo {count}");

    private Restore Restore() => new(WithFile: random.Next(6) > 0);
}

/// <summary>Deploys callers with another default, and agents with other undo code.</summary>
internal sealed record Release(bool Euro, string? Memo = null) : Operation
{
    public override Task ApplyAsync(Trial trial)
    {
        trial.Installation.Build = trial.Installation.Build with { CallersDefaultToEuro = Euro, Memo = Memo };
        return Task.CompletedTask;
    }

    public override string ToString() =>
        $"deploy callers whose default is {(Euro ? "EUR" : "USD")}, and reversals with {Memo ?? "no memo"}";
}
