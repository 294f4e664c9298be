using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The shortest histories of the laws of reversals. <see cref="A_history_on_servers"/> runs them too.</summary>
[Trait("kind", "counterexample")]
[Trait("tier", "ci")]
public sealed class A_payout
{
    private static readonly SetBank Refusing = new(BankState.Refuses);
    private static readonly SetBank Repaired = new(BankState.Works);

    internal static Dictionary<string, Operation[]> Histories { get; } =
        new()
        {
            ["is paid in the currency that is its caller's default"] = Of(
                Shape.Step,
                p => [new Release(Euro: true), new Pay(p with { Currency = "EUR" })]
            ),
            ["is reversed by an undo after a refusal"] = Of(Shape.Step, Undone),
            ["is probed and then reversed by an undo"] = Of(Shape.Child, p => Undone(p with { Reversal = EffectClass.Probed })),
            ["is reversed without a key after a question"] = Of(Shape.Step, p => Undone(p with { Reversal = EffectClass.Irreversible })),
            ["of a child run is reversed after a question"] = Of(Shape.Child, p => Undone(p with { Reversal = EffectClass.Irreversible })),
            ["is reversed by another child run after one has failed"] = Of(Shape.ReversedByChild, Undone),
            ["is reversed by repaired undo code"] = Of(
                Shape.Step,
                p => [.. Owed(p), new Release(Euro: false, "memo"), Repaired, new UndoAll()]
            ),
            ["is not called compensated while it stands"] = Of(Shape.BareChild, p => [new Pay(p), Deny(p)]),
            ["is cleaned up although only a child run has acted"] = Of(
                Shape.Reservation,
                p => [new Pay(p), new Pay(p with { Number = 2 }), new Withdraw(p), Deny(p with { Number = 2 })]
            ),
            ["is cleaned up by an undo after a refusal"] = Of(Shape.Reservation, Undone),
            ["is cleaned up by an undo after its retention period"] = Of(
                Shape.Reservation,
                p =>
                    [
                        new Pay(p with { Reversal = EffectClass.Irreversible }),
                        new SetBank(BankState.Fails),
                        new Pass(TimeSpan.FromDays(32)),
                        Repaired,
                        new UndoAll(),
                    ]
            ),
            ["is not erased while it is owed"] = Of(Shape.Step, p => [.. Owed(p), new ErasePayee()]),
            ["is made again after its reversal"] = Of(Shape.Step, p => [new Pay(p), Deny(p), new Rerun(p)]),
            ["is made again after a reversal by hand"] = Of(Shape.Child, p => [.. Owed(p), new ReverseByHand(p), new Rerun(p)]),
            ["stays reversed after a restore"] = Of(Shape.Step, PayoutMoves.Denied),
            ["is not reversed by a second child run after a restore"] = Of(
                Shape.ReversedByChild,
                p => PayoutMoves.Denied(p with { Reversal = EffectClass.Probed })
            ),
            ["stays denied by its ballot after a restore"] = Of(Shape.Ballot, PayoutMoves.Denied),
            ["without a compensation stays denied after a restore"] = Of(Shape.BareChild, PayoutMoves.Denied),
            ["stays cleaned up after a restore"] = Of(
                Shape.Reservation,
                p => [new Pay(p), new BackUp(), new Withdraw(p), new Restore(true)]
            ),
            ["stays undone after a restore"] = Of(Shape.Step, p => [.. Owed(p), new BackUp(), Repaired, new UndoAll(), new Restore(true)]),
            ["that was reversed and lost is not accepted again"] = Of(
                Shape.Step,
                p => [new BackUp(), new Pay(p), Deny(p), new Restore(true), new Pay(p)]
            ),
            ["is stopped by a message at its agent's limit"] =
            [
                new AtLimit(
                    new Send(new Request(1, Channel.Handwritten, 1, 1, Fate.WaitsBeforePaying)),
                    new Send(new Request(2, Channel.Handwritten, 2, 2, Fate.Completes)) { WhenBusy = WhenBusy.Interrupt }
                ),
            ],
        };

    [Fact]
    public async Task Keeps_the_laws_in_each_history()
    {
        Dictionary<string, Operation[]> withTime = new(Histories)
        {
            ["outlasts retention while it is owed"] = Of(
                Shape.Child,
                p => [.. Owed(p), new Pass(TimeSpan.FromDays(200)), Repaired, new UndoAll()]
            ),
        };
        List<string> failures = [];
        Installation? installation = null;
        foreach (var (seed, (name, operations)) in withTime.Index())
        {
            var history = new History(seed, Installation.KeepEnded, operations);
            installation ??= await EmbeddedInstallation.StartAsync(history);
            if (await Trial.RunAsync(history, installation) is { Violation: not null } trial)
            {
                failures.Add($"A payout {name}. {trial}");
                await installation.DisposeAsync();
                installation = null;
            }
        }

        await (installation?.DisposeAsync() ?? default);
        Assert.True(failures is [], string.Join('\n', failures));
    }

    private static Operation[] Of(Shape shape, Func<Payout, Operation[]> history) => history(new(1, shape));

    private static Decide Deny(Payout payout) => new(payout, Approves: false);

    private static Operation[] Owed(Payout payout) => [new Pay(payout), Refusing, Deny(payout)];

    private static Operation[] Undone(Payout payout) => [.. Owed(payout), new UndoAll(), Repaired, new UndoAll()];
}
