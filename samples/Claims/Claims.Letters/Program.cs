using Claims.Letters;
using MassTransit;

// An ordinary MassTransit service. It uses none of Coordination's API.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddMassTransit(bus =>
{
    bus.DisableUsageTelemetry();
    bus.AddLetters();
    bus.UsingRabbitMq(
        (context, rabbit) =>
        {
            rabbit.Host(new Uri(builder.Configuration.GetConnectionString("coordination-broker")!));
            rabbit.ReceiveEndpoint(
                "events-letters",
                endpoint =>
                {
                    endpoint.SetQuorumQueue();

                    // The host copies the team's events to this queue. A team's login may declare no other exchange.
                    endpoint.ConfigureConsumeTopology = false;
                    endpoint.PublishFaults = false;
                    endpoint.ConfigureConsumers(context);
                }
            );
        }
    );
});

await builder.Build().RunAsync();
