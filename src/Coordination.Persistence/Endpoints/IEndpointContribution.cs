using System.ComponentModel;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Declares a receive endpoint. It is resolved from the container when the bus is created, so it may be registered before or after
/// <c>AddCoordination</c>. All endpoints share the same pipeline (guard, dead letters, retry, unit of work).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IEndpointContribution
{
    /// <summary>Queue and exchange name, for example <c>agent-refund</c>.</summary>
    string Name { get; }

    /// <summary>Messages handled at the same time.</summary>
    int ConcurrentMessageLimit { get; }

    /// <summary>Unacknowledged messages the broker may send ahead.</summary>
    int PrefetchCount { get; }

    /// <summary>Whether the messages are Coordination contracts, which the guard validates. False for a plain MassTransit program.</summary>
    bool IsGuarded => true;

    /// <summary>Whether the endpoint accepts an agent type's commands by claiming them in the database.</summary>
    bool TakesClaims => false;

    /// <summary>
    /// Whether this contract's handler only changes the database through the unit of work, and makes no external call. It may then start before
    /// the message's sender has committed, and commit together with it.
    /// </summary>
    internal bool BeginsEarly(string contract) => false;

    /// <summary>How many messages the endpoint can take at present beyond its two limits.</summary>
    internal int ExtraMessages => 0;

    /// <summary>Returns null if every message passes through the pipeline.</summary>
    internal IBatchHandler? CreateBatchHandler(IServiceProvider services) => null;

    /// <summary>Adds consumers or sagas; called inside the pipeline.</summary>
    void Configure(IBusRegistrationContext context, IReceiveEndpointConfigurator endpoint);
}
