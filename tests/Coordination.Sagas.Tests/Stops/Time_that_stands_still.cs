using Coordination.Workers;

namespace Coordination.Sagas.Tests.Stops;

[Trait("req", "BKP-06")]
public sealed class Time_that_stands_still
{
    private static readonly DateTimeOffset Zero = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Against a reference that looks at every minute.</summary>
    [Fact]
    public void Counts_each_moment_once_in_which_any_stop_covers_the_work()
    {
        var dice = new Random(4242);
        for (var course = 0; course < 2_000; course++)
        {
            var stops = Enumerable.Range(0, dice.Next(6)).Select(_ => Stop(dice)).ToList();
            var places = StopScopes.Of("default", ["a"], Guid.Empty, Guid.Empty);
            var (from, to) = (dice.Next(50), 50 + dice.Next(50));

            var expected = Enumerable
                .Range(from, to - from)
                .Count(minute => stops.Any(stop => stop.Covers == "agent:a" && stop.SetAt <= At(minute) && stop.IsInForce(At(minute))));

            StopRules.PauseDuration(stops, places, At(from), At(to)).ShouldBe(TimeSpan.FromMinutes(expected), $"course {course}");
        }
    }

    [Fact]
    public void Holds_up_what_a_stop_in_force_covers_and_nothing_of_a_like_name()
    {
        FleetStop[] stops = [Stop("agent:refund", 0, null)];

        StopRules.Holding(stops, StopScopes.Of("default", ["refund"], Guid.Empty, Guid.Empty), At(1)).ShouldBe(stops[0]);
        StopRules.Holding(stops, StopScopes.Of("default", ["refund-eu"], Guid.Empty, Guid.Empty), At(1)).ShouldBeNull();
        StopRules.Holding(stops, StopScopes.Of("agent:refund", ["other"], Guid.Empty, Guid.Empty), At(1)).ShouldBeNull();
    }

    [Theory]
    [InlineData("tool:refund", "refund@1", true)]
    [InlineData("tool:refund", "refund@12", true)]
    [InlineData("tool:refund", "refund-eu@1", false)]
    [InlineData("tool:model", "model@1", true)]
    [InlineData("model:gpt-5", "model@1", true)]
    [InlineData("model:openai", "model@1", true)]
    [InlineData("model:llm.example", "model@1", true)]
    [InlineData("model:llm.example:8443/v1", "model@1", true)]
    [InlineData("model:llm.example:443", "model@1", false)]
    [InlineData("model:gpt-5", "refund@1", false)]
    [InlineData("agent:other", "refund@1", false)]
    [InlineData("agent:other", "a\nagent:other@1", false)]
    public void Holds_up_single_calls_by_their_tool_or_model(string covers, string tool, bool isHeld)
    {
        var asked = """{"model":"gpt-5","provider":"openai","endpoint":"llm.example:8443/v1"}"""u8.ToArray();
        var args = tool == "model@1" ? asked : """[{"model":"gpt-5"}]"""u8.ToArray();
        var places = StopScopes.Of("default", ["a"], Guid.Empty, Guid.Empty) + StopScopes.OfCall(tool, args);

        (StopRules.Holding([Stop(covers, 0, null)], places, At(1)) is not null).ShouldBe(isHeld);
    }

    [Fact]
    public void A_tool_is_the_same_by_its_name_and_by_its_id()
    {
        StopTarget.Tool("refund@2").Scope.ShouldBe(StopTarget.Tool("refund").Scope);
        Should.Throw<ArgumentException>(() => StopTarget.Owner("a\nb"));
    }

    private static FleetStop Stop(Random dice)
    {
        var begin = dice.Next(100);
        return Stop(dice.Next(4) == 0 ? "agent:b" : "agent:a", begin, dice.Next(3) == 0 ? null : begin + dice.Next(60));
    }

    private static FleetStop Stop(string covers, int begin, int? end) =>
        new()
        {
            Id = Guid.NewGuid(),
            Covers = covers,
            SetBy = "ann",
            SetAt = At(begin),
            EndedAt = end is { } minute ? At(minute) : null,
        };

    private static DateTimeOffset At(int minute) => Zero.AddMinutes(minute);
}
