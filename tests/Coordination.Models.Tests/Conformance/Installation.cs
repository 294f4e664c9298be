using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Conformance;

/// <summary>One embedded installation for the tests of a class.</summary>
public sealed class Installation : IAsyncLifetime
{
    internal Embedded Host { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Host = await Embedded.StartAsync();

    public ValueTask DisposeAsync() => Host.DisposeAsync();

    internal async Task<RunInfo> RunAsync(Func<AgentContext, Task<string>> code) => await Host.EndAsync(await Host.SubmitAsync(code));

    internal async Task<Spend> CostAsync(IChatClient client, bool isStreamed, ModelPrice? price)
    {
        var run = await RunAsync(async context => (await context.Model(client, price).AskAsync(isStreamed)).Text);
        run.Status.ShouldBe("completed", run.Detail);
        return run.Cost.Own;
    }

    /// <summary>An exact cost equals the bill, and a lower bound does not exceed it.</summary>
    internal static void ShouldBeTrue(Spend cost, ScriptedProvider provider, string because)
    {
        var recorded = cost.MicroUsd / 1_000_000m;
        if (cost.IsPartial)
            recorded.ShouldBeLessThanOrEqualTo(provider.Bill, because);
        else if (cost.EstimatedCalls == 0)
            recorded.ShouldBe(provider.Bill, because);
    }
}
