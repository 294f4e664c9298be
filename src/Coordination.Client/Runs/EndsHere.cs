namespace Coordination.Client;

/// <summary>In-process notifications that the run service raises after a commit. Other processes do not receive them and poll instead.</summary>
internal sealed class EndsHere
{
    /// <summary>Raised when a run has ended.</summary>
    public event Action<Guid>? Ended;

    /// <summary>Raised when a suspended step can resume.</summary>
    public event Action? Woken;

    public void Notify(Guid runId) => Ended?.Invoke(runId);

    public void Wake() => Woken?.Invoke();
}
