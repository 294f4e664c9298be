using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>
/// The names of deliberate bugs, which prove that the fault suite detects them. Their code is compiled only into that suite's build, never into a package.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlantedBugs
{
    /// <summary>A message is acknowledged while its unit of work is not committed.</summary>
    public const string AckBeforeCommit = "ack-before-commit";

    /// <summary>An effect is recorded as done before it is done.</summary>
    public const string OutcomeBeforeCall = "outcome-before-call";

    /// <summary>A worker continues after its lease has expired, and the journal does not fence it.</summary>
    public const string NoFence = "no-fence";

    /// <summary>An effect's key changes with each attempt.</summary>
    public const string KeyWithAttempt = "key-with-attempt";

    /// <summary>All planted bugs.</summary>
    public static IReadOnlyList<string> All { get; } = [AckBeforeCommit, OutcomeBeforeCall, NoFence, KeyWithAttempt];
}
