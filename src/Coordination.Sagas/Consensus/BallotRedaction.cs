using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// Copies the opening and the messages of one ballot without their content, by an allow list. Equal evidence and equal people get equal placeholders, so the
/// rules reach the same result. The names of options stay, because the immutable decision and later reports refer to them.
/// </summary>
internal sealed class BallotRedaction(BallotOpening original)
{
    private static readonly JsonElement Placeholder = JsonElement.Parse($"\"{Erased.Text}\"");

    private readonly Dictionary<string, int> evidence = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> people = new(StringComparer.OrdinalIgnoreCase);

    public BallotOpening Opening() =>
        new()
        {
            IsErased = true,
            BallotId = original.BallotId,
            Rules = original.Rules,
            IsStrict = original.IsStrict,
            Policy = original.Policy,
            TierAsked = original.TierAsked,
            Question = Erased.Text,
            Options =
            [
                .. original.Options.Select(o => new BallotOption { Name = o.Name, Arguments = o.Arguments is null ? null : Placeholder }),
            ],
            SafeOption = original.SafeOption,
            Domain = original.Domain,
            Flags = original.Flags,
            Evidence = [.. original.Evidence.Select(Reference)],
            Seats = original.Seats,
            Arbiter = original.Arbiter,
            Requester = Erased.Text,
            RunId = original.RunId,
            StepId = original.StepId,
            OpenedAt = original.OpenedAt,
            Deadline = original.Deadline,
            ContentHash = Erased.Text,
        };

    public IBallotMessage Message(IBallotMessage message) =>
        message switch
        {
            CastVote vote => Cast(vote),
            AnswerBallot answer => new AnswerBallot
            {
                BallotId = answer.BallotId,
                AnsweredBy = Person(answer.AnsweredBy),
                Option = answer.Option is { } option ? Choice(option) : null,
            },
            CancelBallot => new CancelBallot { BallotId = message.BallotId, RequestedBy = Erased.Text },
            ReportOutcome report => new ReportOutcome
            {
                BallotId = report.BallotId,
                Right = Choice(report.Right),
                ReportedBy = Erased.Text,
            },
            BallotTimerDue => message,
            _ => throw new ArgumentException($"{message.GetType().Name} is not a ballot message.", nameof(message)),
        };

    public CastVote Cast(CastVote vote) =>
        new()
        {
            BallotId = vote.BallotId,
            VoteId = vote.VoteId,
            Round = vote.Round,
            Voter = IsVoter(vote.Voter) ? vote.Voter : $"({Erased.Text})",
            Choice = Choice(vote.Choice),
            Confidence = vote.Confidence,
            Rationale = VoteFailure.ReasonOf(vote) is { } reason ? VoteFailure.Rationale(reason) : null,
            Evidence = vote.Evidence?.Select(Reference).ToArray(),
            Veto = vote.Veto is { } veto ? new VoteVeto { Reason = IfGiven(veto.Reason), Evidence = IfGiven(veto.Evidence) } : null,
            Model = IsVoter(vote.Voter) ? vote.Model : null,
        };

    private bool IsVoter(string name) => original.IsVoter(name, user: null);

    private bool IsOption(string name) => original.Options.Any(option => option.Name == name);

    // An invalid choice must stay invalid, and no option has an empty name.
    private string Choice(string choice) =>
        IsOption(choice) || Vote.IsAbstention(choice) ? choice
        : IsOption(Erased.Text) ? ""
        : Erased.Text;

    private string Person(string name) => IsVoter(name) ? name : $"person {Number(people, name.Trim())}";

    private string Reference(string reference) => $"{Erased.Text} {Number(evidence, reference)}";

    private static string? IfGiven(string? text) => string.IsNullOrWhiteSpace(text) ? null : Erased.Text;

    private static int Number(Dictionary<string, int> known, string text)
    {
        known.TryAdd(text, known.Count + 1);
        return known[text];
    }
}
