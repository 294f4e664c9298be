using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A process of the installation, until it is killed.</summary>
internal static class Child
{
    public const string Ready = "ready";

    /// <param name="parts">What it holds. The one with the services submits the work.</param>
    /// <param name="place">Its folder.</param>
    /// <param name="servers">Broker and database; empty: it is embedded.</param>
    public static async Task RunAsync(Part parts, Place place, string[] servers)
    {
        await using var app = Installation.Build(
            backbone =>
                servers is [var broker, var database]
                    ? backbone.UseRabbitMq(broker).UsePostgres(database)
                    : backbone.UseInMemory().UseSqlite(place.Database),
            parts,
            place.Bank,
            place.Pace,
            workers =>
            {
                // Who is told to stop has a minute for it, and is killed before.
                workers.CancelGrace = TimeSpan.FromMinutes(1);
                workers.ClaimWait = TimeSpan.Zero;
            }
        );
        if (parts.HasFlag(Part.Services))
            await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await app.StartAsync();
        Console.WriteLine(Ready);
        if (parts.HasFlag(Part.Services))
        {
            var runs = app.Services.GetRequiredService<RunClient>();
            await Eventually.Until(
                async () => (await runs.GetAgentTypesAsync()).Count >= Installation.Agents.Length,
                TimeSpan.FromMinutes(2),
                "the agents"
            );
            // The line that starts the work. On servers it is the connection string of the team that submits.
            var submitter = Console.ReadLine()!;
            using var seeds = new Seeds(app, place.Pace);
            await seeds.SowAsync();
            if (servers is not [])
                await seeds.SowOnServersAsync(submitter);
            seeds.Work.Write(place.Work);
            Console.WriteLine(Ready);
        }
        await Task.Delay(Timeout.Infinite);
    }
}
