using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The answers that a ballot has recorded since it went to people, and what they mean for another answer. Pure.</summary>
internal sealed class BallotAnswers
{
    private readonly BallotInfo ballot;
    private readonly List<Line> answers;

    /// <param name="ballot">It must have been read before the record, so that the record of a decided ballot is complete.</param>
    /// <param name="record">At least the lines of the kinds <c>people</c> and <c>answer</c>.</param>
    public BallotAnswers(BallotInfo ballot, IEnumerable<BallotLine> record)
    {
        this.ballot = ballot;
        answers = [.. record.SkipWhile(line => line.Kind != "people").Where(line => line.Kind == "answer").Select(Read)];
    }

    /// <summary>The position of the latest answer in the record; 0 if there is none.</summary>
    public int Last => answers is [.., var last] ? last.Seq : 0;

    /// <summary>The people whose answers count.</summary>
    public IReadOnlyList<string> People => [.. answers.Where(line => line.Refusal is null).Select(line => line.Person)];

    public bool Counts(AnswerBallot answer) => Of(answer.AnsweredBy).Any(line => line.Refusal is null && line.Option == answer.Option);

    /// <summary>Returns why an answer that has not been counted never will be; null if it still can.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="after">Refusals up to this line belong to earlier attempts.</param>
    public Exception? Refusal(AnswerBallot answer, int after)
    {
        if (ballot.Status == "people" && answer.Option is { } option && !ballot.Options.Contains(option, StringComparer.Ordinal))
        {
            return NoOption(ballot, option);
        }

        var own = Of(answer.AnsweredBy).ToList();
        var why =
            ballot.ErasedAt is not null ? "It was erased."
            : own.Find(line => line.Refusal is null) is { } earlier
                ? $"{earlier.Person} has already answered {Named(earlier.Option)}, and each person can answer once."
            : ballot.Status switch
            {
                "people" => own.Find(line => line.Seq > after && line.Option == answer.Option)?.Refusal,
                "voting" => "The voters are still being asked.",
                "refused" => "It was never opened.",
                _ when ballot.DecidedBy == "nobody" => "It has ended without a decision, because it was cancelled or its time was over.",
                _ => $"It is already decided: {Named(ballot.Option)}, by {ballot.DecidedBy}.",
            };
        return why is null ? null : new InvalidOperationException($"The answer to ballot {ballot.BallotId} does not count. {why}");
    }

    public static ArgumentException NoOption(BallotInfo ballot, string option) =>
        new(
            $"'{Text.Bounded(option, 100)}' is not one of the options of ballot {ballot.BallotId}: {string.Join(", ", ballot.Options)}.",
            nameof(option)
        );

    private IEnumerable<Line> Of(string person) => answers.Where(line => PersonName.IsSame(line.Person, person));

    private static string Named(string? option) => option is null ? "none of the options" : $"'{option}'";

    private static Line Read(BallotLine line)
    {
        var answer = JsonElement.Parse(line.Line).At("answer");
        return new(line.Seq, answer.At("person").AsString() ?? "", answer.At("option").AsString(), answer.At("refusal").AsString());
    }

    private sealed record Line(int Seq, string Person, string? Option, string? Refusal);
}
