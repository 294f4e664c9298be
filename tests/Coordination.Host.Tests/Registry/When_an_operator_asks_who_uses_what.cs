using Coordination.Host.CommandLine;
using Coordination.Host.Tests.Budgets;

namespace Coordination.Host.Tests.Registry;

[Trait("needs", "servers")]
public sealed class When_an_operator_asks_who_uses_what(Spenders fleet) : IClassFixture<Spenders>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "REG-05"), Trait("req", "REG-04")]
    public async Task A_host_without_a_monitor_counts_and_the_commands_show_users_and_orphans()
    {
        const string Plan = """{ "name": "essay", "steps": [{ "id": "one", "agentType": "writer", "input": { "calls": 2 } }] }""";
        await fleet.DoAsync("submit - --wait --tenant red --requester ann", Plan);
        (await fleet.DoAsync("registry list")).Error.ShouldContain("The first count is not finished");

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        string[] command = ["host", "--urls", "http://127.0.0.1:0", "--broker", fleet.Broker, "--database", fleet.Database];
        var host = Task.Run(() => Typed.RunAsync([], command, cancellationToken: stop.Token), Cancel);
        try
        {
            await fleet.UntilAsync("registry list --kind model", "model\tpaid\t\t\t\twriter\t2\t");
        }
        finally
        {
            await stop.CancelAsync();
            await host;
        }

        (await fleet.DoAsync("registry users model paid")).Out.ShouldContain("essay\tann\tred\twriter\t\t2\t");
        (await fleet.DoAsync("registry users agent writer --json")).Json.GetProperty("uses").GetInt32().ShouldBe(1);
        (await fleet.DoAsync("registry users model paid --tenant blue")).Out.ShouldContain("No use of model 'paid'.");
        (await fleet.DoAsync("registry orphans --kind agent --json")).Json.GetProperty("rows").GetArrayLength().ShouldBe(2);
        (await fleet.TypeAsync("registry users model piad")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await fleet.TypeAsync("registry users modle paid")).ExitCode.ShouldBe(ExitCode.Usage);
        (await fleet.TypeAsync("registry list --days 31")).ExitCode.ShouldBe(ExitCode.Usage);
    }
}
