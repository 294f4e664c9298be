using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>
/// The plans of runs that have moved lately, as they were read: a plan never changes, and reading it for every message takes longer than the decision. A run
/// has one of a fixed number of places and may lose it to another; a large plan is not kept.
/// </summary>
internal sealed class RecentPlans
{
    private const int Places = 1_024;
    private const int LongestText = 8_192;
    private readonly Kept?[] kept = new Kept?[Places];

    public static RunPlan Read(string text) => JsonSerializer.Deserialize(text, RunJson.Default.RunPlan)!;

    /// <summary>The same as <see cref="Read"/>, whatever was kept before.</summary>
    public RunPlan Of(Guid runId, string text)
    {
        if (text.Length > LongestText)
            return Read(text);
        ref var place = ref kept[(uint)runId.GetHashCode() % Places];
        if (Volatile.Read(ref place) is { } known && known.Text == text)
            return known.Plan;
        var plan = Read(text);
        Volatile.Write(ref place, new Kept(text, plan));
        return plan;
    }

    private sealed record Kept(string Text, RunPlan Plan);
}
