using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>The base of the actions on ballots.</summary>
internal abstract class OperatorBallotAction(BallotClient ballots, AnswerClaims claims) : OperatorAction
{
    protected BallotClient Ballots => ballots;

    public sealed override async Task<TargetPreview> PreviewAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var id = target.Ballot!.Value;
        if (await ballots.GetAsync(id, cancellationToken) is not { Status: not "refused" } ballot)
            return new TargetPreview($"ballot {id}", null, "") { Refusal = $"There is no ballot {id}." };
        var isRepeat = await IsRepeatAsync(ballot, request, viewer, cancellationToken);
        return new TargetPreview(
            $"ballot {id}",
            $"/consensus/{id}",
            isRepeat ? "nothing: this answer counts already" : Will(ballot, request)
        )
        {
            RunId = ballot.RunId,
            Known = isRepeat ? null : ballot,
            Refusal = isRepeat ? null : await RefusalAsync(ballot, request, viewer, cancellationToken),
            Before = Json(new { status = ballot.Status, outcome = ballot.Outcome }),
            After = After(request),
        };
    }

    public sealed override ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        if (look.Known is not BallotInfo ballot)
            return ValueTask.FromResult(look.Will);
        if (Subject(ballot, viewer) is { } subject)
            claims.Take(work, subject, viewer);
        ballots.Send(work, Message(ballot, request, viewer), ballot.Tenant);
        return ValueTask.FromResult(look.Will);
    }

    protected abstract string Will(BallotInfo ballot, OperationRequest request);

    protected abstract Task<string?> RefusalAsync(
        BallotInfo ballot,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    );

    /// <summary>Whether the same person's request has taken effect before.</summary>
    protected virtual Task<bool> IsRepeatAsync(
        BallotInfo ballot,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    ) => Task.FromResult(false);

    protected abstract JsonElement After(OperationRequest request);

    /// <summary>What only one may say; null: saying it twice does no harm.</summary>
    protected virtual string? Subject(BallotInfo ballot, Viewer viewer) => null;

    protected abstract IBallotMessage Message(BallotInfo ballot, OperationRequest request, Viewer viewer);

    protected async Task<List<BallotRecord>> RecordAsync(BallotInfo ballot, CancellationToken cancellationToken) =>
        [.. (await ballots.RecordAsync(ballot.BallotId, cancellationToken)).Select(line => BallotRecord.Parse(line.Line))];

    protected static string? NoOption(BallotInfo ballot, string option) =>
        ballot.Options.Contains(option, StringComparer.Ordinal)
            ? null
            : $"'{option}' is not one of the options: {string.Join(", ", ballot.Options)}.";
}

/// <summary>A person's answer to a ballot the voters could not decide.</summary>
internal sealed class AnswerBallotAction(BallotClient ballots, AnswerClaims claims) : OperatorBallotAction(ballots, claims)
{
    public override string Kind => AuditKind.BallotAnswer;

    public override async Task<string?> ConfirmAsync(OperationRequest request, Viewer viewer, CancellationToken cancellationToken)
    {
        try
        {
            var answer = AnswerOf(request.Targets![0].Ballot!.Value, request, viewer);
            await Ballots.ConfirmAsync(answer, tenant: null, after: 0, Confirmation.Optional, cancellationToken);
            return null;
        }
        catch (InvalidOperationException refusal)
        {
            return refusal.Message;
        }
    }

    protected override async Task<bool> IsRepeatAsync(
        BallotInfo ballot,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    ) => (await Ballots.AnswersAsync(ballot.BallotId, tenant: null, cancellationToken)).Counts(AnswerOf(ballot.BallotId, request, viewer));

    protected override string Will(BallotInfo ballot, OperationRequest request) =>
        Option(request) is { } option
            ? ballot.People == 2
                ? $"answer {option}; two people have to agree"
                : $"decide: {option}"
            : "decide: reject all options";

    protected override async Task<string?> RefusalAsync(
        BallotInfo ballot,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        if (ballot.Status != "people")
        {
            var decision = ballot.Option is { } decided ? $" The decision is {decided}, by {ballot.DecidedBy}." : "";
            return $"Ballot {ballot.BallotId} is {ballot.Status} and takes no answer.{decision}";
        }
        if (Option(request) is { } option && NoOption(ballot, option) is { } none)
            return none;
        if (PersonName.IsSame(ballot.Requester, viewer.Name))
            return "The requester of a decision cannot make it. Another person must answer.";
        var record = await RecordAsync(ballot, cancellationToken);
        if (record is [{ Opening: { } opening }, ..] && opening.IsVoter(viewer.Name, user: null))
            return "A voter of this ballot cannot also answer it as a person.";
        return record.Any(line => line.Answer is { Refusal: null } answer && PersonName.IsSame(answer.Person, viewer.Name))
            ? "You have already answered. Each person can answer once."
            : null;
    }

    protected override JsonElement After(OperationRequest request) => Json(new { option = Option(request) });

    protected override IBallotMessage Message(BallotInfo ballot, OperationRequest request, Viewer viewer) =>
        AnswerOf(ballot.BallotId, request, viewer);

    private static AnswerBallot AnswerOf(Guid ballotId, OperationRequest request, Viewer viewer) =>
        new()
        {
            BallotId = ballotId,
            Option = Option(request),
            AnsweredBy = viewer.Name,
            Note = request.Reason,
        };

    // Where two have to agree, each of them answers once.
    protected override string Subject(BallotInfo ballot, Viewer viewer) =>
        $"ballot:{ballot.BallotId}:{ballot.Round}:people{(ballot.People == 2 ? ":" + PersonName.Key(viewer.Name) : "")}";

    private static string? Option(OperationRequest request) =>
        request.Parameters.Option.ValueKind == JsonValueKind.String ? request.Parameters.Option.GetString() : null;
}

/// <summary>Says afterwards what was right.</summary>
internal sealed class ReportBallotAction(BallotClient ballots, AnswerClaims claims) : OperatorBallotAction(ballots, claims)
{
    public override string Kind => AuditKind.BallotReport;

    protected override string Will(BallotInfo ballot, OperationRequest request) =>
        $"record that {request.Parameters.Right} was right; later ballots use this to weight their voters";

    protected override async Task<string?> RefusalAsync(
        BallotInfo ballot,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        if (ballot.Status != "decided")
            return $"Ballot {ballot.BallotId} is {ballot.Status}: it is not decided yet.";
        if (NoOption(ballot, request.Parameters.Right!) is { } none)
            return none;
        var before = (await RecordAsync(ballot, cancellationToken)).FirstOrDefault(line => line.Kind == BallotRecordKind.Outcome);
        return before is null ? null : $"Ballot {ballot.BallotId}: an outcome was already reported ({before.Note}).";
    }

    protected override string Subject(BallotInfo ballot, Viewer viewer) => $"ballot:{ballot.BallotId}:outcome";

    protected override JsonElement After(OperationRequest request) => Json(new { right = request.Parameters.Right });

    protected override IBallotMessage Message(BallotInfo ballot, OperationRequest request, Viewer viewer) =>
        new ReportOutcome
        {
            BallotId = ballot.BallotId,
            Right = request.Parameters.Right!,
            ReportedBy = viewer.Name,
        };
}

/// <summary>Ends a ballot without a decision.</summary>
internal sealed class CancelBallotAction(BallotClient ballots, AnswerClaims claims) : OperatorBallotAction(ballots, claims)
{
    public override string Kind => AuditKind.BallotCancel;

    protected override string Will(BallotInfo ballot, OperationRequest request) => "end it without approving any option";

    protected override Task<string?> RefusalAsync(
        BallotInfo ballot,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    ) => Task.FromResult(ballot.Status == "decided" ? $"Ballot {ballot.BallotId} is decided." : null);

    protected override JsonElement After(OperationRequest request) => Json(new { status = "cancelled" });

    protected override IBallotMessage Message(BallotInfo ballot, OperationRequest request, Viewer viewer) =>
        new CancelBallot
        {
            BallotId = ballot.BallotId,
            RequestedBy = viewer.Name,
            Note = request.Reason,
        };
}
