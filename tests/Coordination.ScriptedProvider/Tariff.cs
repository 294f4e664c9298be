namespace Coordination.Testing.Providers;

/// <summary>What the scripted provider charges, in US dollars. Its ratios are those of LiteLLM's price list for Anthropic's and OpenAI's models.</summary>
internal static class Tariff
{
    public static decimal Of(Reply reply)
    {
        var usage = reply.Usage;
        var perMillion =
            2m * (usage.Input - usage.CachedInput - usage.CacheCreation)
            + 0.2m * usage.CachedInput
            + 2.5m * (usage.CacheCreation - usage.HourCacheCreation)
            + 4m * usage.HourCacheCreation
            + 10m * usage.Output;
        var tier = reply.ServiceTier switch
        {
            "priority" => 2m,
            "flex" => 0.5m,
            _ => 1m,
        };
        return tier * perMillion / 1_000_000
            + 0.01m * reply.Items.OfType<WebSearchItem>().Count()
            + 0.03m * reply.Items.OfType<CodeInterpreterItem>().Count();
    }
}
