using Coordination.Testing;

namespace Coordination.EndToEnd.Tests.Outside;

/// <summary>The sample's <c>--dining</c> on PostgreSQL and RabbitMQ. COORDINATION_DINING_ROUNDS sets the rounds for each of the five models.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class Dining_agents_on_servers
{
    [Fact]
    [Trait("req", "LCK-03")]
    public async Task Never_deadlock_and_all_eat()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        var rounds = Environment.GetEnvironmentVariable("COORDINATION_DINING_ROUNDS") ?? "2";
        using var desk = new SampleFolder(tickets: 0);

        using var sample = SampleProcess.Start(
            "sample",
            "--dining",
            "--rounds",
            rounds,
            "--data",
            desk.Data,
            "--broker",
            $"{broker}",
            "--database",
            database
        );
        await sample.EndAsync(TimeSpan.FromMinutes(10));

        TestContext.Current.TestOutputHelper!.WriteLine(sample.Output);
        sample.ExitCode.ShouldBe(0, sample.Output);
        sample.Output.ShouldContain("\"deadlocks\":0,");
    }
}
