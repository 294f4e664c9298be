using Coordination.Contracts;
using Coordination.Persistence;
using MassTransit;

namespace Coordination.Sagas.Runs;

/// <summary>What the endpoint's pipeline has established about a message for a run.</summary>
/// <param name="Work">The unit of work that commits the decision.</param>
/// <param name="Cause">The message's verified envelope.</param>
/// <param name="Team">The team that sent it; null if it comes from a host.</param>
/// <param name="Token">Cancels the handling.</param>
internal readonly record struct RunDelivery(IUnitOfWork Work, Envelope Cause, Team? Team, CancellationToken Token)
{
    public static RunDelivery Of(ConsumeContext context) =>
        new(
            context.TryGetPayload<IUnitOfWork>(out var work)
                ? work
                : throw new InvalidOperationException(
                    "A run needs a unit of work: host it with AddRuns, which puts its endpoint into the pipeline."
                ),
            context.TryGetPayload<Envelope>(out var envelope)
                ? envelope
                : throw new InvalidOperationException("A run needs the envelope of its message: its endpoint is missing the guard filter."),
            context.TryGetPayload<Team>(out var team) ? team : null,
            context.CancellationToken
        )
        {
            IsForErasedId = context.HasPayloadType(typeof(SagaTombstone)),
        };

    /// <summary>Whether the message names an erased id that has no run: retention has deleted it, or the submission joined another run.</summary>
    public bool IsForErasedId { get; private init; }
}
