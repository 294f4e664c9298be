using Coordination.Testing;

namespace Coordination.Gateway.Tests.Models;

[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class Embeddings_of_a_real_server
{
    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Are_those_of_a_direct_call_and_are_charged_once(string sdk)
    {
        await using var server = await LlamaServer.StartAsync(
            ["--embeddings", "--pooling", "mean", "--parallel", "1"],
            TestContext.Current.CancellationToken
        );
        var url = new Uri(server.Endpoint, "v1");
        await using var host = await ModelHost.StartAsync(Sdk.Named(sdk).ModelCalls(TestDefaults.Newest), url);
        var call = new ClientCall("embeddings") { Backend = "main" };

        var (through, direct) = (await host.CallAsync(call), await host.CallAsync(call with { Url = $"{url}" }));

        through.Answer.ShouldNotBeNull().ShouldBe(direct.Answer);
        var cost = through.Run.Cost.Own;
        through.Answer.ShouldContain($"\"prompt_tokens\":{cost.Tokens},");
        (cost.MicroUsd, cost.Calls, cost.UnknownCalls).ShouldBe((cost.Tokens * 10, 1, 0));
    }
}
