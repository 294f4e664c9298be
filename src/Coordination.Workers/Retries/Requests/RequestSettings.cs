namespace Coordination.Workers;

/// <summary>What <see cref="EffectRequests"/> needs to know of its call.</summary>
internal sealed record RequestSettings(string EffectKey, string Tool, EffectClass Class, string KeyHeader)
{
    /// <summary>See <see cref="ReleaseDefaults.MatchesRequests"/>.</summary>
    public required bool IsStrict { get; init; }

    public required KeyMatcher Keys { get; init; }

    /// <summary>Commits a request to the journal.</summary>
    public required Func<RecordedRequest, OutgoingRequest, Task> CommitAsync { get; init; }

    /// <summary>Adds the refusal of a request to the journal's next commit.</summary>
    public required Action<RecordedRequest, OutgoingRequest> NoteRefusal { get; init; }

    /// <summary>Marks the run.</summary>
    public required Action<string> Warn { get; init; }

    public required Action<OutgoingRequest> LogDuplicate { get; init; }

    public bool IsAtMostOnce => Class is EffectClass.Probed or EffectClass.Irreversible;
}
