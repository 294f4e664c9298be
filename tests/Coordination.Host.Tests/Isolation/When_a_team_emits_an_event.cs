using Coordination.Host.CommandLine;
using Coordination.Workers;
using MassTransit;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Isolation;

public sealed record ParcelSent(long Cents);

[Trait("needs", "servers"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class When_a_team_emits_an_event(Intruders intruders)
{
    private const string EventType = "Coordination.Host.Tests.Isolation:ParcelSent";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_waits_for_the_right_to_publish_and_reaches_the_consumer_of_a_subscribing_team()
    {
        var street = intruders.Street;
        await street.AddAsync("post", "--agents", "post-work");
        await street.AddAsync("mail", "--subscribes", EventType);
        var received = new TaskCompletionSource<ParcelSent>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var subscriber = Subscriber(new Uri(street.Logins["mail"].Broker), $"events-{street.NameOf("mail")}", received);
        var bus = subscriber.GetRequiredService<IBusControl>();
        await bus.StartAsync(Cancel).WaitAsync(Street.Patience, Cancel);
        var runs = (
            await street.StartAsync("post", services => services.AddAgent<Sender>("post-work"))
        ).Services.GetRequiredService<RunClient>();
        await intruders.UntilAsync("SELECT '' FROM coordination.agent_type WHERE agent_type = 'post-work'");

        var run = await runs.SubmitAsync(Plan.Named("post").Step("send", "post-work", new Street.Parcel(7)), null, Cancel);
        await intruders.UntilAsync($"SELECT '' FROM coordination.run_history h WHERE run_id = '{run}' AND h::text LIKE '%--publishes%'");
        received.Task.IsCompleted.ShouldBeFalse();
        var granted = await street.TypeAsync(
            "add",
            street.NameOf("post"),
            "--agents",
            "post-work",
            "--publishes",
            EventType,
            "--management",
            street.Management
        );

        granted.ExitCode.ShouldBe(ExitCode.Ok, granted.All);
        (await received.Task.WaitAsync(Street.Patience, Cancel)).ShouldBe(new ParcelSent(7));
        (await runs.WaitAsync(run, Street.Patience, Cancel)).Status.ShouldBe("completed");
        await bus.StopAsync(Cancel);
    }

    private static ServiceProvider Subscriber(Uri broker, string queue, TaskCompletionSource<ParcelSent> received) =>
        new ServiceCollection()
            .AddLogging()
            .AddSingleton(received)
            .AddMassTransit(bus =>
            {
                bus.DisableUsageTelemetry();
                bus.AddConsumer<Listener>();
                bus.UsingRabbitMq(
                    (context, rabbit) =>
                    {
                        rabbit.Host(broker);
                        rabbit.ReceiveEndpoint(
                            queue,
                            endpoint =>
                            {
                                endpoint.ConfigureConsumeTopology = false;
                                endpoint.PublishFaults = false;
                                endpoint.ConfigureConsumer<Listener>(context);
                            }
                        );
                    }
                );
            })
            .BuildServiceProvider();

    private sealed class Listener(TaskCompletionSource<ParcelSent> received) : IConsumer<ParcelSent>
    {
        public Task Consume(ConsumeContext<ParcelSent> context) => Task.FromResult(received.TrySetResult(context.Message));
    }

    private sealed class Sender : IAgent<Street.Parcel, Street.Parcel>
    {
        public Task<Street.Parcel> ExecuteAsync(Street.Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Emit(new ParcelSent(input.Cents));
            return Task.FromResult(input);
        }
    }
}
