using System.Data.Common;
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

    /// <summary>Reads the columns of <see cref="FeedSqlV1.Page"/>.</summary>
    public static FeedRow Read(DbDataReader row, SqlDialect sql)
    {
        var (step, type) = (row.GetString(2), row.GetString(3));
        var isGap = type is TextTypes.Dropped or TextTypes.Expired;
        return new FeedRow(
            row.GetInt64(0),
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
                RunId = sql.ReadGuid(row, 1),
                StepId = step.Length == 0 ? null : step,
                At = sql.ReadTime(row, 4),
                Status = Value(5),
                Reason = isGap ? type : Value(6),
                Name = type == "question" ? null : Value(7),
                QuestionId = type == "question" ? Value(7) : null,
                Text =
                    type == TextTypes.Dropped && Value(7) is null
                        ? $"The step published {LimitDetails.Texts}, or its text could not be stored."
                        : Value(8),
                Percent = row.IsDBNull(9) ? null : row.GetInt32(9),
                BallotId = row.IsDBNull(10) ? null : sql.ReadGuid(row, 10),
            }
        );

        string? Value(int column) => row.IsDBNull(column) ? null : row.GetString(column);
    }
}
