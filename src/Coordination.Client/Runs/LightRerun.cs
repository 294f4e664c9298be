using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>A request to run again from a step, whose large outputs are extracted for storage outside its message.</summary>
internal sealed record LightRerun(SubmitRerun Message, IReadOnlyDictionary<string, byte[]> Bodies)
{
    private const int MaxOutputs = 100;
    private const int MaxInlineBytes = 160 * 1024;

    /// <summary>Builds the request. The new run's id is derived from the source, the step and the outputs, so repeating a request creates only one run.</summary>
    /// <exception cref="ArgumentException">The request breaks its contract, or the outputs are too many or too large.</exception>
    public static LightRerun Of(
        Guid sourceRunId,
        string fromStep,
        IReadOnlyDictionary<string, JsonElement>? outputs,
        bool allowRepeatedEffects,
        string requestedBy
    )
    {
        var whole = new SubmitRerun
        {
            RunId = sourceRunId,
            SourceRunId = sourceRunId,
            FromStep = fromStep,
            RequestedBy = requestedBy,
            Outputs = outputs is { Count: > 0 } ? outputs : null,
            AllowRepeatedEffects = allowRepeatedEffects ? true : null,
        };
        if (outputs is { Count: > MaxOutputs })
        {
            throw new ArgumentException($"At most {MaxOutputs} outputs can be corrected at once.", nameof(outputs));
        }

        if (BodyLimits.Check(whole) is [var problem, ..])
        {
            throw new ArgumentException(problem.Message, nameof(outputs));
        }

        var parts = new LargeParts();
        var light = whole
            .Outputs?.OrderBy(output => output.Key, StringComparer.Ordinal)
            .Select(output => KeyValuePair.Create(output.Key, parts.TakeFrom(output.Value, MaxInlineBytes / whole.Outputs.Count)))
            .ToList();
        var corrections = string.Concat((light ?? []).Select(output => $"\n{output.Key}={output.Value.GetRawText()}"));
        return new LightRerun(
            whole with
            {
                RunId = DerivedRun.IdOf(sourceRunId, $"again\n{sourceRunId:N}\n{fromStep}{corrections}"),
                Outputs = light?.ToDictionary(StringComparer.Ordinal),
            },
            parts.Bodies
        );
    }
}
