using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// The values that typed steps omit from their inputs travel beside them.
public sealed partial class PlanBuilder
{
    /// <summary>What a submission has for its inputs and their omitted values together.</summary>
    private const int MaxInlineBytes = 224 * 1024;

    private static readonly int MaxInlineInputBytes = new RunLimits().MaxPlanInputBytes;

    /// <summary>The input of each typed step with all its members, by the step's position.</summary>
    private readonly Dictionary<int, (JsonElement Json, Type Type)> fullInputs = [];

    /// <summary>A step whose omitted values do not fit into a message omits nothing.</summary>
    private IEnumerable<PlanStep> WithOmittedInputs(List<PlanStep> built)
    {
        var inputBytes = built.Sum(step => (long)JsonSize.Of(step.Input) + JsonSize.Of(step.Compensation?.Input));
        var room = MaxInlineBytes - Math.Min(inputBytes, MaxInlineInputBytes);
        foreach (var (position, step) in built.Index())
        {
            if (
                !fullInputs.TryGetValue(position, out var full)
                || OmittedInput.Between(step.Input!.Value, full.Json, full.Type) is not { } omitted
            )
            {
                yield return step;
                continue;
            }

            var bytes = JsonSize.Of(omitted);
            var fits = bytes <= OmittedInput.MaxBytes && bytes <= room;
            room -= fits ? bytes : 0;
            yield return fits ? step with { OmittedInput = omitted } : step with { Input = wholeInputs[position] };
        }
    }
}
