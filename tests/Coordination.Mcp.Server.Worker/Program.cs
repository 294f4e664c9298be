using Coordination.Mcp.Server.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// The worker behind the tools. The tests kill it, and start it again.
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(args[0]).UsePostgres(args[1])).AddToolAgents();
using var host = builder.Build();
await host.StartAsync();
Console.WriteLine("up");
await host.WaitForShutdownAsync();
