namespace Coordination.TestHost;

/// <summary>The settings of a <see cref="CoordinationTestHost"/>.</summary>
public sealed record TestHostOptions
{
    /// <summary>
    /// The release whose defaults the host has, such as <c>0.7</c>. Name those of your program, so that a test fails where production fails. If null, the variable
    /// <c>Coordination__Defaults</c> decides.
    /// </summary>
    public string? Defaults { get; init; }

    /// <summary>
    /// Whether each step is replayed from its journal when it completes or is suspended. Under the defaults 0.7, a resumed step is also compared with the
    /// execution that was suspended. The first difference fails the test.
    /// </summary>
    public bool ReplayEveryStep { get; init; } = true;

    /// <summary>
    /// Whether each step is suspended before each call that follows a result, as a crash could. The function of every call then runs in a replay, and lacks
    /// whatever earlier functions have changed.
    /// </summary>
    public bool SuspendAtEveryCall { get; init; }

    /// <summary>The real time after which a call of the host fails and names what is still busy. There is no limit under a debugger.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);
}
