namespace Coordination.Workers;

/// <summary>A stop holds the step up: it goes on when that is over. Never seen by the run: it ends the attempt, not the step.</summary>
internal sealed class StepHeld(FleetStop stop) : Exception($"The step is paused by a stop that {stop.SetBy} set.")
{
    /// <summary>Should it not be woken, it looks for itself.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(30);

    public string Covers => stop.Covers;

    public Rest From(DateTimeOffset now) =>
        new(stop.EndsAt is { } ends && ends < now + Longest ? ends : now + Longest, $"the end of {stop.InWords}")
        {
            IsWoken = true,
            HeldBy = stop,
        };
}
