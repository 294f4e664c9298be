namespace Coordination.Workers.Tests.Effects;

public sealed class A_sleep_in_a_test
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public sealed record Order(int Id, TimeSpan PollEvery);

    private sealed class Carrier
    {
        public int Polls { get; private set; }

        public Task<bool> HasShippedAsync(CancellationToken _) => Task.FromResult(++Polls == 3);
    }

    private sealed class Tracker(Carrier carrier) : IAgent<Order, Order>
    {
        public async Task<Order> ExecuteAsync(Order order, AgentContext context, CancellationToken cancellationToken)
        {
            while (!await context.Read("shipped", new { order.Id }, carrier.HasShippedAsync))
                await context.SleepAsync(order.PollEvery, cancellationToken);
            return order;
        }
    }

    [Fact]
    public async Task Skips_its_time_once_however_often_the_step_is_replayed()
    {
        var (context, carrier) = (new TestAgentContext(), new Carrier());
        var start = context.Now();

        await new Tracker(carrier).ExecuteAsync(new Order(7, TimeSpan.FromHours(6)), context, Token);
        context.Slept.ShouldBe(TimeSpan.FromHours(12));
        (context.Now() - start).ShouldBeGreaterThanOrEqualTo(TimeSpan.FromHours(12));

        var next = await context.NextAttemptAsync();
        await new Tracker(carrier).ExecuteAsync(new Order(7, TimeSpan.FromDays(1)), next, Token);
        (next.Slept, carrier.Polls).ShouldBe((TimeSpan.FromHours(12), 3));
    }

    [Fact]
    public async Task Wins_against_a_child_run_that_does_not_end_and_loses_against_one_that_does()
    {
        var context = new TestAgentContext { Runs = { ["fast"] = TestAgentContext.Completed("a", 1) } };

        var fast = context.CallAsync<int>("fast", "a", new { }, Token);
        (await Task.WhenAny(context.SleepAsync(TimeSpan.FromHours(1), Token), fast)).ShouldBe(fast);
        var limit = context.SleepAsync(TimeSpan.FromHours(1), Token);
        (await Task.WhenAny(context.CallAsync<int>("slow", "a", new { }, Token), limit)).ShouldBe(limit);
    }

    [Fact]
    public async Task Limits_a_child_run_with_the_same_winner_in_every_replay()
    {
        var context = new TestAgentContext { Runs = { ["fast"] = TestAgentContext.Completed("a", 1) } };
        static Task<int> CallAsync(AgentContext context, string name) =>
            context.WithTimeoutAsync(name, TimeSpan.FromHours(1), token => context.CallAsync<int>(name, "a", new { }, token), Token);

        (await CallAsync(context, "fast")).ShouldBe(1);
        await Should.ThrowAsync<TimeoutException>(CallAsync(context, "slow"));

        // By now both sleeps are over and both child runs have ended.
        var next = await context.NextAttemptAsync();
        (next.Runs["fast"], next.Runs["slow"]) = (TestAgentContext.Completed("a", 1), TestAgentContext.Completed("a", 2));
        (await CallAsync(next, "fast")).ShouldBe(1);
        await Should.ThrowAsync<TimeoutException>(CallAsync(next, "slow"));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(367 * 86_400_000L)]
    public void Is_refused_if_it_has_no_end_or_is_too_long(long milliseconds) =>
        Should
            .Throw<ArgumentOutOfRangeException>(() => new TestAgentContext().SleepAsync(TimeSpan.FromMilliseconds(milliseconds), Token))
            .Message.ShouldContain("366 days");
}
