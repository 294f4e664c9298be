using System.Data.Common;
using System.Text;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Erasure;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.Erasure;

[Trait("req", "TRC-12")]
public abstract class An_erasure(bool onServers)
{
    protected const string Customer = "quillfeather";
    private const string Books = """
        SELECT 'spend', model, sum(usd), sum(calls) FROM coordination.spend_day GROUP BY model
        UNION ALL SELECT tool, status, sum(calls), count(*) FROM coordination.effect GROUP BY tool, status
        UNION ALL SELECT 'journal', kind, sum(cost_micro_usd), count(*) FROM coordination.effect_journal GROUP BY kind
        UNION ALL SELECT 'runs', status, 0, count(*) FROM coordination.run GROUP BY status
        UNION ALL SELECT 'cost', scope, sum(usd), sum(tokens) FROM coordination.run_cost GROUP BY scope ORDER BY 1, 2
        """;

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Removes_the_customer_from_every_column_and_keeps_the_books()
    {
        await using var insurer = await Insurer.StartAsync(onServers);
        var claims = await Task.WhenAll(insurer.ClaimAsync(Customer), insurer.ClaimAsync("bystander"));
        await Task.WhenAll(insurer.ChatAsync(Customer), insurer.ChatAsync("bystander"));
        var failed = await insurer.RunAsync(Customer, "fail");
        await insurer.Runs.WaitAsync(
            await insurer.Runs.RunAgainAsync(failed.RunId, "fail", cancellationToken: Token),
            Insurer.MaxWait,
            Token
        );
        await insurer.IdleAsync();
        var found = await MarkerScan.FindAsync(insurer.Connection, Customer);
        found.Count.ShouldBeGreaterThan(30);
        if (onServers)
        {
            (await MarkerScan.TextColumnsAsync(insurer.Connection))
                .Except(StoredColumns.All)
                .ShouldBeEmpty("Classify new columns in StoredColumns.");
            found.Except(StoredColumns.Erased).ShouldBeEmpty();
        }
        var (books, others) = (await insurer.QueryAsync(Books), await RowsWithAsync(insurer, "bystander"));

        var erasure = insurer.Get<ErasureClient>();
        var customerId = Customer;
        var result = await erasure.EraseLabelAsync("customer", customerId, new ErasureOptions { IncludeRecords = true }, Token);

        result.Refusals.ShouldBeEmpty();
        (await MarkerScan.FindAsync(insurer.Connection, Customer)).ShouldBeEmpty();
        foreach (var file in insurer.Folder.EnumerateFiles())
            Encoding
                .Latin1.GetString(await File.ReadAllBytesAsync(file.FullName, Token))
                .Contains(Customer, StringComparison.Ordinal)
                .ShouldBeFalse(file.Name);
        (await insurer.QueryAsync(Books)).ShouldBe(books);
        others.Except(await RowsWithAsync(insurer, "bystander")).ShouldBeEmpty();
        await ShouldVerifyAsync(insurer);

        (await insurer.Runs.SubmitAsync(Insurer.ClaimOf(Customer), Insurer.OptionsOf(Customer, "claim"), Token)).ShouldBe(claims[0]);
        await insurer.RunAsync("latecomer", "ask");
        await insurer.IdleAsync();
        (await MarkerScan.FindAsync(insurer.Connection, Customer)).ShouldBeEmpty();
        (await insurer.RunAsync(Customer, "pay")).Reason.ShouldBe("IDEMPOTENCY_CONFLICT");
        insurer.Get<Insurer.Payments>().ShouldBe([Customer, "bystander"], ignoreOrder: true);
    }

    [Fact]
    public async Task Is_refused_with_the_remedy_while_a_run_is_unfinished_or_an_effect_is_in_doubt()
    {
        await using var insurer = await Insurer.StartAsync(onServers);
        var (waiting, doubtful) = (await insurer.SubmitAsync(Customer, "wait"), await insurer.SubmitAsync(Customer, "doubt"));
        await Eventually.Until(
            async () => await insurer.Runs.GetQuestionsAsync(null, Token) is [_, _],
            Insurer.MaxWait,
            "both questions",
            Token
        );
        await insurer.Runs.CancelAsync(doubtful, "ann", force: true, cancellationToken: Token);
        await insurer.Runs.WaitAsync(doubtful, Insurer.MaxWait, Token);
        var eraser = new Eraser(insurer.Get<IUnitOfWorkFactory>());

        (await Should.ThrowAsync<GuardFailedException>(() => eraser.EraseAsync(waiting, Token))).Guard.ShouldContain("runs cancel");
        (await Should.ThrowAsync<GuardFailedException>(() => eraser.EraseAsync(doubtful, Token))).Guard.ShouldContain("effects resolve");
        (await insurer.Get<ContentRetention>().SweepAsync(DateTimeOffset.UnixEpoch.AddYears(200), Token)).ShouldBe(0);

        (await insurer.QueryAsync("SELECT requester FROM coordination.run")).ShouldBe([Customer, Customer]);
        (await insurer.QueryAsync("SELECT id FROM coordination.erasure")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Cannot_hide_that_a_journal_was_changed_and_permits_no_later_change()
    {
        await using var insurer = await Insurer.StartAsync(onServers);
        var run = (await insurer.RunAsync(Customer, "pay")).RunId;
        const string Change = "UPDATE coordination.effect_journal SET detail = 'forged' WHERE seq = 2";
        var trigger = onServers
            ? ""
            : (await insurer.QueryAsync("SELECT sql FROM sqlite_master WHERE name = 'effect_journal_no_update'"))[0];
        await insurer.QueryAsync(
            onServers
                ? $"SET session_replication_role = replica; {Change}; RESET session_replication_role"
                : $"DROP TRIGGER effect_journal_no_update; {Change}; {trigger}"
        );
        var fault = (await insurer.Get<EffectClient>().VerifyAsync(run, Token)).Fault.ShouldNotBeNull();

        var tree = await new Eraser(insurer.Get<IUnitOfWorkFactory>()).EraseAsync(run, Token);

        tree.Faults.ShouldHaveSingleItem().ShouldContain(fault);
        (await insurer.Get<EffectClient>().VerifyAsync(run, Token)).Fault.ShouldNotBeNull().ShouldContain(fault);
        string[] changes =
        [
            Change,
            "UPDATE coordination.run_history SET data = NULL",
            "UPDATE coordination.erasure SET journal_fault = NULL",
            "DELETE FROM coordination.erasure",
        ];
        foreach (var change in changes)
            (await Should.ThrowAsync<DbException>(() => insurer.QueryAsync(change))).Message.ShouldContain("append-only");
    }

    [Fact]
    public async Task By_age_covers_ballots_and_the_journals_of_deleted_runs_and_leaves_younger_runs()
    {
        await using var insurer = await Insurer.StartAsync(onServers);
        await Task.WhenAll(
            insurer.ClaimAsync(Customer),
            insurer.ChatAsync(Customer),
            insurer.RunAsync("payee", "pay"),
            insurer.RunAsync("service", "ask")
        );
        await insurer.IdleAsync();
        await insurer.QueryAsync(
            "DELETE FROM coordination.run_history WHERE run_id IN (SELECT run_id FROM coordination.run WHERE name = 'pay')"
        );
        await insurer.QueryAsync("DELETE FROM coordination.run WHERE name = 'pay'");
        var young = await insurer.RunAsync("service", "ask");
        await insurer.IdleAsync();

        (await insurer.Get<ContentRetention>().SweepAsync(young.EndedAt!.Value, Token)).ShouldBe(4);

        (await MarkerScan.FindAsync(insurer.Connection, Customer)).ShouldBe(["shared_record.value"]);
        (await insurer.QueryAsync("SELECT scope FROM coordination.effect WHERE scope <> ''")).ShouldBeEmpty();
        (await insurer.QueryAsync("SELECT calls, usd FROM coordination.spend_day WHERE requester = 'service'")).ShouldBe(["1 120"]);
        (await insurer.Get<ContentRetention>().SweepAsync(young.EndedAt.Value.AddSeconds(1), Token)).ShouldBe(1);
        await ShouldVerifyAsync(insurer);
    }

    [Fact]
    public async Task Finds_the_turns_of_a_conversation_that_retention_has_deleted()
    {
        await using var insurer = await Insurer.StartAsync(onServers);
        await Task.WhenAll(insurer.ChatAsync(Customer), insurer.ChatAsync("bystander"));
        await insurer.IdleAsync();
        await insurer
            .Get<IUnitOfWorkFactory>()
            .ExecuteAsync($"UPDATE coordination.conversation SET active_at = {DateTimeOffset.UnixEpoch} WHERE key = {Customer}", Token);

        await insurer.Get<Sagas.Runs.RunRetention>().SweepAsync(Token);

        (await insurer.QueryAsync("SELECT key FROM coordination.conversation")).ShouldBe(["bystander"]);
        (await insurer.QueryAsync("SELECT count(*) FROM coordination.conversation_turn")).ShouldBe(["3"]);
        (await insurer.Get<ErasureClient>().EraseLabelAsync("customer", Customer, null, Token)).Runs.ShouldBe(3);
        (await MarkerScan.FindAsync(insurer.Connection, Customer)).ShouldBeEmpty();
    }

    private static async Task ShouldVerifyAsync(Insurer insurer)
    {
        foreach (var id in await insurer.QueryAsync("SELECT DISTINCT run_id FROM coordination.effect_journal"))
            (await insurer.Get<EffectClient>().VerifyAsync(Guid.Parse(id), Token)).Fault.ShouldBeNull();
        foreach (var id in await insurer.QueryAsync("SELECT ballot_id FROM coordination.ballot"))
        {
            var lines = await insurer.Get<BallotClient>().RecordAsync(Guid.Parse(id), Token);
            BallotAudit.FaultsOf((await insurer.Get<BallotClient>().GetAsync(Guid.Parse(id), Token))!, lines).ShouldBeEmpty();
        }
    }

    /// <summary>Returns the rows that contain a text, except those that the monitor keeps changing in the background.</summary>
    private static async Task<string[]> RowsWithAsync(Insurer insurer, string text) =>
        [
            .. (await MarkerScan.RowsAsync(insurer.Connection))
                .Select(row => string.Join('\n', row))
                .Where(row => row.Contains(text, StringComparison.Ordinal) && !row.StartsWith("[monitor_", StringComparison.Ordinal)),
        ];
}

public sealed class An_erasure_on_SQLite() : An_erasure(onServers: false);

[Trait("needs", "servers")]
public sealed class An_erasure_on_servers() : An_erasure(onServers: true)
{
    [Fact]
    public async Task Drops_a_value_that_is_stored_while_it_commits()
    {
        await using var insurer = await Insurer.StartAsync(onServers: true);
        var (run, units) = ((await insurer.RunAsync(Customer, "pay")).RunId, insurer.Get<IUnitOfWorkFactory>());
        await insurer.IdleAsync();
        await using var work = units.Create(alone: true);
        await new Eraser(units).EraseAsync(work, run, withDetached: false, operationId: null, Token);

        var late = units.ExecuteAsync(
            new Statement($"INSERT INTO coordination.stored_body VALUES ('{run}', '', 0, '{Customer}', TRUE, now())"),
            Token
        );
        const string Blocked = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
        await Eventually.Until(async () => await insurer.QueryAsync(Blocked) is [_, ..], Insurer.MaxWait, "the insertion to wait", Token);
        await work.CommitAsync(Token);

        (await late).ShouldBe(0);
    }
}
