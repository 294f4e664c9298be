using System.Text.Json;
using Coordination.Gateway;
using Coordination.Host.Replays;
using Coordination.Workers;

namespace Coordination.Host.TestMode;

/// <summary>The operation <c>replay</c>: executes the program's agent against an exported step. It has no time limit, because the agent may be at a breakpoint.</summary>
internal static class ReplayOperation
{
    /// <summary>Returns how the replay has ended.</summary>
    /// <exception cref="InvalidDataException">The file is no export.</exception>
    /// <exception cref="ArgumentException">The export has no such step of this agent.</exception>
    public static async Task<object> RunAsync(
        ProgramConnection program,
        ReleaseDefaults defaults,
        JsonElement message,
        CancellationToken cancellationToken
    )
    {
        await using var services = OfflineProgram.ServicesOf(program, defaults, showsLogs: true);
        var (agent, file) = (services.GetRequiredService<AgentRegistration>(), message.Text("file"));
        var run = RecordingFile.Load(file);
        var stepId = StepOf(run, agent.Type, message.TextOrNull("stepId"));
        var context = TestAgentContext.FromExport(file, run, stepId, message.Flag("withCheckpoints"), new(agent.Options, services));
        try
        {
            var output = await context.ReplayRemoteAsync(
                (input, omitted, stop) =>
                    agent.Adapter.ExecuteAsync(services, agent.Adapter.InputOf(input, omitted, context), context, stop),
                cancellationToken
            );
            var recorded = run.Steps.First(step => step.Id == stepId).Output;
            return new
            {
                End = "returned",
                Output = output,
                HasRecordedOutput = recorded is not null,
                RecordedOutput = JsonElement.Parse(recorded ?? "null"),
            };
        }
        catch (ReplayDivergedException diverged)
        {
            return new
            {
                End = "diverged",
                Message = SdkNames.In(program, diverged.Message),
                diverged.Call,
                diverged.Path,
                diverged.Recorded,
                diverged.Actual,
            };
        }
        catch (InputRequiredException question)
        {
            return new
            {
                End = "suspended",
                Message = $"The recording ends at the open question '{question.QuestionId}': {question.Question}",
            };
        }
        catch (SuspendSignal signal)
        {
            return new { End = "suspended", Message = $"The recording ends during a wait. {signal.Message}" };
        }
        catch (Exception error) when (error is not OutsideCallException && !cancellationToken.IsCancellationRequested)
        {
            return new { End = "failed", error.Message };
        }
    }

    private static string StepOf(RunRecording run, string agentType, string? stepId)
    {
        List<string> own = [.. run.Steps.Where(step => step.AgentType == agentType).Select(step => step.Id)];
        var steps = string.Join(", ", run.Steps.Select(step => $"{step.Id} ({step.AgentType})"));
        return (stepId, own) switch
        {
            (null, [var only]) => only,
            (null, [_, _, ..]) => throw new ArgumentException(
                $"The agent '{agentType}' has several steps in run {run.RunId}, so name one: {string.Join(", ", own)}.",
                nameof(stepId)
            ),
            (not null, _) when own.Contains(stepId) => stepId,
            _ => throw new ArgumentException(
                $"The export of run {run.RunId} has no step {(stepId is null ? "" : $"'{stepId}' ")}of the agent '{agentType}'. Its steps: {steps}. "
                    + "For a step of a child run, export that run.",
                nameof(stepId)
            ),
        };
    }
}
