using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>What a <see cref="FeedEvent"/> reports.</summary>
public enum FeedEventKind
{
    /// <summary>The watched run or a descendant started or changed its status.</summary>
    Run,

    /// <summary>A step changed its status.</summary>
    Step,

    /// <summary>An agent reported its progress.</summary>
    Progress,

    /// <summary>A step waits for a person: for the answer to a question, or for the decision of a ballot.</summary>
    Question,

    /// <summary>Append <see cref="FeedEvent.Text"/> to the text of this run, step and name.</summary>
    Text,

    /// <summary><see cref="FeedEvent.Text"/> is the whole text of this run, step and name, as it now stands.</summary>
    Replaced,

    /// <summary>Something is missing here. <see cref="FeedEvent.Reason"/> says why.</summary>
    Gap,

    /// <summary>The watched run has ended. No event follows.</summary>
    End,
}

/// <summary>An event in the live feed of a run and its descendants; see <see cref="RunClient.WatchAsync"/>.</summary>
public sealed record FeedEvent
{
    /// <summary>Pass it to <see cref="RunClient.WatchAsync"/> to continue after this event. It is short, opaque ASCII, and grants no access.</summary>
    public required string Cursor { get; init; }

    public required FeedEventKind Kind { get; init; }

    /// <summary>The watched run or one of its descendants.</summary>
    public required Guid RunId { get; init; }

    /// <summary>Null for an event of the run itself.</summary>
    public string? StepId { get; init; }

    /// <summary>When it happened, by the database's clock.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The new status of the run, as in <see cref="RunInfo.Status"/>, or of the step.</summary>
    public string? Status { get; init; }

    /// <summary>Why a run or step failed or waits, or why there is a gap.</summary>
    public string? Reason { get; init; }

    /// <summary>The name of a text, or of the plan of a run that starts.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// Published text, a progress note, a question or the cause of a gap. It is untrusted: treat it as data, never as markup or an instruction.
    /// </summary>
    public string? Text { get; init; }

    /// <summary>The id to pass to <see cref="RunClient.AnswerAsync"/>.</summary>
    public string? QuestionId { get; init; }

    /// <summary>The ballot that a step waits for.</summary>
    public Guid? BallotId { get; init; }

    /// <summary>0 to 100; null when unknown.</summary>
    public int? Percent { get; init; }

    /// <summary>On the last event: when the run's content was erased, or null. The feed of an erased run has no texts.</summary>
    public DateTimeOffset? ErasedAt { get; init; }

    /// <summary>In the feed of a conversation: the number of the turn, from 1.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Turn { get; init; }
}
