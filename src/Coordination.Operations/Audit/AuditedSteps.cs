using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>A change that cannot commit together with its audit entry.</summary>
internal sealed class AuditedSteps(Func<Task> writeFirstEntry)
{
    public bool HasStarted { get; private set; }

    /// <summary>The detail of the outcome, if the change knows more than its first entry.</summary>
    public string? Detail { get; set; }

    /// <summary>Commits the first entry. The change must await this before its first step.</summary>
    public async Task StartAsync()
    {
        await writeFirstEntry();
        HasStarted = true;
        Failpoint.Hit(Failpoints.EntryCommitted);
    }
}
