using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Calls the agent's method for a command and makes the reply. It throws the agent's failure, or the signal that suspends the attempt.</summary>
internal static class AgentInvocation
{
    public static async Task<StepAnswer> RunAsync(
        AgentRegistration agent,
        StepOrder order,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        StepAnswer answer;
        try
        {
            answer = order switch
            {
                CarryOutOrder step => await CarryOutAsync(agent, step, context, effects, services, stop),
                UndoOrder undo => await UndoAsync(agent, undo, context, services, stop),
                VoteOrder vote => await VoteAsync(agent, vote, context, effects, services, stop),
                _ => throw new ArgumentOutOfRangeException(nameof(order)),
            };
        }
        catch (Exception error)
        {
            if (context.Suspension.Signal is null && !stop.IsCancellationRequested)
            {
                effects?.Fallbacks.Revoke(error);
            }

            await EndAsync(context, effects);
            throw;
        }

        await EndAsync(context, effects);
        // A step that caught a failure and did not declare what its result lacks has not succeeded.
        if (effects?.Failures.Concealed is not { } failure)
        {
            return answer;
        }

        effects.Fallbacks.Revoke(failure);
        await effects.FlushAsync();
        throw failure;
    }

    /// <summary>Waits for the effects in flight. A suspension then replaces whatever the agent returned or threw.</summary>
    private static async Task EndAsync(StepContext context, EffectSession? effects)
    {
        context.Suspension.AgentReturned();
        if (effects is not null)
        {
            await effects.EndAsync();
        }

        if (context.Suspension.Signal is { } signal)
        {
            throw signal;
        }
    }

    private static async Task<StepAnswer> CarryOutAsync(
        AgentRegistration agent,
        CarryOutOrder order,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var output = await agent.Adapter.ExecuteAsync(services, order.Input, context, stop);
        var answer = StepAnswer.Completed(order, output, effects?.Failures.Missing, effects?.Forgotten);
        // The host's limits are checked here: if the host refused the reply, the run would wait for it in vain.
        return BodyLimits.Check(answer.Message) is [var problem, ..]
            ? throw new PermanentFailure($"The agent's result is not valid: {problem.Message}", ReasonCode.ContractInvalid)
            : answer.Light();
    }

    private static async Task<StepAnswer> UndoAsync(
        AgentRegistration agent,
        UndoOrder order,
        StepContext context,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        await agent.Adapter.CompensateAsync(services, order.Input, order.Output ?? default, context, stop);
        return StepAnswer.Compensated(order);
    }

    private static async Task<StepAnswer> VoteAsync(
        AgentRegistration agent,
        VoteOrder order,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var vote = await Votes.AskAsync(agent, order, services, context, stop);
        if (!vote.Chooses)
        {
            // An abstention asserts nothing that a caught failure could make wrong.
            effects?.Failures.Excuse();
        }

        return StepAnswer.Voted(agent, order, vote.Lacking(effects?.Failures.Missing ?? []));
    }
}
