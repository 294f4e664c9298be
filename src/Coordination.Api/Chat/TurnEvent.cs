namespace Coordination.Api;

/// <summary>What the reader of a turn learns next.</summary>
internal abstract record TurnEvent
{
    /// <summary>The turn has left its conversation's queue.</summary>
    public sealed record Started : TurnEvent;

    public sealed record Appended(string Text) : TurnEvent;

    /// <summary>The whole text as it now stands. It may be empty.</summary>
    public sealed record Replaced(string Text) : TurnEvent;

    /// <summary>The reader has all text so far. Other parts of the turn may have changed.</summary>
    /// <param name="TextOfChild">Returns what a child run has published, if the entry shows that.</param>
    /// <param name="WaitsForStaff">Whether the turn waits for a question that the caller may not answer.</param>
    /// <param name="Progress">How far the turn has come.</param>
    public sealed record CaughtUp(Func<Guid, string> TextOfChild, bool WaitsForStaff, TurnProgress Progress) : TurnEvent;

    /// <summary>The turn waits for questions that the caller may answer. No event of a <see cref="TurnStream"/> follows.</summary>
    public sealed record Asked(IReadOnlyList<RunQuestion> Questions) : TurnEvent
    {
        public Func<Guid, string> TextOfChild { get; init; } = _ => "";
    }

    /// <summary>No event follows.</summary>
    public sealed record Ended(RunOutcome Outcome) : TurnEvent;
}

/// <summary>While this stays equal, the message of a turn has nothing new.</summary>
internal readonly record struct TurnProgress(RunRevision Revision, long? JournalHead, long FeedPosition);
