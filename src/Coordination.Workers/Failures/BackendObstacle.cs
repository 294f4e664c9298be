namespace Coordination.Workers;

/// <summary>Why a backend takes no call now.</summary>
/// <param name="Name">The backend.</param>
/// <param name="Cause">Completes "The backend".</param>
internal sealed record BackendObstacle(string Name, string Cause)
{
    public const string Pause = "has asked for a pause (Retry-After)";

    public override string ToString() => $"Backend '{Name}' {Cause}.";
}
