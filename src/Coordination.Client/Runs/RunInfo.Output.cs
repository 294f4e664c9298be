using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

// Typed access to the outputs.
public sealed partial record RunInfo
{
    [JsonIgnore]
    private OutputReader Reader { get; init; } = new(ClientChecks.Default, Step: null);

    /// <summary>Returns the output of a final step, which is one that no other step depends on.</summary>
    /// <exception cref="InvalidOperationException"><see cref="Outputs"/> lacks the step, or its output is not a <typeparamref name="T"/>.</exception>
    public T Output<T>(StepHandle<T> step)
    {
        ArgumentNullException.ThrowIfNull(step);
        return Output<T>(step.Id);
    }

    /// <inheritdoc cref="Output{T}(StepHandle{T})"/>
    /// <remarks>
    /// Members that <typeparamref name="T"/> does not declare are ignored. If the output also lacks one that it declares, the agent may have renamed that member:
    /// this method then logs a warning and adds an entry to <see cref="Missing"/> or, inside a step, marks the step's run. Under strict checks it throws.
    /// </remarks>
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

        T value;
        try
        {
            value = AgentJson.Read<T>(output, AgentJson.Tolerant)!;
        }
        catch (JsonException error)
        {
            throw new InvalidOperationException(
                $"The output of step '{stepId}' of run {RunId} is not a {typeof(T).Name}. {error.Message}",
                error
            );
        }

        if (Reader.Check.Output(RunId, output, typeof(T), Reader.Step) is { } notice)
        {
            Reader.Notices.Enqueue($"{stepId}: {notice}");
        }

        return value;
    }

    /// <summary>Returns a copy whose typed reads are reported to the given client or step.</summary>
    internal RunInfo ReadBy(ClientChecks check, Action<CheckProblem>? step = null) => this with { Reader = new(check, step) };

    internal T OnlyOutput<T>() =>
        Outputs.Count == 1
            ? Output<T>(Outputs.Keys.First())
            : throw new InvalidOperationException($"Run {RunId} has {Outputs.Count} outputs. Read them with run.Output(step).");

    private IReadOnlyList<string> WithNotices(IReadOnlyList<string> missing) =>
        Reader.Notices.IsEmpty ? missing : [.. missing.Union(Reader.Notices, StringComparer.Ordinal)];

    /// <summary>Who reads the outputs. That is no part of the run's value, so all readers are equal.</summary>
    private sealed record OutputReader(ClientChecks Check, Action<CheckProblem>? Step)
    {
        public ConcurrentQueue<string> Notices => LazyInitializer.EnsureInitialized(ref field!);

        public bool Equals(OutputReader? other) => true;

        public override int GetHashCode() => 0;
    }
}
