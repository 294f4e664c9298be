using MassTransit;

namespace Coordination.Persistence;

/// <summary>An endpoint given as a delegate.</summary>
internal sealed record DelegateEndpoint(
    string Name,
    Action<IBusRegistrationContext, IReceiveEndpointConfigurator> Body,
    int ConcurrentMessageLimit,
    int PrefetchCount,
    bool IsGuarded
) : IEndpointContribution
{
    /// <summary>Contracts whose handling only changes the database.</summary>
    public IReadOnlyCollection<string> Early { get; init; } = [];

    public Func<IServiceProvider, IBatchHandler?>? Batches { get; init; }

    IBatchHandler? IEndpointContribution.CreateBatchHandler(IServiceProvider services) => Batches?.Invoke(services);

    bool IEndpointContribution.BeginsEarly(string contract) => Early.Contains(contract);

    public void Configure(IBusRegistrationContext context, IReceiveEndpointConfigurator endpoint) => Body(context, endpoint);
}
