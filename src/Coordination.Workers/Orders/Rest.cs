namespace Coordination.Workers;

/// <summary>
/// An attempt has to wait for longer than a worker waits with its slot. That is no failure and no answer: it goes on from its journal when the time has come.
/// </summary>
/// <param name="Until">By the database clock.</param>
/// <param name="Why">Shown at the step meanwhile.</param>
internal sealed record Rest(DateTimeOffset Until, string Why)
{
    /// <summary>What it waits for wakes it; the time is for the case that this is lost.</summary>
    public bool IsWoken { get; init; }

    /// <summary>The stop for whose end it waits.</summary>
    public FleetStop? HeldBy { get; init; }

    public string Note => Text.Bounded(IsWoken ? $"waits for {Why}" : $"resumes at {Until:HH:mm:ss} UTC: {Why}", 500);
}
