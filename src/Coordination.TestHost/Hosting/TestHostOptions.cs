namespace Coordination.TestHost;

/// <summary>The settings of a <see cref="CoordinationTestHost"/>.</summary>
public sealed record TestHostOptions
{
    /// <summary>
    /// The release whose defaults the host has, such as <c>0.7</c>. Name those of your program, so that a test fails where production fails. If null, the variable
    /// <c>Coordination__Defaults</c> decides.
    /// </summary>
    public string? Defaults { get; init; }

    /// <summary>Whether each step is replayed from its journal when it completes or is suspended. The first difference fails the test.</summary>
    public bool ReplayEveryStep { get; init; } = true;

    /// <summary>The real time after which a call of the host fails and names what is still busy. There is no limit under a debugger.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);
}
