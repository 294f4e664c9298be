using Coordination.Api.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// The worker behind a chat. A test kills the one that hangs, and starts another.
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(args[0]).UsePostgres(args[1])).AddAgent<Narrator>(Narrator.Contract);
builder.Services.AddSingleton<Func<string, CancellationToken, Task>>(
    (_, token) => args[2] == "hangs" ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask
);
builder.Services.ConfigureWorkers(workers =>
    (workers.LeaseTtl, workers.PollInterval) = (TimeSpan.FromSeconds(2), TimeSpan.FromMilliseconds(200))
);
using var host = builder.Build();
await host.RunAsync();
