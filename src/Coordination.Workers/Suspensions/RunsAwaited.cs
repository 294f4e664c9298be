namespace Coordination.Workers;

/// <summary>Suspends a step until one of its child runs ends. The run never sees it: it ends the attempt, not the step.</summary>
internal sealed class RunsAwaited(IReadOnlyList<string> names) : Exception($"The step waits for {Named(names)}.")
{
    /// <summary>The step resumes after this time even if its wake-up was lost.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(30);

    public IReadOnlyList<string> Names => names;

    public Rest From(DateTimeOffset now) => new(now + Longest, Named(names)) { IsWoken = true };

    private static string Named(IReadOnlyList<string> names) =>
        names.Count == 1 ? $"run '{names[0]}'" : $"{names.Count} runs: {string.Join(", ", names)}";
}
