using System.Text.Json;

namespace Coordination.Sagas.Consensus;

/// <summary>A ballot without its content: the state, and one new line for each line of the old record. Pure.</summary>
internal sealed record ErasedBallot(BallotState State, IReadOnlyList<(string Text, string Hash)> Lines)
{
    /// <summary>Lets the rules write a verified record again, from its messages without their content.</summary>
    public static ErasedBallot OfIntact(IEnumerable<string> lines)
    {
        var records = lines.Select(text => (Record: BallotRecord.Parse(text), text)).ToList();
        var replay = new BallotReplay(records);
        replay.Run();
        var redaction = new BallotRedaction(records[0].Record.Opening!);
        var decision = BallotRules.Open(redaction.Opening());
        var actions = decision.Actions.ToList();
        foreach (var (input, line) in replay.Inputs)
        {
            decision = BallotRules.Take(
                BallotClock.Moved(decision.Next, line.StoodMs),
                redaction.Message(input.Message),
                input.Sender,
                line.At,
                line
            );
            actions.AddRange(decision.Actions);
        }
        return new ErasedBallot(decision.Next, [.. actions.OfType<BallotAction.Append>().Select(line => (line.Text, line.Hash))]);
    }

    /// <summary>
    /// Keeps the times and kinds of a record that failed verification, and the votes that can still be read. The first line gets no opening, so the record
    /// fails every later recount, even without its verdict.
    /// </summary>
    public static ErasedBallot OfDamaged(BallotSaga row, IReadOnlyList<BallotRecordRow> lines)
    {
        var opening = IfReadable(() => Redacted(row.Opening)) ?? Unknown(row);
        var redaction = new BallotRedaction(opening);
        var hash = BallotRecord.Start;
        var written = new List<(string, string)>();
        foreach (var line in lines)
        {
            var vote = IfReadable(() =>
                BallotRecord.Parse(line.Line).Vote is { } old ? new RecordedVote(redaction.Cast(old.Cast), old.User, old.Treatment) : null
            );
            var text = new BallotRecord
            {
                Seq = line.Seq,
                At = line.At,
                Kind = line.Kind,
                Vote = vote,
            }.ToText();
            hash = BallotRecord.Hash(hash, text);
            written.Add((text, hash));
        }
        var state = new BallotState
        {
            Opening = opening,
            Status = BallotStatus.Decided,
            Asked = opening.Seats.Length,
            Round = row.Round,
            Outcome = row.Outcome,
            Option = row.Option,
            DecidedBy = row.DecidedBy,
            DecidedAt = row.DecidedAt,
            RecordCount = lines is [.., var last] ? last.Seq : 0,
            RecordHash = hash,
        };
        return new ErasedBallot(state, written);
    }

    private static BallotOpening Redacted(string json)
    {
        var opening = new BallotRedaction(JsonSerializer.Deserialize(json, BallotJson.Default.BallotOpening)!).Opening();
        // An opening that lacks one of its lists can be read, and fails only when it is written.
        _ = JsonSerializer.Serialize(opening, BallotJson.Default.BallotOpening);
        return opening;
    }

    private static BallotOpening Unknown(BallotSaga row) =>
        new()
        {
            IsErased = true,
            BallotId = row.CorrelationId,
            Policy = new BallotPolicy { Name = Erased.Text },
            Question = Erased.Text,
            Options = [],
            Seats = [],
            Requester = Erased.Text,
            OpenedAt = row.OpenedAt,
            Deadline = TimeSpan.Zero,
            ContentHash = Erased.Text,
        };

    private static T? IfReadable<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        // Altered JSON can have null in any place.
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException or NullReferenceException)
        {
            return null;
        }
    }
}
