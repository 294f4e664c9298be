namespace Coordination.Workers;

/// <summary>Names the probable cause of a difference between two executions of the same code. Pure.</summary>
internal static class SkippedFunctions
{
    private const int MaxNamed = 5;

    /// <param name="tools">The tools whose functions only the first execution has called before the difference, oldest first.</param>
    public static string Advice(IEnumerable<string> tools)
    {
        List<string> latest = [.. tools.Reverse().Distinct(StringComparer.Ordinal)];
        var names = string.Join(", ", latest.Take(MaxNamed).Reverse()) + (latest.Count > MaxNamed ? " and earlier calls" : "");
        return latest.Count == 0
            ? "The replay skipped no function, so a clock, a random value, the attempt's number, a framework's lasting memory, other state outside the step or a variable that a checkpoint does not save "
                + "is the cause. Take times, ids and random numbers from the context, and other changing values from a read."
            : $"The replay skipped the function{(latest.Count == 1 ? "" : "s")} of {names}. Return what a function changes, instead of assigning a "
                + "variable or changing an object. If none does that, take times, ids and random numbers from the context, and other changing values from a read.";
    }
}
