using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Bench.Day;

internal sealed record Bill(int Ms);

internal sealed record Paid(bool Done);

/// <summary>The target's database; the container has one for the product's.</summary>
internal sealed record Ledger(NpgsqlDataSource Target);

/// <summary>Works a while, then writes a line into the target's ledger. A second ledger has the moments at which it was told to stop.</summary>
internal sealed class Payer(Ledger ledger) : IAgent<Bill, Paid>
{
    private static readonly EffectTool Pay = new("pay", EffectClass.Keyed);

    public async Task<Paid> ExecuteAsync(Bill input, AgentContext context, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(input.Ms, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            await WriteAsync("stopped", context.RunId);
            throw;
        }

        return await context.Effect(
            Pay,
            new { },
            async (_, _) =>
            {
                await WriteAsync("paid", context.RunId);
                return new Paid(true);
            }
        );
    }

    private async Task WriteAsync(string table, Guid run)
    {
        await using var command = ledger.Target.CreateCommand($"INSERT INTO {table} (run_id) VALUES ($1)");
        command.Parameters.Add(new NpgsqlParameter { Value = run });
        await command.ExecuteNonQueryAsync();
    }
}

/// <summary>A process of the fleet.</summary>
internal static class Member
{
    public const string Argument = "--member";

    public static async Task<int> RunAsync(string role)
    {
        static string Told(string name) => Environment.GetEnvironmentVariable(name)!;
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddSimpleConsole().SetMinimumLevel(LogLevel.Error);
        builder.Services.AddSingleton(new Ledger(NpgsqlDataSource.Create(Told("DAY_LEDGER"))));
        builder.Services.AddCoordination(backbone =>
        {
            backbone.UseRabbitMq(Told("DAY_BROKER")).UsePostgres(Told("DAY_DATABASE"));
            if (role == "host")
                backbone.AddRuns();
        });
        if (role == "worker")
        {
            foreach (var type in Told("DAY_TYPES").Split(','))
                builder.Services.AddAgent<Payer>(type, agent => agent.Concurrency = int.Parse(Told("DAY_PLACES")));
        }

        using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine("up");
        await host.WaitForShutdownAsync();
        return 0;
    }
}
