using System.Globalization;
using System.Text;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Sends the submission of a turn again if it has left the outbox and has not arrived, as when a broker has lost its queue. The delay doubles each time. A
/// submission that was only slow is recognized as a repeat.
/// </summary>
internal sealed class LostTurns(IUnitOfWorkFactory units, EnvelopeFactory envelopes, TimeSpan firstDelay)
{
    private const int PageSize = 50;

    private static readonly ContractInfo Contract = ContractCatalog.For<SubmitRun>();

    public async Task ResendAsync(CancellationToken cancellationToken)
    {
        while (await ResendPageAsync(cancellationToken)) { }
    }

    private async Task<bool> ResendPageAsync(CancellationToken cancellationToken)
    {
        // The bound on the due time lets an index skip the timers.
        var soon = TimeSpan.FromMinutes(1);
        var lost = await units.QueryAsync(
            $"""
            SELECT t.run_id, t.submission, t.sent_at, c.id, c.tenant, c.team, c.labels, {Sql.Now} AS now
            FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
            WHERE t.status = 'open' AND NOT t.admitted AND t.submission IS NOT NULL AND t.sent_at < {-firstDelay:fromNow}
              AND COALESCE(t.resend_at, t.sent_at) < {Sql.Now}
              AND NOT EXISTS (SELECT 1 FROM coordination.outbox o
                WHERE o.due_at < (SELECT {soon:fromNow})
                  AND o.group_id = t.run_id AND o.message_type IN ('run.submit.v1', 'run.cancel.v1'))
              AND NOT EXISTS (SELECT 1 FROM coordination.own_submission_letter d WHERE d.group_id = t.run_id)
            ORDER BY t.sent_at LIMIT {PageSize}
            """,
            row =>
                (
                    RunId: row.Id("run_id"),
                    Submission: SubmissionOf(row),
                    Tenant: row.Text("tenant"),
                    Team: row.Text("team"),
                    Age: row.Time("now") - row.Time("sent_at")
                ),
            cancellationToken
        );
        foreach (var (runId, submission, tenant, team, age) in lost)
        {
            await using var work = units.Create();
            work.Execute($"UPDATE coordination.conversation_turn SET resend_at = {age:fromNow} WHERE run_id = {runId}");
            if (submission is not null)
                RunCommands.Send(work, submission, envelopes.Root(runId, tenant) with { RunId = runId }, sentBy: team is "" ? null : team);
            await work.CommitAsync(cancellationToken);
        }

        return lost.Count == PageSize;
    }

    /// <summary>Returns null for an invalid submission, which only a team that calls the database's function itself can have stored.</summary>
    private static SubmitRun? SubmissionOf(Row row)
    {
        var minor = Contract.Minor.ToString(CultureInfo.InvariantCulture);
        var reading = ContractReader.Read(Contract.Id, minor, Encoding.UTF8.GetBytes(row.Text("submission")), ContractLimits.Default);
        if (reading.Message is not SubmitRun stored)
            return null;
        var submission = stored with { RunId = row.Id("run_id"), Labels = ConversationRules.LabelsOf(row.Id("id"), row.Texts("labels")) };
        return ContractReader.Check(submission).Count == 0 ? submission : null;
    }
}
