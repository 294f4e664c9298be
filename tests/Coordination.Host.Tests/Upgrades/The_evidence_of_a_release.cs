using Coordination.Client;

namespace Coordination.Host.Tests.Upgrades;

public sealed class The_evidence_of_a_release
{
    private static readonly DateTimeOffset Now = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Separates_what_a_worker_certainly_ignores_from_what_it_may_ignore()
    {
        var named = Named([Announced("a", "0.2"), Announced("b", "0.3")]);

        named.Select(process => (process.Name, process.Release)).ShouldBe([("a", "0.2"), ("b", "0.3 or 0.4")]);
        named[0].NotEnforced.ShouldContain("budgets");
        named[0].NotEnforced.ShouldNotContain("stops");
        named[0].PossiblyNotEnforced.ShouldBeEmpty();
        named[1]
            .NotEnforced.ShouldBe([
                "checks of approvals, chat histories and stored values",
                "callers' default values, and repeating a failed reversal",
                "the original run id in the compensation of a continued run",
            ]);
        named[1].PossiblyNotEnforced.ShouldBe(["holding a step that contradicts its history"]);
    }

    [Fact]
    public void Names_a_worker_once_with_all_its_agent_types()
    {
        var named = Named([Announced("a", "0.2"), Announced("a", "0.2") with { AgentType = "mail" }]);

        named.ShouldHaveSingleItem().AgentTypes.ShouldBe(["mail", "refund"]);
    }

    [Fact]
    public void Names_a_worker_without_a_version_only_while_it_holds_a_claim()
    {
        var named = Named([Announced("claimant", null), Announced("python", null)]).ShouldHaveSingleItem();

        (named.Name, named.Release).ShouldBe(("claimant", "0.1"));
        named.NotEnforced.ShouldContain("stops");
    }

    [Theory]
    [InlineData("99.0")]
    [InlineData("0.10000")]
    [InlineData("<b>0.1</b>")]
    [InlineData("0.99999999999")]
    public void Names_no_process_of_this_release_a_later_one_or_an_unreadable_one(string version) =>
        Named(
                [Announced("claimant", version), Announced("current", ThisProcess.LibraryVersion)],
                new HostHeartbeat("a", Now, version),
                new HostHeartbeat("b", Now, ThisProcess.LibraryVersion)
            )
            .ShouldBeEmpty();

    [Fact]
    public void Names_no_process_that_has_stopped() =>
        Named(
                [Announced("a", "0.2", secondsAgo: 91), Announced("b", null, secondsAgo: 61) with { IsVersioned = false }],
                new HostHeartbeat("host", Now.AddMinutes(-5))
            )
            .ShouldBeEmpty();

    [Fact]
    public void Names_the_host_instead_of_the_worker_if_an_earlier_host_stored_the_announcement()
    {
        var named = Named([Announced("claimant", "0.2") with { IsVersioned = false }]).ShouldHaveSingleItem();

        (named.Role, named.Name, named.Release).ShouldBe(("host", null, "0.4 or earlier"));
        named.PossiblyNotEnforced.ShouldContain("budgets and loop detection");
        named.NotEnforced.ShouldNotContain("budgets and loop detection");
    }

    [Fact]
    public void Assumes_no_second_host_if_a_heartbeat_explains_the_announcement()
    {
        StoredAnnouncement[] stored = [Announced("a", null, secondsAgo: 55) with { IsVersioned = false }];

        Named(stored, new HostHeartbeat("running", Now)).ShouldHaveSingleItem().Name.ShouldBe("running");
        Named(stored, new HostHeartbeat("stopped", Now.AddSeconds(-65))).ShouldBeEmpty();
    }

    [Fact]
    public void Fills_one_item_of_the_overview_for_a_large_fleet()
    {
        var named = Named([.. Enumerable.Range(10, 25).Select(n => Announced($"w{n}", "0.2"))]);

        var item = OutdatedAttention.Of(named).ShouldHaveSingleItem();

        item.Title.ShouldBe("25 workers of release 0.2 are outdated");
        item.Detail.ShouldEndWith("w28, w29 and 5 more, which `coordination agents list` names.");
    }

    private static StoredAnnouncement Announced(string instance, string? version, int secondsAgo = 0) =>
        new("refund", instance, Now.AddSeconds(-secondsAgo), IntervalMs: null, IsVersioned: true, version);

    private static IReadOnlyList<OutdatedProcess> Named(StoredAnnouncement[] announcements, params HostHeartbeat[] heartbeats) =>
        OutdatedRules.Of(announcements, heartbeats, new HashSet<(string, string)> { ("refund", "claimant") }, Now);
}
