using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using MassTransit;

namespace Coordination.Workers;

/// <summary>
/// Waits for a slot for a command's attempt before a unit of work is opened, and releases the slot if no attempt starts. If no slot frees up in time,
/// this command and those behind it are stored for any worker, and the next attempt is chosen when a worker has a free slot.
/// </summary>
internal sealed class SlotFilter(AgentRegistration agent, WorkerStop stop, WorkerOptions options, TimeProvider time)
    : IFilter<ConsumeContext>
{
    /// <summary>If slots turn over faster than this, storing commands would shorten no wait.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(50);

    public async Task Send(ConsumeContext context, IPipe<ConsumeContext> next)
    {
        if (context.TryGetMessage<CancelStep>(out _))
        {
            await next.Send(context);
            return;
        }

        var isEarly = Arrival.Of(context.ReceiveContext).Early is not null;
        using var slot =
            isEarly || HoldsLocks(context) || !stop.AcceptsWork ? TakeFree() : await WaitAsync(MaxWait(context), context.CancellationToken);
        if (slot is null && isEarly)
        {
            // A command that must wait for a slot is delivered after its sender's commit instead.
            return;
        }

        if (slot is not null)
        {
            context.AddOrUpdatePayload(() => slot, _ => slot);
        }

        await next.Send(context);
    }

    public void Probe(ProbeContext context) => context.CreateFilterScope("agentSlot");

    private SlotHold? TakeFree() => !agent.Slots.AreBehind && stop.AcceptsWork && agent.Slots.TryTake() ? new SlotHold(agent.Slots) : null;

    /// <summary>The host has stored the claim of such a command, and it goes first. Its message must not wait in line to announce that.</summary>
    private static bool HoldsLocks(ConsumeContext context) =>
        (context.TryGetMessage<ExecuteStep>(out var step) && step.Message.FencingToken is not null)
        || (context.TryGetMessage<CompensateStep>(out var undo) && undo.Message.FencingToken is not null);

    /// <summary>The time in the broker counts. Its queue is first in, first out, so a backlog must move to the claims before its steps can take turns.</summary>
    private TimeSpan MaxWait(ConsumeContext context)
    {
        if (agent.Slots.AreBehind)
        {
            return TimeSpan.Zero;
        }

        var waited = context.TryGetPayload<Envelope>(out var envelope) ? time.GetUtcNow() - envelope.SentAt : TimeSpan.Zero;
        var left = options.ClaimWait - waited;
        var maxWait = left > ShortestWait ? left : ShortestWait;
        return maxWait < options.ClaimWait ? maxWait : options.ClaimWait;
    }

    private async Task<SlotHold?> WaitAsync(TimeSpan maxWait, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stop.Token);
        try
        {
            if (await agent.Slots.WaitAsync(maxWait, time, either.Token))
            {
                return new SlotHold(agent.Slots);
            }

            agent.Slots.AreBehind = true;
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
