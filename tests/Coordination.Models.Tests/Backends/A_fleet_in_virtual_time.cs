using static Coordination.Models.Tests.Backends.SimulatedFleet;

namespace Coordination.Models.Tests.Backends;

public sealed class A_fleet_in_virtual_time
{
    private static readonly BackendSettings Declared = new();

    [Theory, Trait("req", "UPS-12")]
    [InlineData(20, 3, 170, 1)]
    [InlineData(20, 3, 170, 2)]
    [InlineData(20, 30, 17, 3)]
    [InlineData(5, 2, 50, 4)]
    [InlineData(200, 4, 150, 5)]
    [Trait("tier", "ci")]
    public void Learns_a_hidden_limit(int limit, int processes, int agents, int seed)
    {
        var fleet = new SimulatedFleet(seed);
        fleet.Provider = _ => fleet.Serving < limit ? Answer.Good(0.4 + 0.2 * fleet.Dice.NextDouble()) : Answer.Refused();
        fleet.Add(processes, agents);

        fleet.Run(120);

        var calls = fleet.Between(20, 120).ToList();
        (Served(calls) / (limit * 100)).ShouldBeGreaterThan(0.85);
        (calls.Count(call => call.Answer.Status == 429) / (double)calls.Count).ShouldBeLessThan(0.05);
        calls.Select(call => call.By).Distinct().Count().ShouldBe(processes);
    }

    [Fact, Trait("req", "UPS-12")]
    public void Follows_a_limit_that_falls_and_rises()
    {
        var (fleet, limit) = (new SimulatedFleet(), 40);
        fleet.Provider = _ => fleet.Serving < limit ? Answer.Good() : Answer.Refused();
        fleet.Add(3, 60);
        fleet.Run(30);

        limit = 10;
        fleet.Run(30);
        fleet.State().Limit.Value!.Value.ShouldBeInRange(8, 12);

        limit = 100;
        fleet.Run(60);
        fleet.State().Limit.Value!.Value.ShouldBeInRange(80, 120);
    }

    [Fact, Trait("req", "UPS-12")]
    public void Keeps_its_throughput_when_a_provider_refuses_one_call_in_a_hundred_at_any_load()
    {
        var fleet = new SimulatedFleet();
        fleet.Provider = _ => fleet.Dice.Next(100) == 0 ? Answer.Refused() : Answer.Good();
        fleet.Add(3, 30);

        fleet.Run(180);

        (Served(fleet.Between(60, 180)) / (90 * 120)).ShouldBeGreaterThan(0.8);
    }

    [Fact, Trait("req", "UPS-12")]
    public void Uses_a_quota_that_the_provider_renews_every_minute()
    {
        var fleet = new SimulatedFleet();
        fleet.Provider = _ =>
            fleet.Between(Math.Floor(fleet.Seconds / 60) * 60, double.MaxValue).Count(call => call.Answer.Status == 200) < 600
                ? Answer.Good()
                : Answer.Refused();
        fleet.Add(3, 50);

        fleet.Run(240);

        fleet.Between(60, 240).Count(call => call.Answer.Status == 200).ShouldBe(1_800);
        fleet.Between(60, 240).Count(call => call.Answer.Status == 429).ShouldBeLessThan(3 * 250);
    }

    [Theory, Trait("req", "UPS-12")]
    [InlineData(20, 30)]
    [InlineData(1, 3)]
    [InlineData(7, 2)]
    public void Never_exceeds_a_configured_concurrency_and_serves_every_process(int limit, int processes)
    {
        var (fleet, most) = (new SimulatedFleet(), 0);
        fleet.Provider = _ =>
        {
            most = Math.Max(most, fleet.InFlight + 1);
            return Answer.Good(2 * fleet.Dice.NextDouble());
        };
        var all = fleet.Add(processes, 10, new BackendSettings { Concurrency = limit });
        fleet.Run(40);
        fleet.Calls.Select(call => call.By).Distinct().Count().ShouldBe(processes);

        fleet.Kill(all[0]);
        fleet.Run(40);

        most.ShouldBe(limit);
        (Served(fleet.Between(55, 80)) / (limit * 25)).ShouldBeGreaterThan(0.75);
    }

    [Theory, Trait("req", "UPS-12")]
    [InlineData(600, null, 0, 600)]
    [InlineData(6, null, 0, 6)]
    [InlineData(null, 100_000L, 1_000, 100)]
    [InlineData(null, 100_000L, 25_000, 4)]
    public void Keeps_to_calls_and_tokens_per_minute(int? calls, long? tokens, long perCall, int perMinute)
    {
        var fleet = new SimulatedFleet();
        fleet.Add(3, 20, new BackendSettings { CallsPerMinute = calls, TokensPerMinute = tokens }, tokens: perCall);

        fleet.Run(180);

        Enumerable
            .Range(0, 120)
            .Max(from => fleet.Between(from, from + 60).Count())
            .ShouldBeLessThanOrEqualTo(perMinute + 1 + perMinute / 20);
        fleet.Calls.Count.ShouldBeGreaterThanOrEqualTo(perMinute * 3 * 95 / 100);
    }

    [Fact, Trait("req", "UPS-12")]
    public void Divides_an_operators_limit_by_weight_and_lends_what_a_team_does_not_use()
    {
        var fleet = new SimulatedFleet
        {
            Set = new() { Concurrency = 20, Weights = Declared.Weights.Add("payments", 3) },
        };
        var payments = fleet.Add(2, 50, team: "payments");
        fleet.Add(2, 50, team: "support");
        fleet.Run(30);
        Concurrency(fleet, "payments", 10, 30).ShouldBe(15, 1);
        Concurrency(fleet, "support", 10, 30).ShouldBe(5, 1);

        payments.ForEach(process => process.Agents = 0);
        fleet.Run(30);

        Concurrency(fleet, "support", 40, 60).ShouldBe(20, 1);
    }

    [Fact, Trait("req", "UPS-12")]
    public void Keeps_a_teams_share_when_another_invents_demand_and_permits()
    {
        var fleet = new SimulatedFleet { Set = new() { Concurrency = 20 } };
        var liar = fleet.Add(1, 0, team: "liar")[0];
        fleet.Add(2, 50, team: "honest");

        for (var second = 0; second < 120; second++)
        {
            liar.Lies = new TeamDemand("liar", TeamDemand.All, second % 9 == 8 ? 0 : 100_000);
            fleet.Run(1);
        }

        Concurrency(fleet, "honest", 20, 120).ShouldBe(10, 1);
    }

    [Fact, Trait("req", "UPS-09")]
    public void Pauses_every_process_for_a_Retry_After_and_then_sends_one_probe()
    {
        var fleet = new SimulatedFleet();
        fleet.Add(3, 10, Declared);
        fleet.Run(5);
        var asked = fleet.Calls.Count;
        fleet.Provider = _ => fleet.Calls.Count == asked ? Answer.Refused(retryAfter: 30) : Answer.Good(3);

        fleet.Run(70);

        var start = fleet.Calls[asked].Start;
        fleet.Between(start + 2, start + 30).ShouldBeEmpty();
        fleet.Between(start + 30, start + 32).Count().ShouldBeLessThanOrEqualTo(1);
        fleet.Between(start + 50, 75).Count().ShouldBeGreaterThan(100);
        fleet.IsOpen().ShouldBeFalse();
    }

    [Fact, Trait("req", "UPS-03")]
    public void Keeps_the_breaker_closed_through_10000_calls_with_5_percent_errors()
    {
        var fleet = new SimulatedFleet();
        fleet.Provider = _ => fleet.Dice.Next(20) == 0 ? Answer.Error() : Answer.Good(0.1);
        fleet.Add(3, 10, Declared);

        while (fleet.Calls.Count < 10_000)
        {
            fleet.Run(0.5);
            fleet.IsOpen().ShouldBeFalse();
        }
    }

    [Fact, Trait("req", "UPS-03")]
    public void Keeps_the_breaker_closed_when_only_one_process_sees_errors()
    {
        var fleet = new SimulatedFleet();
        var all = fleet.Add(3, 10, Declared);
        fleet.Provider = process => process == all[0] ? Answer.Error(0.02) : Answer.Good(2);

        for (var second = 0; second < 40; second++)
        {
            fleet.Run(1);
            fleet.IsOpen().ShouldBeFalse();
        }
    }

    [Fact, Trait("req", "UPS-03"), Trait("req", "UPS-05"), Trait("req", "UPS-06"), Trait("req", "RTY-08")]
    public void Probes_an_outage_of_an_hour_one_call_at_a_time_and_then_starts_slowly()
    {
        var fleet = new SimulatedFleet();
        fleet.Add(3, 8, Declared);
        fleet.Run(10);
        fleet.Provider = _ => Answer.Error();
        fleet.Run(3_600);

        var probes = fleet.Between(12, 3_610).Select(call => call.Start).ToList();
        probes.Count.ShouldBeInRange(9, 12);
        probes.Zip(probes.Skip(1), (one, next) => next - one).ShouldAllBe(gap => gap >= 10 && gap < 605);

        fleet.Provider = _ => Answer.Good(3);
        fleet.Run(640);

        var after = fleet.Between(3_610, 4_250).Select(call => call.Start).ToList();
        (after[1] - after[0]).ShouldBeGreaterThanOrEqualTo(3);
        (after[2] - after[1]).ShouldBeGreaterThanOrEqualTo(3);
        after.Count(start => start < after[1] + 5).ShouldBeLessThanOrEqualTo(4);
        fleet.IsOpen().ShouldBeFalse();
        fleet.InFlight.ShouldBe(24);
    }

    [Fact, Trait("req", "UPS-06")]
    public void Gives_the_probe_to_another_process_when_the_prober_dies()
    {
        var fleet = new SimulatedFleet { Provider = _ => Answer.Error() };
        fleet.Add(3, 5, Declared);
        fleet.Run(3);
        fleet.Provider = _ => Answer.Good(60);
        fleet.Run(10);
        fleet.Kill(fleet.Between(3, 13).ShouldHaveSingleItem().By);

        fleet.Provider = _ => Answer.Good();
        fleet.Run(20);

        fleet.IsOpen().ShouldBeFalse();
    }

    [Fact, Trait("req", "UPS-03")]
    public void Opens_the_breaker_of_a_declared_backend_that_refuses_everything()
    {
        var fleet = new SimulatedFleet { Provider = _ => Answer.Refused() };
        fleet.Add(2, 5, Declared);

        fleet.Run(25);
        fleet.IsOpen().ShouldBeFalse();
        fleet.Run(15);
        fleet.IsOpen().ShouldBeTrue();
    }

    private static double Served(IEnumerable<Call> calls) =>
        calls.Where(call => call.Answer.Status == 200).Sum(call => call.Answer.Seconds);

    private static double Concurrency(SimulatedFleet fleet, string team, double from, double to) =>
        Served(fleet.Between(from, to).Where(call => call.By.Team == team)) / (to - from);
}
