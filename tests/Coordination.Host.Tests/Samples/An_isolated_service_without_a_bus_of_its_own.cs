using MassTransit.Monitoring;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Coordination.Host.Tests.Samples;

public sealed class An_isolated_service_without_a_bus_of_its_own
{
    /// <summary>MassTransit creates its metrics once for each process, so a started bus would prove nothing beside other tests.</summary>
    [Fact]
    public void Has_the_names_of_metrics_that_MassTransit_needs_to_start()
    {
        var services = new ServiceCollection();
        services.AddCoordination(backbone => backbone.UseRabbitMq("amqp://127.0.0.1:1").UsePostgres("Host=127.0.0.1;Port=1").Isolate());
        using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<IOptions<InstrumentationOptions>>().Value.ReceiveTotal.ShouldNotBeNull();
    }
}
