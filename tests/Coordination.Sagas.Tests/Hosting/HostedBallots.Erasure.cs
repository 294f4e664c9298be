using System.Data.Common;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;

namespace Coordination.Sagas.Tests.Hosting;

public abstract partial class HostedBallots
{
    [Fact]
    [Trait("req", "VOTE-14")]
    public async Task No_message_brings_erased_content_back_and_a_report_still_counts()
    {
        await using var host = await StartAsync(Refunds());
        var opening = Ballot() with { Question = "secret", Requester = "secret" };
        var ballot = await host.OpenAsync(opening);
        await host.UntilAsync(ballot, "decided");
        var published = (await host.RecordAsync(ballot)).Single(line => BallotRecord.Parse(line.Line).Decision is not null).Hash;
        var refused = Ballot() with { Policy = "secret" };
        await host.SendInTurnAsync(refused.BallotId, refused);
        (await StoredTextAsync(host, refused.BallotId)).ShouldContain("secret");
        var late = Vote(ballot, "fraud-desk", "review") with { Rationale = "secret" };

        var racing = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => host.SendInTurnAsync(ballot, late)));
        (await EraseAsync(host, ballot)).ShouldBeNull();
        (await EraseAsync(host, refused.BallotId)).ShouldBeNull();
        await racing;
        await host.SendInTurnAsync(
            ballot,
            late,
            opening,
            Answer(ballot, "secret", "review"),
            new CancelBallot { BallotId = ballot, RequestedBy = "secret" },
            new ReportOutcome
            {
                BallotId = ballot,
                Right = "refund",
                ReportedBy = "secret",
            }
        );
        await host.SendInTurnAsync(refused.BallotId, refused, opening with { BallotId = refused.BallotId });

        (await StoredTextAsync(host, ballot) + await StoredTextAsync(host, refused.BallotId)).ShouldNotContain("secret");
        (await host.ParkedAsync()).ShouldBeEmpty();
        (await VotersAsync(host)).Count(voter => voter.Correct == 1).ShouldBeGreaterThanOrEqualTo(2);
        (await AuditErasedAsync(host, ballot)).ShouldBeEmpty();
        (await VerdictAsync(host, ballot)).DecisionHashBefore.ShouldBe(published);
        (
            await Should.ThrowAsync<DbException>(() => host.Units.ExecuteAsync(Change(host, ballot, "ballot_record", "line = ''")))
        ).Message.ShouldContain("append-only");
    }

    [Fact]
    [Trait("req", "VOTE-14")]
    public async Task An_erasure_neither_hides_tampering_nor_changes_the_decision()
    {
        await using var host = await StartAsync(Refunds());
        host.Voters.Answer = request => request.Voter == "fraud-desk" ? null : ScriptedVoters.For(request, "refund");
        string?[] forgedLines = [null, "secret, and no JSON", """{"seq":99,"at":"2026-01-01T00:00:00Z","kind":"secret"}"""];
        foreach (var line in forgedLines)
        {
            var ballot = await host.OpenAsync(Ballot() with { Question = "secret" });
            await host.UntilAsync(ballot, "decided");
            var change = "option = 'review', opening = 'secret'";
            if (line is not null)
            {
                var hash = BallotRecord.Hash((await host.RecordAsync(ballot))[^1].Hash, line);
                var sql = host.Units.Dialect;
                await host.Units.ExecuteAsync(
                    new Statement(
                        $"INSERT INTO {sql.Table("ballot_record")} (ballot_id, seq, at, kind, line, hash) VALUES (@id, 99, {sql.Now}, 'vote', '{line}', '{hash}')",
                        ("id", ballot, ColumnKind.Uuid)
                    ),
                    TestContext.Current.CancellationToken
                );
                change = $"record_hash = '{hash}'";
            }
            await host.Units.ExecuteAsync(Change(host, ballot, "ballot", change), TestContext.Current.CancellationToken);
            (
                await Should.ThrowAsync<DbException>(() =>
                    EraseAsync(host, ballot, Change(host, ballot, "ballot_decision", "option = 'review'"))
                )
            ).Message.ShouldContain("append-only");

            var fault = (await EraseAsync(host, ballot)).ShouldNotBeNull();

            (await AuditErasedAsync(host, ballot)).ShouldBe([$"before the erasure, {fault}"]);
            (await host.AuditAsync(ballot)).ShouldNotBeEmpty();
            (await StoredTextAsync(host, ballot)).ShouldNotContain("secret");
        }
    }

    private static Statement Change(BallotHost host, Guid ballot, string table, string change) =>
        new($"UPDATE {host.Units.Dialect.Table(table)} SET {change} WHERE ballot_id = @id", ("id", ballot, ColumnKind.Uuid));

    private static async Task<string?> EraseAsync(BallotHost host, Guid ballot, Statement? also = null)
    {
        await using var work = host.Units.Create(alone: true);
        var table = work.Dialect.Table("erasure");
        work.Execute(
            new Statement(
                $"INSERT INTO {table} (id, kind, tenant, root_id, erased_at, sealed) VALUES (@id, 'ballot', 'default', @id, {work.Dialect.Now}, FALSE)",
                ("id", ballot, ColumnKind.Uuid)
            )
        );
        var fault = await BallotErasure.EraseAsync(work, ballot, TestContext.Current.CancellationToken);
        if (also is not null)
            work.Execute(also);
        work.Execute(new Statement($"UPDATE {table} SET sealed = TRUE WHERE NOT sealed"));
        await work.CommitAsync();
        return fault;
    }

    private static async Task<BallotVerdict> VerdictAsync(BallotHost host, Guid ballot) =>
        (await host.QueryAsync("own_ballot", ballot, "erasure_verdict", row => BallotVerdict.Parse(row.GetString(0))!)).Single();

    private static async Task<string[]> AuditErasedAsync(BallotHost host, Guid ballot)
    {
        var lines = await host.RecordAsync(ballot);
        return
        [
            .. BallotAudit.FaultsWith(await VerdictAsync(host, ballot), [.. lines.Select(line => (line.Line, line.Hash))], lines[^1].Last),
        ];
    }

    private static async Task<string> StoredTextAsync(BallotHost host, Guid ballot)
    {
        var rows = new List<string>();
        foreach (var table in new[] { "ballot", "ballot_record", "ballot_rejection", "ballot_decision", "own_ballot" })
            rows.AddRange(
                await host.QueryAsync(table, ballot, "*", row => string.Join('|', Enumerable.Range(0, row.FieldCount).Select(row.GetValue)))
            );
        return string.Join('\n', rows);
    }
}
