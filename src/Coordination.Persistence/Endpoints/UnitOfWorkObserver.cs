using MassTransit;
using MassTransit.Configuration;
using MassTransit.DependencyInjection;
using MassTransit.Middleware;

namespace Coordination.Persistence;

/// <summary>Puts the unit of work around every consumer and saga message of an endpoint that is configured after it.</summary>
internal sealed class UnitOfWorkObserver(IReceiveEndpointConfigurator endpoint, IRegistrationContext context)
    : IConsumerConfigurationObserver,
        ISagaConfigurationObserver
{
    private readonly List<UnitOfWorkOptions> all = [];

    public void ConsumerConfigured<TConsumer>(IConsumerConfigurator<TConsumer> configurator)
        where TConsumer : class { }

    public void ConsumerMessageConfigured<TConsumer, TMessage>(IConsumerMessageConfigurator<TConsumer, TMessage> configurator)
        where TConsumer : class
        where TMessage : class =>
        Add<TConsumer, TMessage>((IConsumerMessageConfigurator<TMessage>)configurator, new UnitOfWorkOptions(typeof(TMessage)));

    public void SagaConfigured<TSaga>(ISagaConfigurator<TSaga> configurator)
        where TSaga : class, ISaga { }

    public void StateMachineSagaConfigured<TInstance>(ISagaConfigurator<TInstance> configurator, SagaStateMachine<TInstance> stateMachine)
        where TInstance : class, ISaga, SagaStateMachineInstance { }

    public void SagaMessageConfigured<TSaga, TMessage>(ISagaMessageConfigurator<TSaga, TMessage> configurator)
        where TSaga : class, ISaga
        where TMessage : class =>
        Add<TSaga, TMessage>((ISagaMessageConfigurator<TMessage>)configurator, new UnitOfWorkOptions(typeof(TMessage)));

    private void Add<T, TMessage>(IPipeConfigurator<ConsumeContext<TMessage>> pipe, UnitOfWorkOptions options)
        where TMessage : class
    {
        foreach (var other in all.Where(other => other.MeetsIn(options)))
        {
            (other.IsShared, options.IsShared) = (true, true);
        }

        all.Add(options);
        var name = Wire.EndpointOf(endpoint.InputAddress.ToString());
        options.ConsumerId = Coordination.Store.ConsumerId.Of(name, typeof(T).FullName, typeof(TMessage).FullName);
        options.ConsumerType = typeof(T).Name;
        pipe.AddPipeSpecification(
            new FilterPipeSpecification<ConsumeContext<TMessage>>(
                new OutboxConsumeFilter<CoordinationOutbox, TMessage>(
                    new ConsumeScopeProvider(context, (ISetScopedConsumeContext)context),
                    options
                )
            )
        );
    }
}

/// <summary>The options for one consumer or saga of an endpoint and one message type.</summary>
internal sealed class UnitOfWorkOptions(Type message) : OutboxConsumeOptions
{
    /// <summary>Whether another consumer of the endpoint handles the same message, so that this one's commit does not complete it.</summary>
    public bool IsShared { get; set; }

    public bool MeetsIn(UnitOfWorkOptions other) => message.IsAssignableFrom(other.Message) || other.Message.IsAssignableFrom(message);

    private Type Message => message;
}
