using System.Runtime.CompilerServices;

namespace Coordination.Workers;

/// <summary>Tells the timeout of <c>WithTimeoutAsync</c>, which every replay throws again, from that of a request.</summary>
internal static class TimeLimits
{
    private const string Mark = "Coordination.TimeLimit";

    private static readonly ConditionalWeakTable<Exception, List<string>> Children = new();

    /// <summary>Returns the exception of a limit, with the names of the child runs that its work was waiting for.</summary>
    public static TimeoutException Passed(string name, TimeSpan limit, List<string>? children = null)
    {
        var passed = new TimeoutException($"'{name}' did not end within {limit}.") { Data = { [Mark] = name } };
        Children.Add(passed, children ?? []);
        return passed;
    }

    /// <summary>Returns those names once, because the exception may also pass through enclosing limits.</summary>
    public static List<string> TakeChildren(Exception passed) =>
        Children.TryGetValue(passed, out var names) && Children.Remove(passed) ? names : [];

    public static bool HasPassed(Exception error) => error is TimeoutException && error.Data.Contains(Mark);
}
