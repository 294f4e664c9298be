namespace Coordination.Workers;

/// <summary>Options of <see cref="RunClient.RunAgainAsync"/>.</summary>
public sealed record RunAgainOptions
{
    /// <summary>Corrected outputs of reused steps, by step id. They are serialized by the agents' JSON rules (camelCase), and may have 8 MB together.</summary>
    public IReadOnlyDictionary<string, object?>? Outputs { get; init; }

    /// <summary>Confirms that effects may be repeated. Without it such a run is rejected, and <see cref="RunInfo.Problems"/> lists the effects.</summary>
    public bool AllowRepeatedEffects { get; init; }

    /// <summary>Who asks, for the record. The default is the name of this program.</summary>
    public string? RequestedBy { get; init; }
}
