using Coordination.Contracts.V1;

namespace Coordination.Api;

// The ballots that an entry opens to its callers.
internal sealed partial class ToolRuns
{
    /// <summary>A proxy may end a request that waits longer than <see cref="ServedTool.LongestWait"/>.</summary>
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Answers a ballot of the run or of a child run, and returns when a host has counted the answer.</summary>
    public async Task AnswerBallotAsync(
        Caller caller,
        string? id,
        Guid ballotId,
        string? option,
        string? note,
        CancellationToken cancellationToken
    )
    {
        var run = await OwnAsync(caller, id, cancellationToken);
        var ballot = await ballots.GetAsync(ballotId, cancellationToken);
        if (
            ballot is not { RunId: { } asking }
            || EntryOf(caller, run)?.Admits(ballot) is not true
            || !await reads.IsInTreeAsync(asking, run.Id, cancellationToken)
        )
            throw await ForbiddenAsync(caller, run, AuditKind.BallotAnswer, $"ballot {ballotId}", cancellationToken);
        var answer = new AnswerBallot
        {
            BallotId = ballotId,
            Option = option,
            AnsweredBy = caller.Viewer.Name,
            Note = note,
        };
        var entry = new AuditEntry(caller.Viewer, AuditKind.BallotAnswer, $"ballot {ballotId}", asking, "done", note);
        try
        {
            if (!await ballots.TryAnswerAsync(answer, ballot.Tenant, ConfirmationTimeout, audit.Line(entry), cancellationToken))
                throw new ToolRefusal(RefusalCode.Undecided, Confirmation.Missing($"ballot {ballotId}"));
        }
        catch (Exception refusal) when (refusal is ArgumentException or InvalidOperationException)
        {
            var (code, detail) =
                refusal is ArgumentException
                    ? (RefusalCode.InvalidAnswer, "the answer does not fit the ballot")
                    : (RefusalCode.QuestionClosed, "the answer does not count");
            await audit.WriteAsync(entry with { Outcome = "refused", Detail = detail }, cancellationToken);
            throw new ToolRefusal(code, refusal is ArgumentException argument ? Text.Cause(argument) : refusal.Message);
        }
    }

    /// <summary>Adds the ballots that the caller may answer and has not answered yet, including those of child runs.</summary>
    private async Task<ToolRun> WithBallotsAsync(Caller caller, ToolRun run, CancellationToken cancellationToken)
    {
        if (EntryOf(caller, run) is not { CallerBallots.Count: > 0 } entry)
            return run;
        var open = run.MayNeedPerson ? await inbox.BallotsOfAsync(run.Id, cancellationToken) : [];
        return run with
        {
            Ballots = open.FindAll(item => entry.Admits(item.Ballot!) && !item.IsAnsweredBy(caller.Viewer.Name)),
            NeedsPerson = run.NeedsPerson || open.Count > 0,
        };
    }
}
