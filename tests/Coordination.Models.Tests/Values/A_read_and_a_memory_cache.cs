using Coordination.Workers;
using Microsoft.Extensions.Caching.Memory;

namespace Coordination.Models.Tests.Values;

public sealed class A_read_and_a_memory_cache
{
    [Fact]
    public async Task Hold_the_step_with_the_cause_if_the_cache_has_kept_the_read_out_of_the_history()
    {
        var held = await Should.ThrowAsync<InputRequiredException>(
            RestartAsync((context, cache) => cache.GetOrCreateAsync("rate", _ => context.Read("rate", null, _ => LoadRateAsync())))
        );

        held.Question.ShouldContain("move the cache into the read's function");
    }

    [Fact]
    public async Task Survive_a_restart_if_the_read_uses_the_cache() => (await RestartAsync(RateAsync)).ShouldBe(1);

    private static Task<int> RateAsync(AgentContext context, IMemoryCache cache)
    {
        return context.Read("rate", null, _ => cache.GetOrCreateAsync("rate", _ => LoadRateAsync()));
    }

    private static Task<int> LoadRateAsync() => Task.FromResult(2);

    /// <summary>The first process has the rate 1 in its cache. It has changed to 2 when the second one starts.</summary>
    private static async Task<int> RestartAsync(Func<AgentContext, IMemoryCache, Task<int>> rateOf)
    {
        using var warm = new MemoryCache(new MemoryCacheOptions());
        using var cold = new MemoryCache(new MemoryCacheOptions());
        warm.Set("rate", 1);
        var first = new TestAgentContext();
        await QuoteAsync(first, warm);
        return await QuoteAsync(await first.NextAttemptAsync(), cold);

        async Task<int> QuoteAsync(AgentContext context, IMemoryCache cache)
        {
            var rate = await rateOf(context, cache);
            await context.Effect("reserve", EffectClass.Keyed, null, (_, _) => Task.CompletedTask);
            return rate;
        }
    }
}
