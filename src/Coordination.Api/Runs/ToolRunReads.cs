using System.Security.Cryptography;
using System.Text;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Reads the runs behind tool calls. It checks no permissions.</summary>
internal sealed class ToolRunReads(Reads reads, RunWatch watch, RunClient runs, IUnitOfWorkFactory units, RunsOptions? host = null)
{
    private const long MaxOutputBytes = 4 * 1024 * 1024;

    private readonly RunQueries queries = new(units);
    private readonly RunTreeQueries trees = new(units);
    private readonly AnswerClaims claims = new(units);
    private readonly TreeWaits waits = new(units);
    private readonly BatchedQuery<Guid, RunInfo> ended = EndedRuns(new(units));
    private byte[]? secret;

    /// <summary>The host's defaults; null if it runs in another process.</summary>
    public RunsOptions? HostLimits { get; } = host;

    /// <summary>Returns the installation's key for run ids, which never changes.</summary>
    public async Task<byte[]> SecretAsync(CancellationToken cancellationToken) =>
        secret ??= await CallerKeys.SecretAsync(units, cancellationToken);

    /// <summary>Returns null until a host has accepted the run.</summary>
    public async Task<ToolRun?> FindAsync(Guid id, CancellationToken cancellationToken) =>
        (await watch.ReadAsync(id, cancellationToken)).Run;

    /// <summary>Returns root runs, the newest first. Null stands for all tenants.</summary>
    public Task<IReadOnlyList<ToolRun>> ListAsync(RunListQuery query, string[]? tenants, int limit, CancellationToken cancellationToken)
    {
        var (at, id) = query.After ?? default;
        return reads.QueryAsync(
            $"""
            SELECT run_id, tenant, name, lower(status) AS status, accepted_at, ended_at FROM coordination.run
            WHERE requester = {query.Requester} AND parent_run_id IS NULL {Sql.If(tenants is not null, $"AND tenant {tenants ?? []:in}")}
              {Sql.If(query.Agent is not null, $"AND name = {query.Agent}")}
              {Sql.If(query.Status is not null, $"AND lower(status) = {query.Status}")}
              {Sql.If(query.After is not null, $"AND accepted_at <= {at} AND (accepted_at < {at} OR run_id < {id})")}
            ORDER BY accepted_at DESC, run_id DESC LIMIT {limit}
            """,
            row => new ToolRun(
                row.Id("run_id"),
                row.Text("tenant"),
                query.Requester,
                null,
                row.Time("accepted_at"),
                row.TimeOrNull("ended_at")
            )
            {
                Name = row.Text("name"),
                Status = row.Text("status"),
            },
            cancellationToken
        );
    }

    /// <summary>Returns what a run and its child runs wait for.</summary>
    public Task<IReadOnlyList<TreeWait>> WaitsAsync(Guid id, CancellationToken cancellationToken) => waits.OfAsync(id, cancellationToken);

    /// <summary>Also finds a conversation's turn that is stored, but that no host has accepted yet.</summary>
    public async Task<ToolRun?> FindRunOrTurnAsync(Guid id, CancellationToken cancellationToken)
    {
        var snapshot = await watch.ReadAsync(id, cancellationToken);
        if (snapshot is not { Run: null, Revision.TurnStatus: not null })
            return snapshot.Run;
        // A host may accept the turn between the two queries.
        return await FindUnacceptedTurnAsync(id, cancellationToken) is { } turn
            ? turn with
            {
                Revision = snapshot.Revision,
            }
            : await FindAsync(id, cancellationToken);
    }

    private Task<ToolRun?> FindUnacceptedTurnAsync(Guid id, CancellationToken cancellationToken) =>
        reads.FindAsync(
            $"""
            SELECT c.tenant, t.submission, t.sent_at FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
            WHERE t.run_id = {id} AND t.status = 'open' AND NOT t.admitted AND t.submission IS NOT NULL AND c.team = ''
            """,
            row =>
            {
                var submission = UntrustedJson.Parse(Encoding.UTF8.GetBytes(row.Text("submission"))) ?? default;
                return new ToolRun(id, row.Text("tenant"), submission.At("requester").AsString() ?? "", null, row.Time("sent_at"), null)
                {
                    Name = submission.At("plan").At("name").AsString() ?? "",
                };
            },
            cancellationToken
        );

    /// <summary>Returns the root of a run's tree.</summary>
    public async Task<ToolRun?> FindRootAsync(Guid id, CancellationToken cancellationToken) =>
        await FindAsync((await trees.RootsAsync([id], cancellationToken)).GetValueOrDefault(id, id), cancellationToken);

    /// <summary>Whether a run is the other one or one of its descendants.</summary>
    public async Task<bool> IsInTreeAsync(Guid id, Guid root, CancellationToken cancellationToken) =>
        (await trees.WithDescendantsAsync(root, cancellationToken)).Contains(id);

    /// <summary>Returns what a run and its child runs have cost so far.</summary>
    public async Task<Spend> CostAsync(Guid id, CancellationToken cancellationToken) =>
        (await queries.FindAsync(id, cancellationToken))?.Cost.Total ?? Spend.None;

    /// <summary>Returns why a run that is not accepted never will be, ignoring rejections up to <paramref name="after"/>. Null if it may still be.</summary>
    public async Task<string?> RejectionAsync(Guid id, DateTimeOffset? after, CancellationToken cancellationToken)
    {
        if (await queries.FindAsync(id, cancellationToken, after) is not { Status: "rejected" } rejected)
            return null;
        var problems = (rejected.Problems ?? default).AsItems().Take(10).Select(problem => problem.At("message").AsString()?.TrimEnd('.'));
        return $"{rejected.Reason}: {string.Join("; ", problems)}";
    }

    /// <summary>Adds the open questions, except the library's own.</summary>
    public async Task<ToolRun> WithQuestionsAsync(ToolRun run, bool withChildRuns, CancellationToken cancellationToken)
    {
        var (questions, needsPerson, isClaimed) = (new List<RunQuestion>(), false, false);
        var all = withChildRuns ? runs.GetTreeQuestionsAsync(run.Id, cancellationToken) : runs.GetQuestionsAsync(run.Id, cancellationToken);
        foreach (var open in await all)
        {
            var asked = await StepQuestion.OfAsync(reads, open.RunId, open.StepId, cancellationToken);
            if (asked?.QuestionId != open.QuestionId)
                continue;
            if (await claims.IsTakenAsync(asked.Subject, cancellationToken))
            {
                isClaimed = true;
                continue;
            }
            needsPerson = true;
            if (!IsSafeguard(open.QuestionId))
                questions.Add(
                    new RunQuestion(
                        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(asked.Subject)), 0, 12),
                        open.StepId,
                        open.Subject is null ? open.Question : $"{open.Question}\n\n{QuestionValue.TextOf(open.Subject)}",
                        asked
                    )
                    {
                        Open = open,
                    }
                );
        }
        return run with { Questions = questions, NeedsPerson = needsPerson, HasClaimedQuestion = isClaimed };
    }

    /// <summary>Returns how an ended run ended; null if it has been deleted since. The detail of a failure can quote any error of an agent.</summary>
    public async Task<RunOutcome?> OutcomeAsync(Guid id, bool withDetail, CancellationToken cancellationToken)
    {
        var run = await ended.QueryAsync(id, cancellationToken) is [{ Status: not RunInfo.Rejected } found]
            ? found
            : await queries.FindAsync(id, cancellationToken);
        if (withDetail && run is not null)
            run = await queries.WithActsAsync(run, cancellationToken);
        return await OutcomeAsync(id, run, withDetail, cancellationToken) is { } outcome ? outcome with { Cost = run!.Cost.Total } : null;
    }

    private static BatchedQuery<Guid, RunInfo> EndedRuns(RunQueries queries) =>
        new(
            async ids =>
            {
                var found = (await queries.EndedAsync([.. ids.Distinct()], CancellationToken.None)).ToLookup(run => run.RunId);
                return [.. ids.SelectMany((id, index) => found[id].Select(run => (index, run)))];
            },
            (id, cancellationToken) => queries.EndedAsync([id], cancellationToken)
        );

    private async Task<RunOutcome?> OutcomeAsync(Guid id, RunInfo? run, bool withDetail, CancellationToken cancellationToken)
    {
        // Measure before loading: outputs may have up to 64 MB.
        if (run?.Outputs.Values.Sum(BodyReference.WholeSizeOf) > MaxOutputBytes)
        {
            return new RunOutcome(
                run!.Status,
                null,
                $"Run {id} is {run.Status}, but its output is larger than the limit of 4 MB. Do not repeat the call: the output is in the monitor."
            );
        }
        if (run is { HasReferences: true })
            run = await runs.GetAsync(id, cancellationToken);
        return run switch
        {
            null => null,
            { ErasedAt: not null } => new RunOutcome(run.Status, null, new RunFailure(run).Message),
            { Status: "completed" } => new RunOutcome(
                run.Status,
                run.Outputs.Count == 1 ? run.Outputs.Values.Single() : ToolJson.Of(run.Outputs),
                null
            )
            {
                Missing = run.Missing,
            },
            _ => new RunOutcome(
                run.Status,
                run.Outputs.Count > 0 ? ToolJson.Of(run.Outputs) : null,
                Failure(withDetail ? run : run with { Detail = null, NotCompensated = [], StandingActs = [] })
            )
            {
                Reason = run.Reason,
                FailedStep = run.FailedStep,
            },
        };
    }

    /// <summary>The library asks these to protect against a model's mistakes, and a client may let a model answer.</summary>
    public static bool IsSafeguard(string questionId) => TreeWait.ForAnswer(questionId, endsAt: null).Actor == WaitActor.Operator;

    private static string Failure(RunInfo run) =>
        $"Run {run.RunId} ended as {run.Status}"
        + (run.Reason is null ? "" : $" ({run.Reason})")
        + (run.FailedStep is null ? "" : $" in step '{run.FailedStep}'")
        + (run.Detail is null ? "." : $": {run.Detail.TrimEnd('.')}.")
        + (run.NotCompensated.Count == 0 ? "" : $" Not compensated: {string.Join(", ", run.NotCompensated)}.")
        + (run.StandingActs.Count == 0 ? "" : $" These acts stand: {string.Join("; ", run.StandingActs)}.");
}
