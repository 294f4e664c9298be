using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.RealServer;

/// <summary>One model server and one embedded installation for the tests of a class.</summary>
public sealed class LocalModel : IAsyncLifetime
{
    internal LlamaServer Server { get; private set; } = null!;

    internal Embedded Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await LlamaServer.StartAsync([], TestContext.Current.CancellationToken);
        Host = await Embedded.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (Host?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (Server?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    internal Route Connect(WireFormat format) => new(Server.Endpoint, format);

    /// <summary>Runs a step to its end, and checks that its cost is exactly what the server has counted meanwhile.</summary>
    internal async Task<RunInfo> RunAsync(Func<AgentContext, Task<string>> code)
    {
        var before = await Route.BillMicroUsdAsync(Server);
        var run = await Host.EndAsync(await Host.SubmitAsync(code));
        var (cost, bill) = (run.Cost.Own, await Route.BillMicroUsdAsync(Server) - before);
        (cost.MicroUsd, cost.UnknownCalls, cost.EstimatedCalls).ShouldBe((bill, 0, 0), $"{run.Status}, {run.Reason}: {run.Detail}");
        return run;
    }
}
