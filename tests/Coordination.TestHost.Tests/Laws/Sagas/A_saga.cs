namespace Coordination.TestHost.Tests.Laws;

/// <summary>The shortest histories in which an act must be undone or listed. <see cref="A_history_on_servers"/> runs them too.</summary>
[Trait("kind", "counterexample")]
[Trait("tier", "ci")]
public sealed class A_saga
{
    internal static Dictionary<string, Saga> Histories { get; } =
        new()
        {
            ["lists the wire of a compensated child, and is not run again"] = new(Move.CallBoth, Move.Fail),
            ["lists the wire of a compensated child, and is not regenerated"] = new(Move.CallBoth, Move.Fail) { IsTurn = true },
            ["lists the record of a compensated child"] = new(Move.CallDebit, Move.Fail),
            ["lists a child that still runs"] = new(Move.Submit, Move.CallCharge, Move.Fail),
            ["is run again if everything is undone"] = new(Move.CallCharge, Move.Charge, Move.Fail),
            ["is regenerated if everything is undone"] = new(Move.CallCharge, Move.Charge, Move.Fail) { IsTurn = true },
            ["is wholly undone if it is cancelled as it returns"] = new(Move.CallCharge, Move.Charge) { CancelledAfter = 1 },
            ["is wholly undone if it is cancelled as its child returns"] = new(Move.Charge, Move.CallCharge) { CancelledAfter = 1 },
        };

    public static TheoryData<string> Names => [.. Histories.Keys];

    [Theory, MemberData(nameof(Names))]
    public Task Keeps_the_laws(string name) => RunAsync(new History(Seed: 0, Installation.KeepEnded, [Histories[name]]));

    /// <summary>The newest defaults do not let an agent leave its child behind.</summary>
    [Fact]
    public Task Is_not_regenerated_while_its_child_still_runs() =>
        RunAsync(new History(Seed: 0, Installation.KeepEnded, [new Saga(Move.Abandon) { IsTurn = true }]) { Defaults = "0.6" });

    private static async Task RunAsync(History history)
    {
        await using var installation = await EmbeddedInstallation.StartAsync(history);

        var trial = await Trial.RunAsync(history, installation);

        Assert.True(trial.Violation is null, $"{trial}");
    }
}
