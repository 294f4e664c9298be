using System.Text.Json;

namespace Coordination.Workers;

// Typed access to the outputs.
public sealed partial record RunInfo
{
    /// <summary>Returns the output of a final step, which is one that no other step depends on.</summary>
    /// <exception cref="InvalidOperationException"><see cref="Outputs"/> lacks the step, or its output is not a <typeparamref name="T"/>.</exception>
    public T Output<T>(StepHandle<T> step)
    {
        ArgumentNullException.ThrowIfNull(step);
        return Output<T>(step.Id);
    }

    /// <inheritdoc cref="Output{T}(StepHandle{T})"/>
    /// <remarks>Members that <typeparamref name="T"/> does not declare are ignored.</remarks>
    public T Output<T>(string stepId)
    {
        if (ErasedAt is { } at)
        {
            throw new InvalidOperationException(ErasureTime.NoOutputs(RunId, at));
        }

        if (!Outputs.TryGetValue(stepId, out var output))
        {
            throw new InvalidOperationException(
                IsTerminal
                    ? $"Run {RunId} is {Status} and has no output of step '{stepId}'. A run returns only the outputs of its completed final steps, which no other step depends on."
                    : $"Run {RunId} is {Status}, and has no outputs until it ends."
            );
        }

        try
        {
            return AgentJson.Read<T>(output, AgentJson.Tolerant)!;
        }
        catch (JsonException error)
        {
            throw new InvalidOperationException(
                $"The output of step '{stepId}' of run {RunId} is not a {typeof(T).Name}. {error.Message}",
                error
            );
        }
    }

    internal T OnlyOutput<T>() =>
        Outputs.Count == 1
            ? Output<T>(Outputs.Keys.First())
            : throw new InvalidOperationException($"Run {RunId} has {Outputs.Count} outputs. Read them with run.Output(step).");
}
