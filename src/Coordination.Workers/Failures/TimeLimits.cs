namespace Coordination.Workers;

/// <summary>Tells the timeout of <c>WithTimeoutAsync</c>, which every replay throws again, from that of a request.</summary>
internal static class TimeLimits
{
    private const string Mark = "Coordination.TimeLimit";

    public static TimeoutException Passed(string name, TimeSpan limit) =>
        new($"'{name}' did not end within {limit}.") { Data = { [Mark] = name } };

    public static bool HasPassed(Exception error) => error is TimeoutException && error.Data.Contains(Mark);
}
