namespace Coordination.Client;

/// <summary>Whether a watch can begin.</summary>
internal enum FeedCheck
{
    /// <summary>The run is known, rejected, or on its way to a host.</summary>
    Open,

    /// <summary>This login sees no such run or submission.</summary>
    UnknownRun,

    /// <summary>The cursor is malformed or belongs to another run.</summary>
    BadCursor,

    /// <summary>The cursor is that of the end, so no event follows.</summary>
    Ended,
}
