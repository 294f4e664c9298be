using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>
/// Thrown by a handler to reject a message for a specific reason. Nothing is committed, and the message becomes a dead letter with that reason
/// instead of a generic handler failure.
/// </summary>
/// <param name="reason">One of the contracts' reason codes.</param>
/// <param name="detail">A readable description of the problem.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MessageRefusedException(string reason, string detail) : Exception($"{reason}: {detail}")
{
    public string Reason { get; } = reason;

    public string Detail { get; } = detail;
}
