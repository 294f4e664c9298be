using System.Text.Json;
using Coordination.Testing;
using Coordination.Workers;
using static Coordination.Host.Tests.Feed.Watching;

namespace Coordination.Host.Tests.Feed;

// Shown values on both databases.
public abstract partial class FeedContract
{
    [Fact]
    public async Task A_shown_value_is_read_while_the_step_runs_while_it_waits_and_after_its_end()
    {
        var seen = Gate();
        var run = await site.SubmitAsync(async context =>
        {
            context.Show("cart", new Cart("tea", 1));
            await seen.Task;
            context.Show("cart", new Cart("tea", 2));
            await context.AskPersonAsync<bool>("buy", new("Buy it?"));
            context.Show("cart", new Cart("tea", 3));
        });

        await Eventually.Until(
            async () => await CartOfAsync(run) == new Cart("tea", 1),
            TeamInstallation.MaxWait,
            "the first value",
            Cancel
        );
        seen.SetResult();
        await Runs.ReadUntilAsync(run, FeedEventKind.Question);
        (await CartOfAsync(run)).ShouldBe(new Cart("tea", 2));
        await Runs.AnswerAsync(run, "one", "buy", true, "ana", Cancel);
        await Runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        (await CartOfAsync(run)).ShouldBe(new Cart("tea", 3));
        (await site.ReadAsync("SELECT count(*) FROM §effect_journal WHERE run_id = @run AND tool = 'shown:cart'", run, Count)).ShouldBe(3);

        static long Count(System.Data.Common.DbDataReader row) => row.GetInt64(0);
    }

    [Fact]
    public async Task A_shown_null_differs_from_a_name_that_was_not_shown()
    {
        var run = await site.SubmitAsync(context =>
        {
            context.Show("it's 100% 💶", JsonElement.Parse("null"));
            return Task.CompletedTask;
        });
        await Runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        (await Runs.GetStateJsonAsync(run, "it's 100% 💶", Cancel)).ShouldNotBeNull().ValueKind.ShouldBe(JsonValueKind.Null);
        (await Runs.GetStateAsync<int>(run, "it's 100% 💶", Cancel)).ShouldBe(0);
        foreach (var (id, name) in new[] { (run, "%"), (run, "a\0"), (run, ""), (Guid.NewGuid(), "it's 100% 💶") })
            (await Runs.GetStateJsonAsync(id, name, Cancel)).ShouldBeNull(name);
    }

    [Fact]
    public async Task A_retry_that_fails_sooner_keeps_the_shown_value_of_the_attempt_that_came_furthest()
    {
        var run = await site.SubmitAsync(context =>
        {
            for (var done = 1; done <= 10 / context.Attempt; done++)
                context.Show("done", done);
            throw new IOException("The disk is busy.");
        });

        (await Runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("failed");

        (await Runs.GetStateAsync<int>(run, "done", Cancel)).ShouldBe(10);
    }

    private Task<Cart?> CartOfAsync(Guid run) => Runs.GetStateAsync<Cart>(run, "cart", Cancel);

    private sealed record Cart(string Item, int Count);
}
