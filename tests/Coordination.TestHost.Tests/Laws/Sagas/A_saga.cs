using Coordination.Testing;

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
            ["is wholly undone if it is cancelled as it returns"] = new(Move.CallCharge, Move.Charge) { StoppedAfter = 1 },
            ["is wholly undone if it is cancelled as its child returns"] = new(Move.Charge, Move.CallCharge) { StoppedAfter = 1 },
            ["is wholly undone if it expires as it returns"] = new(Move.CallCharge, Move.Charge) { StoppedAfter = 1, Expires = true },
            ["is wholly undone if it is cancelled between two messages"] = new(Move.Charge, Move.CallCharge) { StoppedBefore = 3 },
        };

    internal static Dictionary<string, Saga> Hazards { get; } =
        new()
        {
            ["does not fall back while its child's wire stands"] = new(Move.Charge, Move.FallBack),
            ["sends one mail although a refusal follows it"] = new(Move.Charge, Move.Mail),
            ["undoes a charge that is in flight when it is cancelled"] = new(Move.AbortableCharge) { StoppedAfter = 0 },
        };

    public static TheoryData<string> Names => [.. Histories.Keys];

    public static TheoryData<string> HazardNames => [.. Hazards.Keys];

    [Theory, MemberData(nameof(Names))]
    public Task Keeps_the_laws(string name) => RunAsync(new History(Seed: 0, Installation.KeepEnded, [Histories[name]]));

    [Theory, MemberData(nameof(HazardNames))]
    public Task Under_the_newest_defaults(string name) =>
        RunAsync(new History(Seed: 0, Installation.KeepEnded, [Hazards[name]]) { Defaults = TestDefaults.Newest });

    [Theory, InlineData(false), InlineData(true)]
    public Task Keeps_the_laws_if_it_expires_before_any_of_its_messages(bool fails)
    {
        Move[] moves = [Move.Charge, Move.CallBoth, fails ? Move.Fail : Move.Charge];
        var sagas = Enumerable.Range(1, fails ? 11 : 5).Select(number => new Saga(moves) { StoppedBefore = number, Expires = true });
        return RunAsync(new History(Seed: 0, Installation.KeepEnded, [.. sagas]));
    }

    [Fact]
    public async Task Starts_no_child_run_whose_submission_arrives_during_its_undo()
    {
        await using var installation = await EmbeddedInstallation.StartAsync(new History(Seed: 0, Installation.KeepEnded, []));
        var (token, patience) = (TestContext.Current.CancellationToken, TimeSpan.FromSeconds(30));
        var (arrival, reply) = (new TaskCompletionSource(), new TaskCompletionSource());
        using var submission = new HeldMessage(installation, number: 2, arrival.Task);
        var refunding = installation.Till.DelayRefundAsync(reply.Task);
        Guid id = await installation.Runs.SubmitAsync(
            SagaAgents.Undoing,
            SagaAgents.InputOf(Move.Charge, Move.CallBoth),
            cancellationToken: token
        );
        await submission.Reached.WaitAsync(patience, token);
        await installation.Runs.CancelAsync(id, "customer", cancellationToken: token);
        await refunding.WaitAsync(patience, token);

        arrival.SetResult();
        await submission.Handled.WaitAsync(patience, token);
        reply.SetResult();

        await installation.SettleAsync(() => Task.FromResult(true), token);
        installation.Till.Count(id, Till.Wire, refunded: false).ShouldBe(0);
    }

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
