using System.Text.Json;

namespace Coordination.Workers;

// An agent's clean-up in tests.
public sealed partial class TestAgentContext
{
    /// <summary>The latest attempt of this step's clean-up.</summary>
    private TestAgentContext? cleanUp;

    /// <summary>The journal of the step that this context cleans up; null if it executes the step.</summary>
    private MemoryJournal? JournalOfStep { get; init; }

    /// <summary>
    /// Runs the agent's clean-up as a worker does if the step ends after this attempt without a result. A second call is the clean-up's next attempt, which
    /// replays the first.
    /// </summary>
    /// <param name="agent">The agent.</param>
    /// <param name="input">The step's input.</param>
    /// <returns>The clean-up's context; null if the step has made no effect, so that the agent was not called.</returns>
    public async Task<TestAgentContext?> CleanUpAsync<TInput>(ICleanUpAgent<TInput> agent, TInput input)
    {
        ArgumentNullException.ThrowIfNull(agent);
        return await ReverseAsync((effects, context) => agent.CleanUpAsync(input, effects, context, CancellationToken.None));
    }

    /// <summary>Undoes the effects of this step as a worker does. A second call is the next attempt, which replays the first.</summary>
    /// <returns>The context of the undoing calls; null if the step has made no effect.</returns>
    public async Task<TestAgentContext?> UndoAsync(IUndoingAgent agent)
    {
        ArgumentNullException.ThrowIfNull(agent);
        return await ReverseAsync(UndoList.Of(agent).RunAsync);
    }

    private async Task<TestAgentContext?> ReverseAsync(Func<PerformedEffects, TestAgentContext, Task> reverse)
    {
        if (!EffectHistory.Of(await journal.LoadAsync(CancellationToken.None)).Values.Any(PerformedEffects.MayHaveActed))
        {
            return null;
        }

        var context = cleanUp = await (cleanUp?.NextAttemptAsync() ?? FirstCleanUpAsync());
        foreach (var (name, run) in Runs)
        {
            context.Runs[name] = run;
        }

        await reverse(await context.Session.EffectsToCleanUpAsync(), context);
        return context;
    }

    private Task<TestAgentContext> FirstCleanUpAsync() =>
        NextAttemptAsync(ExecuteCommand.NoAnswers, new MemoryJournal(TimeProvider.System) { Skipped = journal.Skipped });

    private StepCommand Command
    {
        get
        {
            var input = JsonSerializer.SerializeToElement<object?>(null);
            return JournalOfStep is null
                ? new ExecuteCommand
                {
                    RunId = RunId,
                    StepId = StepId,
                    Attempt = Attempt,
                    AgentType = AgentType,
                    Input = input,
                    TimeoutMs = 0,
                }
                : new CompensateCommand
                {
                    RunId = RunId,
                    StepId = StepId,
                    Attempt = Attempt,
                    AgentType = AgentType,
                    Input = input,
                    Output = null,
                    TimeoutMs = 0,
                };
        }
    }
}
