using System.ClientModel;
using Coordination.Telemetry.Worker;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenAI;

// A worker as users write it. The tests start several, and kill one.
var (broker, database) = (args[0], args[1]);
var lease = TimeSpan.FromSeconds(2);
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(broker).UsePostgres(database));
if (args is [_, _, var address])
{
    // Outlasts the test, which expires the killed worker's lease itself.
    lease = TimeSpan.FromMinutes(5);
    var provider = new Uri(address);
    builder.AddCoordinationTelemetry();
    builder.Services.AddSingleton(
        new OpenAIClient(new ApiKeyCredential("key"), new OpenAIClientOptions { Endpoint = provider })
            .GetChatClient("gpt-4.1")
            .AsIChatClient()
    );
    builder.Services.AddAgent<Investigator>("investigator").AddAgent<Clerk>("clerk");
    builder.Services.AddVoter<Approver>("first").AddVoter<Approver>("second").AddVoter<Approver>("third");
}
else
{
    builder.Services.AddAgent<Listener>("listener").AddAgent<Recaller>(Recaller.Contract);
}

builder.Services.ConfigureWorkers(workers => (workers.LeaseTtl, workers.PollInterval) = (lease, TimeSpan.FromMilliseconds(200)));
using var host = builder.Build();
await host.StartAsync();
Console.WriteLine("up");
await host.WaitForShutdownAsync();
