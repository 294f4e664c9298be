using Coordination.Contracts;
using Coordination.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The C# program of <see cref="RentalCases"/>, with its host and the HTTP API in one process.</summary>
internal static class RentalProgram
{
    /// <param name="defaults">The release whose defaults it names.</param>
    /// <param name="url">The address of its API.</param>
    /// <param name="warehouse">The address of the <see cref="Warehouse"/>.</param>
    /// <param name="database">A connection string, or the path of a file.</param>
    /// <param name="broker">Null for a file.</param>
    public static async Task<WebApplication> StartAsync(string defaults, string url, string warehouse, string database, string? broker)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.WebHost.UseKestrelCore().UseUrls(url);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Error);
        builder
            .AddCoordination(
                defaults,
                options =>
                {
                    (options.Role, options.Migrate) = (CoordinationRole.Everything, true);
                    if (broker is null)
                        options.File = database;
                    else
                        (options.Database, options.Broker) = (database, broker);
                    options.Consensus.AddFile(RentalCases.ConsensusFile);
                }
            )
            .AddSingleton(_ => new WarehouseClient(new Uri(warehouse)))
            .AddAgent<RentalAgent>(new AgentContract<Rental, RentalReceipt>("rental"), agent => agent.Contained = true)
            .AddAgent<DeskAgent>(new AgentContract<DeskLine, DeskLine>("desk"));
        foreach (var voter in RentalCases.Voters)
            builder.Services.AddVoter<RentalClerk>(voter);
        builder.AddCoordinationApi(api => api.ToolsFile = RentalCases.ToolsFile);
        var app = builder.Build();
        await app.StartAsync();
        return app;
    }
}
