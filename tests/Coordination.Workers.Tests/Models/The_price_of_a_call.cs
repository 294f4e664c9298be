namespace Coordination.Workers.Tests.Models;

public sealed class The_price_of_a_call
{
    private static readonly ModelPrice Price = ModelPrice.FromUsd(input: 3, output: 15, cachedInput: 0.3m) with
    {
        CacheWritePerMillion = 3_750_000,
        MaxOutputTokens = 64_000,
        LongContext = new(200_000, ModelPrice.FromUsd(input: 6, output: 22.5m)),
    };

    [Fact]
    public void Counts_cached_and_written_tokens_within_the_input() =>
        Price.Of(input: 10_000, cached: 6_000, output: 1_000, written: 2_000).ShouldBe(6_000 + 1_800 + 7_500 + 15_000);

    [Theory]
    [InlineData(200_000, 615_000)]
    [InlineData(200_001, 1_222_506)]
    public void Is_that_of_the_long_context_tier_for_the_whole_call_above_its_threshold(long input, long cost) =>
        Price.Of(input, cached: 0, output: 1_000).ShouldBe(cost);

    [Fact]
    public void Is_estimated_from_the_prompt_and_at_its_highest_for_a_strict_budget() =>
        Estimates
            .Of(promptBytes: 3_000, maxOutput: null, Price)
            .ShouldBe((new Estimate(3_000 + 61_440, 5_096), new Estimate(11_250 + 960_000, 67_000)));

    [Fact]
    public void Is_never_shown_as_zero_if_it_is_unknown() =>
        new Spend[] { new(0, 9, 1, 1, 0), new(0, 9, 2, 1, 0), new(240, 9, 2, 1, 0), Spend.None }
            .Select(spend => spend.ToString())
            .ShouldBe(["unknown", "unknown", "at least $0.00024", "$0.00"]);
}
