using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Calls the agent's method for a command and makes the reply. It throws the agent's failure, or the signal that suspends the attempt.</summary>
internal static class AgentInvocation
{
    public static async Task<StepReply> RunAsync(
        AgentRegistration agent,
        StepCommand command,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        StepReply reply;
        try
        {
            reply = command switch
            {
                ExecuteCommand step => await ExecuteAsync(agent, step, context, effects, services, stop),
                CompensateCommand undo when CleanUpContract.IsCleanUp(undo) => await CleanUpAsync(agent, undo, context, services, stop),
                CompensateCommand undo => await context.RunAsync(() => UndoAsync(agent, undo, context, services, stop)),
                VoteCommand vote => await VoteAsync(agent, vote, context, effects, services, stop),
                _ => throw new ArgumentOutOfRangeException(nameof(command)),
            };
        }
        catch (Exception error)
        {
            if (context.Suspension.Signal is null && !stop.IsCancellationRequested)
            {
                effects?.Policy.AttemptFailed(error);
            }

            // The agent may have worded the user's message only after an act, for example one that redacts it. An interrupted turn needs the
            // message without an act too. A step that has made no request keeps its journal empty, unless it fails for good.
            if (
                effects is { Scheduler.History.LastNumber: > 0 }
                || (
                    effects is { Defaults.KeepsChatMessages: true, TurnMessage: not null }
                    && context.Suspension.Signal is null or PermanentFailure
                    && !stop.IsCancellationRequested
                    && FailureClassifier.Classify(context.Suspension.Signal ?? error, agent.Options).Class == FailureClass.Permanent
                )
            )
            {
                effects.NoteTurnMessage();
            }

            await EndAsync(context, effects);
            throw;
        }

        await EndAsync(context, effects);
        // A step that caught a failure and did not declare what its result lacks has not succeeded.
        if (effects?.Failures.Concealed is not { } failure)
        {
            if (context.IsInConversation)
            {
                reply = reply with { Turn = context.Conversation.Changes((command as ExecuteCommand)?.Input) };
                // Stores the warning about a repaired history.
                await context.Session.FlushAsync();
            }

            return reply.With(context.SharedRecords.Changes).With(context.Events);
        }

        effects.RetryAfter(failure);
        await effects.FlushAsync();
        throw failure;
    }

    /// <summary>Waits for the effects in flight. A suspension then replaces whatever the agent returned or threw.</summary>
    private static async Task EndAsync(StepContext context, EffectSession? effects)
    {
        if (effects is not null)
        {
            await effects.EndAsync();
            effects.Scheduler.AsyncVoid.Check();
        }

        if (context.Suspension.Signal is { } signal)
        {
            throw signal;
        }
    }

    private static async Task<StepReply> ExecuteAsync(
        AgentRegistration agent,
        ExecuteCommand command,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var input = agent.Adapter.InputOf(command.Input, command.OmittedInput, context);
        context.Executed = command;
        JsonElement output;
        try
        {
            output = await context.RunAsync(() => agent.Adapter.ExecuteAsync(services, input, context, stop));
        }
        catch (Exception error)
        {
            ReportUnusedAnswers(agent, context, error, stop);
            throw;
        }

        context.CheckResult(output);
        ReportUnusedAnswers(agent, context, effects?.Failures.Concealed, stop);
        var reply = StepReply.Completed(command, output, effects?.Failures.Missing, effects?.Forgotten, agent.ReportedContract);
        // The host's limits are checked here: if the host refused the reply, the run would wait for it in vain.
        return BodyLimits.Check(reply.Message) is [var problem, ..]
            ? throw new PermanentFailure($"The agent's result is not valid: {problem.Message}", ReasonCode.ContractInvalid)
            : reply.Light();
    }

    /// <summary>Only the step's last execution reports, because a later one may still use an answer.</summary>
    private static void ReportUnusedAnswers(AgentRegistration agent, StepContext context, Exception? error, CancellationToken stop)
    {
        if (context.Effects is not { Suspension.Signal: null } effects)
        {
            return;
        }

        if (error is null)
        {
            new UnusedAnswers(effects).ReportCompleted(context.HasReadAnswers);
        }
        else if (
            error is not SuspendSignal
            && !stop.IsCancellationRequested
            && FailureClassifier.Classify(error, agent.Options).Class == FailureClass.Permanent
        )
        {
            new UnusedAnswers(effects).ReportFailed();
        }
    }

    private static async Task<StepReply> UndoAsync(
        AgentRegistration agent,
        CompensateCommand command,
        StepContext context,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var input = agent.Adapter.InputOf(command.Input, command.OmittedInput, context);
        await agent.Adapter.CompensateAsync(services, input, command.Output ?? default, context, stop);
        return StepReply.Compensated(command);
    }

    private static async Task<StepReply> CleanUpAsync(
        AgentRegistration agent,
        CompensateCommand command,
        StepContext context,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var effects = await context.Session.EffectsToCleanUpAsync();
        var input = agent.Adapter.InputOf(command.Input, command.OmittedInput, context);
        return await context.RunAsync(async () =>
        {
            await agent.Adapter.CleanUpAsync(services, input, effects, context, stop);
            return StepReply.Compensated(command);
        });
    }

    private static async Task<StepReply> VoteAsync(
        AgentRegistration agent,
        VoteCommand command,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var vote = await context.RunAsync(() => Votes.AskAsync(agent, command, services, context, stop));
        if (!vote.Chooses && effects?.Failures is { } failures)
        {
            // A voter that abstains because a call has failed could not vote. Only its veto still counts.
            var cause = failures.Undeclared?.Code ?? (failures.Missing.Count > 0 ? ReasonCode.Degraded : null);
            if (cause is not null && vote.Veto is null)
            {
                vote = VoteAnswer.Abstain($"{VoteFailure.Rationale(cause)}. {vote.Rationale}".TrimEnd());
            }

            failures.Excuse();
        }

        vote = vote with { Model = Votes.ModelName(effects?.Models.LastAnswering) ?? vote.Model };
        return StepReply.Voted(agent, command, vote.Lacking(effects?.Failures.Missing ?? []));
    }
}
