using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// Claims a batch of commands through <see cref="StepIntake"/>. A command joins if a slot is free, or if it may be claimed ahead of its slot.
/// Any other command waits for a slot in the pipeline.
/// </summary>
internal sealed class CommandBatches(AgentRegistration agent, StepIntake intake, WorkerStop stop) : IBatchHandler
{
    public Type Consumer => typeof(StepConsumer);

    public bool Takes(string contract) => contract is "step.execute.v1" or "step.compensate.v1";

    public async ValueTask<bool> TryHandleAsync(PostgresBatch work, BatchMessage message)
    {
        StepCommand step = message.Body is ExecuteStep execute
            ? ExecuteCommand.From(execute)
            : CompensateCommand.From((CompensateStep)message.Body);
        // The host has stored the claim of a command with locks.
        if (step.FencingToken is not null || agent.Slots.AreBehind || !stop.AcceptsWork)
        {
            return false;
        }

        var slot = SlotHold.TryTake(agent);
        if ((message.State = slot) is null)
        {
            return false;
        }

        await intake.AcceptAsync(work, agent, step, message.Envelope, slot, message.Context.CancellationToken);
        return true;
    }
}
