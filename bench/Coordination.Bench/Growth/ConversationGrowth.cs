using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Bench.Growth;

/// <summary>Measures one conversation whose turns add 1 KB of text each. The model gets the whole history, and takes no time.</summary>
internal static class ConversationGrowth
{
    private static readonly AgentContract<Written, Written> Contract = new("conversation");
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);

    public static async Task RunAsync()
    {
        Environment.SetEnvironmentVariable(PostgresServer.CountStatements, "yes");
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        var database = await postgres.NewDatabaseAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(rabbit.Amqp.AbsoluteUri).UsePostgres(database).AddRuns());
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddRunClient().AddAgent<Assistant>(Contract);
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        await using var source = NpgsqlDataSource.Create(database);
        await using var connection = await source.OpenConnectionAsync();
        var runs = host.Services.GetRequiredService<RunClient>();
        var (chat, empty) = (runs.Conversation(Contract, "customer"), await StoredBytesAsync(connection));

        var table = new MarkdownTable("turns>", "stored kB>", "last turn ms>", "median of the last 20>");
        List<double> durations = [];
        for (var turn = 1; turn <= 1_000; turn++)
        {
            var clock = Stopwatch.StartNew();
            await runs.WaitAsync(await chat.SendAsync(new(Texts.Of(turn, 1_000 - Texts.Length)), $"{turn}"), MeasuredRuns.MaxWait);
            durations.Add(clock.Elapsed.TotalMilliseconds);
            if (turn is not (100 or 1_000))
                continue;
            var (stored, median) = (await StoredBytesAsync(connection) - empty, durations.TakeLast(20).Order().ElementAt(10));
            table.Add($"{turn:N0}", $"{stored / 1e3:N0}", $"{durations[^1]:N0}", $"{median:N0}");
        }
        Console.WriteLine(table);

        await MarkerScan.QueryAsync(connection, "CREATE EXTENSION pg_stat_statements; SELECT CAST(pg_stat_statements_reset() AS text)");
        await Task.Delay(IdleTime);
        var idle = await NumberAsync(connection, "SELECT sum(calls) FROM pg_stat_statements WHERE query LIKE '%conversation%'");
        Console.WriteLine($"Statements about conversations in {IdleTime.TotalSeconds} idle seconds: {idle}");
        await host.StopAsync();
    }

    /// <summary>Adds up the live rows of all tables.</summary>
    private static async Task<long> StoredBytesAsync(NpgsqlConnection connection)
    {
        long bytes = 0;
        foreach (var table in await MarkerScan.QueryAsync(connection, "SELECT tablename FROM pg_tables WHERE schemaname = 'coordination'"))
            bytes += await NumberAsync(connection, $"SELECT sum(pg_column_size(t.*)) FROM ONLY coordination.\"{table[0]}\" t");
        return bytes;
    }

    private static async Task<long> NumberAsync(NpgsqlConnection connection, string query)
    {
        await using var command = new NpgsqlCommand($"SELECT CAST(COALESCE(({query}), 0) AS bigint)", connection);
        return (long)(await command.ExecuteScalarAsync())!;
    }

    internal sealed class Assistant : IAgent<Written, Written>
    {
        public async Task<Written> ExecuteAsync(Written input, AgentContext context, CancellationToken cancellationToken)
        {
            var history = context.Conversation.History;
            history.Add(new(ChatRole.User, input.Text));
            var response = await context.Ask(ScriptedModel.WithoutTools, history);
            history.AddMessages(response);
            return new(response.Text);
        }
    }
}
