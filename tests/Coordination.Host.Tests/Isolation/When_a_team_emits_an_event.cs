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
        var installation = intruders.TeamInstallation;
        await installation.AddAsync("post", "--agents", "post-work");
        await installation.AddAsync("mail", "--subscribes", EventType);
        var received = new TaskCompletionSource<ParcelSent>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var subscriber = Subscriber(
            new Uri(installation.Logins["mail"].Broker),
            $"events-{installation.NameOf("mail")}",
            received
        );
        var bus = subscriber.GetRequiredService<IBusControl>();
        await bus.StartAsync(Cancel).WaitAsync(TeamInstallation.MaxWait, Cancel);
        var runs = (
            await installation.StartAsync("post", services => services.AddAgent<Sender>("post-work"))
        ).Services.GetRequiredService<RunClient>();
        await intruders.UntilAsync("SELECT '' FROM coordination.agent_type WHERE agent_type = 'post-work'");

        var run = await runs.SubmitAsync(Plan.Named("post").Step("send", "post-work", new TeamInstallation.Parcel(7)), null, Cancel);
        await intruders.UntilAsync($"SELECT '' FROM coordination.run_history h WHERE run_id = '{run}' AND h::text LIKE '%--publishes%'");
        received.Task.IsCompleted.ShouldBeFalse();
        var granted = await installation.TypeAsync(
            "add",
            installation.NameOf("post"),
            "--agents",
            "post-work",
            "--publishes",
            EventType,
            "--management",
            installation.Management
        );

        granted.ExitCode.ShouldBe(ExitCode.Ok, granted.All);
        (await received.Task.WaitAsync(TeamInstallation.MaxWait, Cancel)).ShouldBe(new ParcelSent(7));
        (await runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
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

    private sealed class Sender : IAgent<TeamInstallation.Parcel, TeamInstallation.Parcel>
    {
        public Task<TeamInstallation.Parcel> ExecuteAsync(
            TeamInstallation.Parcel input,
            AgentContext context,
            CancellationToken cancellationToken
        )
        {
            context.Emit(new ParcelSent(input.Cents));
            return Task.FromResult(input);
        }
    }
}
