using Coordination.Contracts;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>With a run the runs are undone that its steps had called, on a real broker and database.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-06")]
public sealed class Runs_that_are_undone
{
    [Fact]
    public async Task Take_along_what_they_had_called_from_the_last_to_the_first()
    {
        await using var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        var shelf = new Keeper.Shelf();
        await fleet.WorkAsync(services => Keeper.Add(services, shelf), Keeper.Type);

        var top = await fleet.SubmitAsync(Keeper.Order(pivots: false));
        var end = await fleet.Runs.WaitAsync(top, Fleet.Soon);

        shelf.Undone.ShouldBe(["call", "level 2", "level 1", "first"]);
        (end.Status, string.Join(' ', end.Compensated), end.NotCompensated.Count).ShouldBe(("failed", "call first", 0));
        // They stay as they ended, and say that they were undone, for whom and why.
        (await fleet.CountAsync("coord_v1_children", $"root_run_id = '{top}' AND status = 'completed'")).ShouldBe(2);
        (
            await fleet.CountAsync(
                "coord_v1_history",
                $"event = 'undo-requested' AND detail LIKE '%run {top}%' AND detail LIKE '%started it, and that run is being compensated%'"
            )
        ).ShouldBe(1);
        (await fleet.CountAsync("coord_v1_history", "event = 'undo-ended'")).ShouldBe(2);
    }

    [Fact]
    public async Task Name_what_could_not_be_undone()
    {
        await using var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        await fleet.WorkAsync(services => Keeper.Add(services, new Keeper.Shelf()), Keeper.Type);
        var plan = Plan.Named("order")
            .Step("stays", Keeper.Type, new Keeper.Job("stays", Stays: true), compensateWith: Keeper.Type)
            .Step("goes", Keeper.Type, new Keeper.Job("goes"), after: ["stays"], compensateWith: Keeper.Type)
            .Step("last", Keeper.Type, new Keeper.Job("last", Fails: true), after: ["goes"]);

        var end = await fleet.Runs.WaitAsync(await fleet.SubmitAsync(plan), Fleet.Soon);

        (end.Reason, string.Join(' ', end.Compensated), string.Join(' ', end.NotCompensated)).ShouldBe(
            (ReasonCode.CompensationFailed, "goes", "stays")
        );
    }

    [Fact]
    public async Task Are_not_undone_when_a_run_they_had_called_has_passed_its_pivot()
    {
        await using var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        var shelf = new Keeper.Shelf();
        await fleet.WorkAsync(services => Keeper.Add(services, shelf), Keeper.Type);

        var end = await fleet.Runs.WaitAsync(await fleet.SubmitAsync(Keeper.Order(pivots: true)), Fleet.Soon);

        (end.Status, end.FailedStep, end.Compensated.Count).ShouldBe(("partial", "last", 0));
        shelf.Undone.ShouldBeEmpty();
    }
}
