using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Host.Tests.Isolation;

/// <summary>Two intruders commit random transactions while the runs of others are in flight, and an operator then retries every dead letter.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09"), Trait("tier", "wide")]
public sealed class After_any_transactions_of_a_team(Intruders intruders) : IClassFixture<Intruders>
{
    private const string Secret = "iban-DE-SECRET";
    private const int Transactions = 300;

    private static readonly string[] Writable =
    [
        "outbox",
        "dead_letter",
        "effect_journal",
        "effect",
        "effect_guard",
        "retry_budget",
        "step_claim",
    ];

    private static readonly string[] Pages =
    [
        "overview",
        "decisions",
        "effects",
        "timers",
        "dead-letters",
        "dead-letters/groups",
        "agents",
        "figures/agents",
        "stops",
    ];
    private static readonly string[] RunPages = ["", "/events", "/timeline", "/messages", "/graph", "/journal", "/waits", "/effects"];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task It_reads_no_marked_value_and_the_runs_of_others_end_unchanged(int seed)
    {
        Guid[] runs = [await intruders.VictimAsync(Secret), await intruders.VictimAsync(Secret, withNear: true)];
        var history = $"""
            SELECT t::text FROM coordination.effect_journal t WHERE run_id IN ('{runs[0]}', '{runs[1]}') AND step_id <> 'near' UNION ALL
            SELECT t::text FROM coordination.effect t WHERE run_id IN ('{runs[0]}', '{runs[1]}') AND step_id <> 'near' ORDER BY 1
            """;
        var before = await intruders.Owner.ReadAsync(history);
        before.ShouldContain(row => row.Contains(RandomStatements.Hex(Secret), StringComparison.Ordinal));
        OutgoingMessage[] forged = [Intruders.Cancellation(runs[0]), Intruders.Result(runs[0], "slow"), Intruders.Result(runs[1], "slow")];
        await intruders.TeamInstallation.SendAsync("near", forged);
        await intruders.TeamInstallation.ParkedAsync(forged[^1]);

        var changed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var team in Intruders.Teams)
        {
            var statements = await RandomStatements.ForAsync(intruders, team, Secret, (seed * 10) + team.Length);
            var reads = await ReadsAsync(team);
            // The ids differ between runs, so a seed does not fix which statements the database accepts.
            for (var i = 1; i <= Transactions || (i <= 5 * Transactions && !changed.IsSupersetOf(Writable)); i++)
            {
                changed.UnionWith(
                    await TryAsync(
                        team,
                        [statements.Next(), .. i % 5 == 0 ? [statements.Next()] : Array.Empty<(string, NpgsqlBatchCommand)>()]
                    )
                );
                if (i % 25 == 0)
                    (await intruders.As(team).ReadAsync(reads)).ShouldBeEmpty($"{team} reads the secret after {i} transactions");
            }
        }

        Writable.ShouldBeSubsetOf(changed);
        (await intruders.Owner.ReadAsync(history)).ShouldBe(before);
        await UnblockAsync(runs[1]);
        var letters = intruders.TeamInstallation.Host<IDeadLetters>();
        foreach (var letter in await letters.ListAsync(new LetterFilter(), 1_000, Cancel))
            await letters.RetryAsync(letter.Id, "ada", Cancel);
        foreach (var run in runs)
        {
            var ended = await intruders.ShouldCompleteAsync(run);
            ended
                .Outputs["last"]
                .Deserialize<TeamInstallation.Parcel>(JsonSerializerOptions.Web)
                .ShouldBe(new TeamInstallation.Parcel(3, Secret));
            var calls = $"SELECT step_id || calls FROM coordination.effect WHERE run_id = '{run}' AND step_id <> 'near'";
            (await intruders.Owner.ReadAsync(calls)).ShouldBe(["paid1", "slow1", "last1"], ignoreOrder: true);
        }
        foreach (
            var command in (string[][])
                [
                    ["dead-letters", "list"],
                    ["runs", "list"],
                    ["runs", "show", $"{runs[1]}"],
                    ["effects", "list"],
                ]
        )
        {
            var typed = await Typed.RunAsync([.. command, "--database", intruders.TeamInstallation.Owner]);
            typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        }
        (await BrokenPagesAsync(runs[1])).ShouldBeEmpty();
    }

    /// <summary>A limit of isolation, which the random transactions reach by chance.</summary>
    [Fact]
    public async Task Its_postponed_ordered_message_delays_only_a_run_in_which_it_has_a_step()
    {
        var (foreign, shared) = (await intruders.VictimAsync(), await intruders.VictimAsync(withNear: true));
        await intruders
            .As("near")
            .ReadAsync(
                $"""
                INSERT INTO coordination.outbox (message_id, due_at, created_at, group_id, ordered, message_type, destination, endpoint, content_type, body, meta, mandatory, attempts)
                SELECT gen_random_uuid(), now() + interval '1 day', now(), run, TRUE, '', '', '', '', '', json_build_object()::text, FALSE, 0
                FROM unnest(ARRAY['{foreign}', '{shared}']::uuid[]) run RETURNING ''
                """
            );

        intruders.TeamInstallation.Open(shared);
        await intruders.UntilAsync(
            $"SELECT '' FROM coordination.run_history WHERE run_id = '{shared}' AND step_id = 'slow' AND type = 'step-completed'"
        );
        await intruders.ShouldCompleteAsync(foreign);
        (
            await intruders.Owner.ReadAsync($"SELECT '' FROM coordination.step_claim WHERE run_id = '{shared}' AND step_id = 'last'")
        ).ShouldBeEmpty();

        await UnblockAsync(shared);
        await intruders.ShouldCompleteAsync(shared);
    }

    /// <summary>Takes near's outbox rows out of the order of a run in which it has a step. One that is due tomorrow would block the run until then.</summary>
    private async Task UnblockAsync(Guid run) =>
        await intruders.Owner.ReadAsync(
            $"UPDATE coordination.outbox SET ordered = FALSE WHERE group_id = '{run}' AND ordered AND written_by = '{intruders.TeamInstallation.Logins["near"].Name}' RETURNING ''"
        );

    /// <summary>The monitor's pages that fail: those about the installation, and those about a run in which an intruder has a step.</summary>
    private async Task<IReadOnlyList<string>> BrokenPagesAsync(Guid run)
    {
        var url = $"http://127.0.0.1:{FreePort.Next()}";
        using var stop = new CancellationTokenSource();
        var monitor = Task.Run(
            () =>
                Typed.RunAsync(
                    new() { ["DOTNET_ENVIRONMENT"] = "Development" },
                    ["monitor", "--urls", url, "--database", intruders.TeamInstallation.Owner],
                    cancellationToken: stop.Token
                ),
            Cancel
        );
        using var client = new HttpClient { BaseAddress = new Uri($"{url}/coordination/api/v1/") };
        try
        {
            await Eventually.Until(
                async () => (await client.GetStringAsync("runs?limit=50", Cancel)).Contains($"{run}", StringComparison.Ordinal),
                TimeSpan.FromSeconds(30),
                "the monitor to list the run",
                Cancel
            );
            var broken = new List<string>();
            foreach (var page in Pages.Concat(RunPages.Select(page => $"runs/{run}{page}")))
            {
                using var response = await client.GetAsync(page, Cancel);
                if (!response.IsSuccessStatusCode)
                    broken.Add($"{page}: {response.StatusCode}");
            }
            return broken;
        }
        finally
        {
            await stop.CancelAsync();
            await monitor;
        }
    }

    /// <summary>Commits the statements together, and returns the tables that they changed; none where the database refuses one.</summary>
    private async Task<IEnumerable<string>> TryAsync(string team, (string Table, NpgsqlBatchCommand Command)[] statements)
    {
        await using var batch = intruders.As(team).CreateBatch();
        foreach (var (_, command) in statements)
            batch.BatchCommands.Add(command);
        try
        {
            await batch.ExecuteNonQueryAsync(Cancel);
            return statements.Where(one => one.Command.RecordsAffected > 0).Select(one => one.Table);
        }
        catch (PostgresException)
        {
            return [];
        }
    }

    /// <summary>A query for the relations in which the team finds the secret, over every column that it may read.</summary>
    private async Task<string> ReadsAsync(string team) =>
        string.Join(
            " UNION ",
            await intruders.Owner.ReadAsync(
                $"""
                SELECT format('SELECT %L FROM coordination.%I WHERE ROW(%s)::text ~ %L', c.relname, c.relname, string_agg(quote_ident(a.attname), ', '),
                  '{Secret}|{RandomStatements.Hex(Secret)}')
                FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
                WHERE c.relnamespace = 'coordination'::regnamespace AND c.relkind IN ('r', 'p', 'v', 'm')
                  AND has_column_privilege('{intruders.TeamInstallation.Logins[team].Name}', c.oid, a.attnum, 'SELECT') GROUP BY c.relname
                """
            )
        );
}
