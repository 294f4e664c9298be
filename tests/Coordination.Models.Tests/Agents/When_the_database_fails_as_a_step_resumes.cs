using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Models.Tests.Agents;

[Trait("needs", "servers")]
public sealed class When_the_database_fails_as_a_step_resumes
{
    [Fact]
    public async Task The_worker_reads_the_journal_again_and_uses_up_no_attempt()
    {
        var token = TestContext.Current.CancellationToken;
        var database = new NpgsqlConnectionStringBuilder(await (await TestServers.Postgres(token)).NewInstallationAsync(token));
        var broker = await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token);
        await using var proxy = new TcpProxy(database.Host!, database.Port);
        (database.Host, database.Port) = ("127.0.0.1", proxy.Port);
        await using var worker = await Embedded.StartAsync(
            agent: options => options.WaitInPlace = TimeSpan.Zero,
            servers: c => c.UseRabbitMq($"{broker}").UsePostgres(database.ConnectionString)
        );
        var run = await worker.SubmitAsync(async context =>
            $"{(await context.ReceiveAsync<string>("go", TimeSpan.FromHours(1), token))?.Payload} {context.Attempt}"
        );
        await worker.SuspendedAsync(run, "a message");

        proxy.CutAtRequest("hash FROM coordination.effect_journal WHERE", times: 4);
        await worker.Runs.SendAsync(run, "go", "attempt", cancellationToken: token);

        (await worker.OutputAsync(run), proxy.Struck).ShouldBe(("attempt 1", 4));
    }
}
