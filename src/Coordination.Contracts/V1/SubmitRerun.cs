using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>
/// Requests a new run with the plan of an ended run, starting at one of its steps. The host takes the plan and the earlier steps' results
/// from its own record of that run. It replies with <see cref="RunAccepted"/> or <see cref="RunRejected"/>, and ignores the message if
/// <see cref="RunId"/> exists.
/// </summary>
/// <remarks>It is a contract of its own, so that a host that would execute the earlier steps again cannot read it.</remarks>
[Contract("run.submit.again", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SubmitRerun : IRunMessage
{
    /// <summary>The id of the new run.</summary>
    public required Guid RunId { get; init; }

    /// <summary>The id of the ended run. A team may name only a run that it submitted.</summary>
    public required Guid SourceRunId { get; init; }

    /// <summary>The step that is executed again, together with all steps that depend on it.</summary>
    public required string FromStep { get; init; }

    /// <summary>Who requests the rerun. 1 to 200 characters. The new run keeps the requester of the source run.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>Corrected outputs of reused steps, by step id.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Outputs { get; init; }

    /// <summary>Confirms that effects may be repeated. Absent: the host rejects such a request and lists the effects.</summary>
    public bool? AllowRepeatedEffects { get; init; }

    /// <summary>The step that submits the rerun, like <see cref="SubmitRun.Origin"/>.</summary>
    public RunOrigin? Origin { get; init; }
}
