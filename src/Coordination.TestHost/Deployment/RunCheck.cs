using System.Text.Json;
using Coordination.Sagas.Runs;

namespace Coordination.TestHost;

/// <summary>Checks what lies ahead of one exported run: its started steps, its pending steps and its possible compensations and clean-ups.</summary>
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
                var prediction = await CompensationAsync(step, undo, cancellationToken);
                steps.Add(new CheckedStep(run.RunId, step.Id, undo.AgentType, prediction) { IsCompensation = true });
            }

            if ((isOpen ? PossibleCleanUp(step) : step.CleanUp) is { } cleanUp)
            {
                var prediction = await CleanUpAsync(step, cleanUp, cancellationToken);
                steps.Add(new CheckedStep(run.RunId, step.Id, step.AgentType, prediction) { IsCompensation = true });
            }
        }

        return steps;
    }

    private static bool Is(StepRecording step, params StepStatus[] statuses) =>
        statuses.Any(status => RunJson.NameOf(status) == step.Status);

    /// <summary>Without a contract in the plan, the run tries each version until one can read the input.</summary>
    private static async Task<Prediction> ReadableAsync(
        List<AgentRegistration> versions,
        StepRecording step,
        string? input,
        Func<AgentRegistration, JsonElement, Task> read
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
                await read(version, JsonElement.Parse(input));
                return new(StepOutcome.CanStart);
            }
            catch (Exception error) when (error is not OperationCanceledException)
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
            // Its agents have completed their own steps, and the host completes this one with their ballot's choice.
            return new(StepOutcome.Resumes);
        }

        if (step.Journal.Count > 0 || step.Questions.Count > 0 || step is { Attempt: > 0, Unavailable: not null })
        {
            return await ReplayAsync(step, compensated: null, cancellationToken);
        }

        if (step.Wiring is { } wiring && new PendingInput(predictor, run).FaultOf(step, wiring) is { } fault)
        {
            return new(StepOutcome.Fails, fault);
        }

        return predictor.VersionsFor(step.AgentType, step.Contract) is [_, ..] versions
            ? await ReadableAsync(
                versions,
                step,
                step.Input,
                (agent, input) =>
                    predictor.ReadAsync(
                        agent,
                        predictor.InputOf(agent, input, step.OmittedInput),
                        output: null,
                        isExecution: true,
                        cancellationToken
                    )
            )
            : predictor.Lacking(step.AgentType, $"contract {step.Contract}");
    }

    private async Task<Prediction> ReplayAsync(StepRecording step, StepRecording? compensated, CancellationToken cancellationToken)
    {
        var unread = new UnreadMembers();
        unread.Watch();
        var prediction = await predictor.ReplayAsync(run, step, compensated, cancellationToken);
        return
            prediction.Outcome is StepOutcome.Resumes or StepOutcome.AsksModelAgain or StepOutcome.AsksPersonAgain
            && unread.Describe(OwnResults(step)) is { } lost
            ? new(StepOutcome.Diverges, $"{lost} {prediction.Detail}".TrimEnd())
            : prediction;
    }

    /// <summary>Returns the results of the step's reads and effects, except those that the old build could not restore either.</summary>
    private List<JsonElement> OwnResults(StepRecording step)
    {
        var records = step.Journal.Select(line => line.ToRecord(run.RunId, step.Id, line.Definition ?? "")).ToList();
        var keys = HistoryWriter
            .Read(records)
            .OfType<Request>()
            .Where(request => request.Kind is RequestKind.Read or RequestKind.Effect)
            .Select(request => request.Key)
            .ToHashSet();
        return
        [
            .. step
                .Journal.Where(line => line is { Kind: JournalKind.Outcome, Result: not null } && keys.Contains(line.Key))
                .Where(line => !ResultSerializer.IsDivergent(line.Detail))
                .Select(line => JsonElement.Parse(line.Result!)),
        ];
    }

    private static CompensationRecording? PossibleCleanUp(StepRecording step) =>
        step.Journal.LastOrDefault(line => line is { Kind: JournalKind.Decision, Tool: JournalKind.CleanUpTool })?.Detail is { } contract
            ? new(step.AgentType, CleanUpContract.Of(contract))
            : null;

    private async Task<Prediction> CleanUpAsync(StepRecording step, CompensationRecording cleanUp, CancellationToken cancellationToken)
    {
        if (predictor.VersionsFor(step.AgentType, cleanUp.Contract, compensates: true) is not [var first, ..] versions)
        {
            return predictor.Lacking(step.AgentType, "step's clean-up (ICleanUpAgent)");
        }

        if (await predictor.RemovedUndoAsync(first, run, step) is { } removed)
        {
            return removed;
        }

        return cleanUp.Execution is { Journal.Count: > 0 } execution
            ? await ReplayAsync(execution with { Unavailable = step.Unavailable }, compensated: step, cancellationToken)
            : await ReadableAsync(
                versions,
                step,
                step.Input,
                (agent, input) => predictor.ReadAsync(agent, input, output: null, isExecution: false, cancellationToken)
            );
    }

    private async Task<Prediction> CompensationAsync(StepRecording step, CompensationRecording undo, CancellationToken cancellationToken)
    {
        if (predictor.VersionsFor(undo.AgentType, undo.Contract, compensates: true) is not [var first, ..] versions)
        {
            return predictor.Lacking(undo.AgentType, $"contract {undo.Contract}");
        }

        if (!first.Adapter.Compensates)
        {
            return StepPredictor.Unable(first, "ICompensatingAgent", "declares no compensation");
        }

        if (await predictor.RemovedUndoAsync(first, run, step) is { } removed)
        {
            return removed;
        }

        var output = step.Output is null ? (JsonElement?)null : JsonElement.Parse(step.Output);
        var unread = new UnreadMembers();
        unread.Watch();
        var found = await ReadableAsync(
            versions,
            step,
            undo.Input ?? step.Input,
            (agent, input) => predictor.ReadAsync(agent, input, output, isExecution: false, cancellationToken)
        );
        if (
            found.Outcome == StepOutcome.CanStart
            && output is { } json
            && unread.Describe(undo.AgentType == step.AgentType ? [json] : []) is { } lost
        )
        {
            return new(StepOutcome.Diverges, lost);
        }

        if (found.Outcome != StepOutcome.CanStart || !Is(step, StepStatus.Compensating, StepStatus.CompensationWait))
        {
            return found;
        }

        return undo.Execution switch
        {
            null => new(
                StepOutcome.NotChecked,
                "The compensation is under way, and the export lacks its journal. Export with release 0.5 or later."
            ),
            { Journal.Count: 0 } => found,
            var execution => await ReplayAsync(execution, compensated: step, cancellationToken),
        };
    }
}
