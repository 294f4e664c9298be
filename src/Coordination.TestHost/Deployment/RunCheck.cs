using System.Text.Json;
using Coordination.Sagas.Runs;

namespace Coordination.TestHost;

/// <summary>Checks what lies ahead of one exported run: its started steps, its pending steps and its possible compensations.</summary>
internal sealed class RunCheck(StepPredictor predictor, RunRecording run)
{
    public async Task<List<CheckedStep>> StepsAsync(CancellationToken cancellationToken)
    {
        List<CheckedStep> steps = [];
        // The host itself completes a vote.
        foreach (var step in run.Steps.Where(step => step.Contract != VotePlan.Contract))
        {
            var isOpen = Is(
                step,
                StepStatus.Pending,
                StepStatus.BallotWait,
                StepStatus.Dispatched,
                StepStatus.RetryWait,
                StepStatus.InputWait
            );
            if (isOpen)
            {
                steps.Add(new CheckedStep(run.RunId, step.Id, step.AgentType, await ForwardAsync(step, cancellationToken)));
            }

            if (
                step.Compensation is { } undo
                && (isOpen || Is(step, StepStatus.Done, StepStatus.Compensating, StepStatus.CompensationWait))
            )
            {
                steps.Add(new CheckedStep(run.RunId, step.Id, undo.AgentType, Compensation(step, undo)) { IsCompensation = true });
            }
        }

        return steps;
    }

    private static bool Is(StepRecording step, params StepStatus[] statuses) =>
        statuses.Any(status => RunJson.NameOf(status) == step.Status);

    /// <summary>Without a contract in the plan, the run tries each version until one can read the input.</summary>
    private static Prediction Readable(
        List<AgentRegistration> versions,
        StepRecording step,
        string? input,
        Action<AgentRegistration, JsonElement> read
    )
    {
        if (input is null)
        {
            return Is(step, StepStatus.Pending)
                ? new(StepOutcome.InputUnknown, "Its input depends on steps that have not completed.")
                : new(StepOutcome.NotChecked, $"The export lacks its input: {step.Unavailable}.");
        }

        string? problem = null;
        foreach (var version in versions)
        {
            try
            {
                read(version, JsonElement.Parse(input));
                return new(StepOutcome.CanStart);
            }
            catch (Exception error)
            {
                // The constructor of the agent's own type may throw anything.
                problem ??= error.Message;
            }
        }

        return new(StepOutcome.Fails, problem!);
    }

    private async Task<Prediction> ForwardAsync(StepRecording step, CancellationToken cancellationToken)
    {
        if (step.IsAgreed && !Is(step, StepStatus.Pending))
        {
            return new(StepOutcome.NotChecked, "Several agents execute it in a ballot, whose votes the export lacks.");
        }

        if (step.Journal.Count > 0 || step.Questions.Count > 0 || step is { Attempt: > 0, Unavailable: not null })
        {
            return await predictor.ReplayAsync(run, step, cancellationToken);
        }

        return predictor.VersionsFor(step.AgentType, step.Contract) is [_, ..] versions
            ? Readable(versions, step, step.Input, (agent, input) => agent.Adapter.Read(input, agent.Options.ValidateNestedInput))
            : predictor.Lacking(step.AgentType, $"contract {step.Contract}");
    }

    private Prediction Compensation(StepRecording step, CompensationRecording undo)
    {
        if (predictor.VersionsFor(undo.AgentType, undo.Contract, compensates: true) is not [var first, ..] versions)
        {
            return predictor.Lacking(undo.AgentType, $"contract {undo.Contract}");
        }

        if (!first.Adapter.Compensates)
        {
            return new(StepOutcome.Fails, $"{first.Class.Name} does not implement ICompensatingAgent.");
        }

        var output = step.Output is null ? (JsonElement?)null : JsonElement.Parse(step.Output);
        var found = Readable(
            versions,
            step,
            undo.Input ?? step.Input,
            (agent, input) => agent.Adapter.Read(input, validatesNested: false, output)
        );
        return found.Outcome == StepOutcome.CanStart && Is(step, StepStatus.Compensating, StepStatus.CompensationWait)
            ? new(StepOutcome.NotChecked, "The compensation is under way, and the export lacks its journal.")
            : found;
    }
}
