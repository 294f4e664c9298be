namespace Coordination.Persistence.Tests;

public sealed class An_exponential_backoff
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Cap = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(-1, 100)]
    [InlineData(0, 100)]
    [InlineData(3, 800)]
    [InlineData(4, 1_000)]
    [InlineData(int.MaxValue, 1_000)]
    public void Doubles_up_to_its_cap_for_any_count(int doublings, int milliseconds) =>
        Backoff.After(doublings, First, Cap).ShouldBe(TimeSpan.FromMilliseconds(milliseconds));

    [Fact]
    public void Stays_zero_if_its_first_delay_is_zero() => Backoff.After(int.MaxValue, TimeSpan.Zero, Cap).ShouldBe(TimeSpan.Zero);

    [Fact]
    public void Follows_no_delay_with_the_first_one() =>
        (Backoff.Next(TimeSpan.Zero, First, Cap), Backoff.Next(First, First, Cap)).ShouldBe((First, 2 * First));
}
