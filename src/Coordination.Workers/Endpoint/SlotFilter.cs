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
    public async Task Send(ConsumeContext context, IPipe<ConsumeContext> next)
    {
        if (context.TryGetMessage<CancelStep>(out _))
        {
            await next.Send(context);
            return;
        }

        var isEarly = Arrival.Of(context.ReceiveContext).Early is not null;
        using var slot = isEarly ? TakeFree() : await WaitAsync(context.CancellationToken);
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

    private SlotHold? TakeFree() =>
        !agent.Slots.AreBehind && !stop.Token.IsCancellationRequested && agent.Slots.TryTake() ? new SlotHold(agent.Slots) : null;

    private async Task<SlotHold?> WaitAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stop.Token);
        try
        {
            if (await agent.Slots.WaitAsync(agent.Slots.AreBehind ? TimeSpan.Zero : options.ClaimWait, time, either.Token))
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
