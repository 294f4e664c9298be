using Coordination.Host.CommandLine;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary>The uncompensated effects of a run that ended early. The monitor's <c>RemainingEffects.tsx</c> applies the same rule.</summary>
internal static class RemainingEffects
{
    private const int MaxPrinted = 20;

    public static async Task<IReadOnlyList<EffectInfo>?> OfAsync(
        EffectClient effects,
        RunDetails details,
        CancellationToken cancellationToken
    )
    {
        if (details.Run.Status is not ("failed" or "cancelled" or "expired"))
            return null;
        var compensated = details
            .Steps.Where(step => step.Status == "compensated")
            .Select(step => step.StepId)
            .ToHashSet(StringComparer.Ordinal);
        var all = await effects.ListAsync(details.Run.RunId, status: null, int.MaxValue, cancellationToken);
        return
        [
            .. all.Where(effect =>
                effect is { Compensating: false, Class: not "pure", Summary: not "not done" } && !compensated.Contains(effect.StepId)
            ),
        ];
    }

    public static void Print(IReadOnlyList<EffectInfo> effects, IReadOnlyList<CleanUpRow> cleanUps, Output output)
    {
        foreach (var effect in effects.Take(MaxPrinted))
        {
            var scope = effect.Scope.Length == 0 ? "" : $": {effect.Scope}";
            var doubt = effect.Status == "succeeded" ? "" : " (outcome unknown)";
            // Only the agent knows which effects its clean-up has reversed.
            var fate = cleanUps.Contains(new(effect.StepId, "completed")) ? "was passed to its clean-up" : "was not compensated";
            output.Line($"effect       {effect.Tool} in step {effect.StepId} {fate}{doubt}{scope}".ReplaceLineEndings(" "));
        }
        if (effects.Count > MaxPrinted)
            output.Line($"effect       {effects.Count - MaxPrinted:N0} more were not compensated; --json lists all");
    }
}
