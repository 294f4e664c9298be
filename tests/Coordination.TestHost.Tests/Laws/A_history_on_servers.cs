using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>A sample of <see cref="Any_history"/> on PostgreSQL and RabbitMQ, under a team's login.</summary>
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("tier", "wide")]
public sealed class A_history_on_servers
{
    [Fact]
    public async Task Keeps_the_laws()
    {
        await using var installation = await ServerInstallation.StartAsync();
        var payouts = A_payout.Histories.Values.Select((operations, index) => new History(-2 - index, Installation.KeepEnded, operations));
        foreach (
            var history in Enumerable
                .Range(TestSeed.First(0), 3)
                .Select(Generator.Draw)
                .Select(WithoutRetries)
                .Prepend(Tour())
                .Concat(payouts)
        )
        {
            var trial = await Trial.RunAsync(history, installation);
            Assert.True(trial.Violation is null, $"{trial}");
        }
    }

    [Fact]
    public async Task Undoes_or_lists_each_act_of_a_saga()
    {
        await using var installation = await ServerInstallation.StartAsync();

        var trial = await Trial.RunAsync(
            new History(Seed: 0, Installation.KeepEnded, [.. A_saga.Histories.Values, .. A_saga.Hazards.Values]),
            installation
        );

        Assert.True(trial.Violation is null, $"{trial}");
    }

    /// <summary>The retries of a failing reversal take hours. <see cref="A_job_with_faults"/> has the jobs that need no skipped time.</summary>
    private static History WithoutRetries(History history) =>
        history with
        {
            Operations =
            [
                .. history
                    .Operations.TakeWhile(one => one is not StartJob)
                    .Select(one => one is SetBank { State: BankState.Fails } ? new SetBank(BankState.Refuses) : one),
            ],
        };

    /// <summary>A few random histories would miss most of the rules that PostgreSQL has in its own functions.</summary>
    private static History Tour()
    {
        var count = 0;
        var (failed, lost, waiting) = (
            New(Channel.Hosted, Fate.FailsAfterPaying),
            New(Channel.Hosted),
            New(Channel.Handwritten, Fate.WaitsAfterPaying)
        );
        var (keyed, cancelled, late) = (New(Channel.Submission), New(Channel.Handwritten), New(Channel.Hosted));
        var (reserving, above) = (New(Channel.Hosted, Fate.WaitsAfterPaying, reserves: true), New(Channel.Hosted, Fate.PaysMuch));
        var interrupting = New(Channel.Hosted) with { WhenBusy = WhenBusy.Interrupt, InTransaction = true };
        return new(
            Seed: -1,
            Installation.KeepEnded,
            [
                failed,
                new BackUp(),
                new Lose(lost, Next: null),
                new Lose(cancelled, new Cancel(cancelled.Request)),
                waiting,
                new Cancel(waiting.Request),
                new Interrupt(New(Channel.Handwritten), Target.Bank, Crashes: true),
                new Race(keyed, new Send(keyed.Request with { Number = ++count })),
                new Deploy(new Build(OptionalMembers: 2)),
                lost,
                new Delete(Channel.Handwritten),
                waiting,
                new Erase(Channel.Handwritten),
                new Erase(),
                waiting,
                late,
                new SendAndWait(reserving),
                New(Channel.Hosted) with
                {
                    WhenBusy = WhenBusy.Refuse,
                },
                new RollBack(interrupting),
                interrupting,
                New(Channel.Handwritten) with
                {
                    Tokens = Send.FewTokens,
                },
                new Restore(WithFile: true),
                failed,
                lost,
                keyed,
                late,
                above,
                interrupting,
                new Deploy(new Build(StrictModel.Cautious, Threshold: 900)),
                new AnswerAll(),
                new ExpireKey(New(Channel.Hosted), AfterPaying: true, Crashes: false),
            ]
        );

        Send New(Channel channel, Fate fate = Fate.Completes, bool reserves = false) =>
            new(new Request(++count, channel, count, count, fate) { Reserves = reserves });
    }
}
