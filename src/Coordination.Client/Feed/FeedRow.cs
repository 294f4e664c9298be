using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A stored event.</summary>
/// <param name="Number">Its position in the feed of its run tree.</param>
/// <param name="EndsRun">Whether it is the end of its run.</param>
/// <param name="Event">The event, without a cursor.</param>
internal sealed record FeedRow(long Number, bool EndsRun, FeedEvent Event)
{
    /// <summary>Begins the progress note that a worker writes for a suspended step.</summary>
    public const string WaitNote = "waits for ";

    /// <summary>Reads the columns of a page of the feed.</summary>
    public static FeedRow Read(Row row)
    {
        var (step, type) = (row.Text("step_id"), row.Text("type"));
        var isGap = type is TextTypes.Dropped or TextTypes.Expired;
        return new FeedRow(
            row.Long("seq"),
            type == "ended",
            new FeedEvent
            {
                Cursor = "",
                Kind = type switch
                {
                    TextTypes.Text => FeedEventKind.Text,
                    TextTypes.Replaced => FeedEventKind.Replaced,
                    "progress" => FeedEventKind.Progress,
                    "question" or "escalated" => FeedEventKind.Question,
                    _ when isGap => FeedEventKind.Gap,
                    _ => step.Length == 0 ? FeedEventKind.Run : FeedEventKind.Step,
                },
                RunId = row.Id("run_id"),
                StepId = step.Length == 0 ? null : step,
                At = row.Time("at"),
                Status = row.TextOrNull("status"),
                Reason = isGap ? type : row.TextOrNull("reason"),
                Name = type == "question" ? null : row.TextOrNull("name"),
                QuestionId = type == "question" ? row.TextOrNull("name") : null,
                Text =
                    type == TextTypes.Dropped && row.TextOrNull("name") is null
                        ? $"The step published {LimitDetails.Texts}, or its text could not be stored."
                        : row.TextOrNull("text"),
                Percent = row.IntOrNull("percent"),
                BallotId = row.IdOrNull("ballot_id"),
            }
        );
    }
}
