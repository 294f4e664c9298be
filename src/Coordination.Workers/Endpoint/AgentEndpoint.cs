using Coordination.Persistence;
using MassTransit;

namespace Coordination.Workers;

/// <summary>The queue <c>agent-&lt;type&gt;</c>.</summary>
internal sealed class AgentEndpoint(
    AgentRegistration agent,
    StepIntake intake,
    WorkerStop stop,
    WorkerOptions options,
    IUnitOfWorkFactory units,
    TimeProvider time
) : IEndpointContribution
{
    /// <summary>In embedded mode no other process can take a command, so this many wait in memory. Queuing one in the table costs three commits.</summary>
    private const int WaitingWhenEmbedded = 256;

    public string Name => Wire.AgentEndpoint(agent.Type);

    /// <summary>By default as many deliveries may wait for a slot as there are slots. Inline agents run in the delivery itself.</summary>
    public int ConcurrentMessageLimit => agent.Options.Inline ? agent.Slots.Count : agent.Options.PrefetchCount ?? agent.Slots.Count;

    public int PrefetchCount =>
        agent.Options.PrefetchCount ?? Math.Max(agent.Slots.Count, units.Dialect.IsEmbedded ? WaitingWhenEmbedded : 0);

    public bool TakesClaims => true;

    /// <summary>A command only becomes a claim, so it may be handled before its sender commits, unless an inline agent runs in the delivery.</summary>
    bool IEndpointContribution.BeginsEarly(string contract) =>
        !agent.Options.Inline && contract is "step.execute.v1" or "step.compensate.v1";

    int IEndpointContribution.ExtraMessages => agent.Options.PrefetchCount is null ? agent.Slots.Ahead.Limit : 0;

    IBatchHandler? IEndpointContribution.CreateBatchHandler(IServiceProvider services) =>
        agent.Options.Inline ? null : new CommandBatches(agent, intake, stop);

    public void Configure(IBusRegistrationContext context, IReceiveEndpointConfigurator endpoint)
    {
        if (!agent.Options.Inline)
        {
            ((IPipeConfigurator<ConsumeContext>)endpoint).UseFilter(new SlotFilter(agent, stop, options, time));
        }

        endpoint.Consumer(() => new StepConsumer(agent, intake));
    }
}
