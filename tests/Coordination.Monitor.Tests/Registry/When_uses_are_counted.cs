using Coordination.Persistence;
using Coordination.Sagas.Consensus;

namespace Coordination.Monitor.Tests.Registry;

[Trait("req", "REG-05")]
public abstract class When_uses_are_counted(bool postgres) : IAsyncLifetime
{
    private UsageDatabase database = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => database = await UsageDatabase.CreateAsync(postgres);

    public async ValueTask DisposeAsync()
    {
        await database.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact, Trait("req", "REG-03")]
    public async Task Who_uses_X_equals_an_independent_count_over_a_generated_week()
    {
        var week = new GeneratedWeek(database, seed: 52);
        week.Declare();
        var edge = new DateTimeOffset(database.Now.UtcDateTime.Date.AddDays(-7), TimeSpan.Zero);
        week.Add(edge.AddMilliseconds(-1));
        week.Add(edge);
        await AddDaysAsync(from: 10, to: 4);
        // Two hosts compete for the rows that were there before them.
        await Task.WhenAll(
            Enumerable.Range(0, 2).Select(_ => Task.Run(() => UsageDatabase.CountAsync(new UsageFeed(database.Units)), Stop))
        );
        // They made that pass four days ago, and have been down since.
        await database.ExecuteAsync(
            "UPDATE {0}monitor_usage_feed SET ballots_from = @at",
            ("at", database.Now.AddDays(-4), ColumnKind.Time)
        );
        await AddDaysAsync(from: 4, to: 0);
        await Task.WhenAll(
            Enumerable.Range(0, 2).Select(_ => Task.Run(() => UsageDatabase.CountAsync(new UsageFeed(database.Units)), Stop))
        );
        // Retention deletes every run, and a restarted host finds nothing more to count.
        await database.ExecuteAsync("DELETE FROM {0}run_history");
        await database.ExecuteAsync("DELETE FROM {0}run");
        await database.CountAsync();
        await new UsageStore(database.Units).ForgetAsync(Stop);

        var things = week.Uses.GroupBy(use => (use.Kind, use.Name)).ToList();
        things.Count.ShouldBe(14);
        var listed = (await database.Registry.ListAsync(null, onlyOrphans: false, 7, 100, Stop)).Rows;
        foreach (var uses in things)
        {
            foreach (var (days, tenant) in new[] { (7, null), (2, null), (7, "red") })
            {
                var report = await database.UsersAsync(
                    uses.Key.Kind,
                    uses.Key.Name,
                    days,
                    tenant is null ? null : new HashSet<string> { tenant }
                );
                // Midnight may pass during the test.
                var since = edge.AddDays(7 - days);
                report.Period.Since.ShouldBeOneOf(since, since.AddDays(database.Now.Hour == 23 ? 1 : 0));
                var expected = uses.Where(use => use.At >= report.Period.Since && (tenant is null || use.Who.Tenant == tenant))
                    .GroupBy(
                        use => (use.Who, use.Agent),
                        (key, all) =>
                            new UsageRow(
                                key.Who.Tenant,
                                key.Who.Run,
                                key.Who.Requester,
                                key.Agent,
                                key.Who.StartedBy,
                                all.Count(),
                                all.Max(use => use.At)
                            )
                    )
                    .ToList();
                report.Rows.ShouldBe(expected, ignoreOrder: true, $"{uses.Key}, {days} days, tenant {tenant}");
                report.Uses.ShouldBe(expected.Sum(row => row.Uses));
            }
        }
        listed
            .Select(item => (item.Kind, item.Name!, item.LastUsedAt!.Value))
            .ShouldBe(
                things.Where(uses => uses.Key.Kind != "contract").Select(uses => (uses.Key.Kind, uses.Key.Name, uses.Max(use => use.At))),
                ignoreOrder: true
            );

        async Task AddDaysAsync(int from, int to)
        {
            for (var hour = from * 24; hour > to * 24; hour--)
                week.Add(database.Now.AddHours(-hour));
            await database.SaveAsync();
        }
    }

    [Fact]
    public async Task A_pass_that_fails_or_is_overtaken_counts_nothing()
    {
        var run = database.Run("red", "ticket", "ann", database.Now, ("triage", null, null));
        await database.CountAsync();
        var (stale, now) = await FeedState.ReadAsync(new StoreQueries(database.Units), Stop);
        database.Entry(run, "step-dispatched", "0", database.Now);
        database.Journal(run, "0", database.Now, "intent", "pay@1", "keyed");
        await database.SaveAsync();
        // The last statement of the pass fails.
        await database.ExecuteAsync("ALTER TABLE {0}monitor_usage_source RENAME COLUMN day TO gone");
        var feed = new UsageFeed(database.Units);
        await Should.ThrowAsync<Exception>(() => UsageDatabase.CountAsync(feed));
        await database.ExecuteAsync("ALTER TABLE {0}monitor_usage_source RENAME COLUMN gone TO day");

        await UsageDatabase.CountAsync(feed);
        var again = new Dictionary<(DateTimeOffset, UsageKey), UsageSum>
        {
            [(UsageDays.Of(now), new UsageKey("tool", "pay", "triage", "keyed", new("red", "ticket", "ann", "")))] = new(1, now),
        };
        (
            await new UsageStore(database.Units).TryCommitAsync(stale!, again, new Dictionary<Guid, SourceCursor>(), now, Stop)
        ).ShouldBeFalse();

        (await database.UsersAsync("agent", "triage")).Uses.ShouldBe(1);
        (await database.UsersAsync("tool", "pay")).Uses.ShouldBe(1);
    }

    [Fact]
    public async Task Records_without_a_history_entry_count_once_while_a_step_or_a_ballot_goes_on()
    {
        var (at, voter) = (database.Now, new string('j', 64));
        database.AgentType(voter, null, 1, []);
        var run = database.Run("red", "ticket", "ann", at, ("triage", null, null));
        var ballot = database.Ballot("red", "ann", run, at.AddHours(-1), "Voting");
        database.Entry(run, "step-dispatched", "0", at);
        database.Journal(run, "0", at, "intent", "pay@1", "keyed");
        await database.CountAsync();

        database.Insert(
            "step_claim",
            new
            {
                id = run,
                run_id = run,
                step_id = "0",
                attempt = 1,
                compensating = false,
                agent_type = "triage",
                tenant = "red",
                state = "open",
                owner = "w",
                epoch = 1,
                crashes = 0,
                expires_at = at,
                cancel_requested = false,
                message = new byte[1],
                envelope = "{}",
                created_at = at,
                claimed_at = at,
            }
        );
        database.Journal(run, "0", at, "intent", "pay@1", "keyed");
        database.Journal(ballot, VoteStep.Of(1, voter), at, "intent", "model@1", "pure", """{"model":"\ud800"}""");
        database.Journal(ballot, VoteStep.Of(1, voter), at.AddYears(1), "intent", "model@1", "pure", """{"model":"a\u0000b"}""");
        database.Vote(ballot, voter, VoteTreatment.Counted, at);
        await database.CountAsync();
        await database.CountAsync();

        (await database.UsersAsync("tool", "pay")).Uses.ShouldBe(2);
        (await database.UsersAsync("agent", voter)).Uses.ShouldBe(1);
        (await database.UsersAsync("model", "unnamed")).Rows.ShouldHaveSingleItem().AgentType.ShouldBe(voter);
        (await database.UsersAsync("model", "a b")).Rows.ShouldHaveSingleItem().LastUsedAt.ShouldBeLessThan(at.AddDays(1));
    }

    [Fact]
    public async Task Unbounded_names_fill_a_bounded_number_of_rows_and_totals_stay_exact()
    {
        var at = database.Now;
        database.AgentType("triage", null, 1, [], """{"pay":"keyed"}""");
        var run = database.Run("blue", "flood", "bob", at, ("triage", null, null));
        for (var number = 0; number < UsageSources.MaxRecords + 10; number++)
            database.Journal(run, "0", at, "intent", $"tool-{number}@1", "keyed");
        database.Journal(run, "0", at, "intent", "pay@1", "keyed");
        database.Entry(run, "step-dispatched", "0", at);
        // The second half is counted by another process, which must respect the same limit.
        for (var half = 0; half < 2; half++)
        {
            for (var number = 0; number < 125; number++)
                database.Entry(
                    database.Run("red", $"ticket {half} {number}", "ann", at, ("triage", null, null)),
                    "step-dispatched",
                    "0",
                    at
                );
            await database.CountAsync();
        }

        var users = await database.UsersAsync("agent", "triage", tenants: new HashSet<string> { "red" });
        (users.Uses, users.Rows.Count).ShouldBe((250, UsageBounds.MaxSubjects + 1));
        users.Rows[0].ShouldBe(new UsageRow("red", null, null, "triage", null, 50, at));
        var first = await database.UsersAsync("agent", "triage", limit: 1);
        (first.Uses, first.Rows.Count, first.IsTruncated).ShouldBe((251, 1, true));
        var tools = (await database.Registry.ListAsync("tool", onlyOrphans: false, 7, 10_000, Stop)).Rows;
        (tools.Count, tools.Sum(tool => tool.Uses)).ShouldBe((UsageBounds.MaxNames + 2, UsageSources.MaxRecords + 11));
        tools.Single(tool => tool.Name == "pay").Uses.ShouldBe(1);
    }

    [Fact, Trait("req", "REG-01"), Trait("req", "REG-04")]
    public async Task The_inventory_compares_declared_with_seen_and_lists_orphans()
    {
        const string Servers =
            """[{"name":"mail","owner":"it","tools":{"send":"irreversible","read":"pure"}},{"name":"wiki","tools":{}}]""";
        database.AgentType("refund", "payments", 60, [], """{"pay":"keyed","fax":"keyed"}""", Servers);
        database.AgentType("idle", "research", 60, []);
        database.AgentType("new", "research", 1, []);
        database.AgentType("stray", null, 60, []);
        var (longAgo, lately) = (database.Now.AddDays(-40), database.Now.AddDays(-20));
        database.Entry(database.Run("red", "old", "ann", longAgo, ("idle", null, null)), "step-dispatched", "0", longAgo);
        var run = database.Run("red", "ticket", "ann", lately, ("refund", null, null), ("stray", null, null));
        database.Entry(run, "step-dispatched", "0", lately);
        database.Entry(run, "step-dispatched", "1", lately);
        database.Journal(run, "0", lately, "intent", "pay@1", "irreversible");
        database.Journal(run, "0", lately, "intent", "mcp:mail/send@1", "irreversible");
        database.Journal(run, "0", lately, "intent", "model@1", "pure", """{"model":"large"}""");
        database.Journal(run, "1", lately, "outcome", "peek@1", "pure");
        await database.CountAsync();
        await new UsageStore(database.Units).NoteDeclarationsAsync(Stop);
        await database.ExecuteAsync(
            "UPDATE {0}monitor_usage_declared SET since = @at WHERE name IN ('fax', 'pay')",
            ("at", longAgo, ColumnKind.Time)
        );

        (await ListAsync(onlyOrphans: false)).ShouldBe([
            "agent idle [research] [] unused",
            "agent new [research] [] ",
            "agent refund [payments] [] ",
            "agent stray [] [] no-owner",
            "server mail [it] [] ",
            "server wiki [] [] no-owner,not-called",
            "tool fax [payments] [keyed] unused",
            "tool mcp:mail/read [it] [pure] not-called",
            "tool mcp:mail/send [it] [irreversible] ",
            "tool pay [payments] [irreversible,keyed] class-differs",
            "tool peek [] [pure] no-owner,undeclared",
            "model large [payments] [] ",
        ]);
        (await ListAsync(onlyOrphans: true)).Select(line => line.Split(' ')[1]).ShouldBe(["idle", "stray", "wiki", "fax", "peek"]);
        // With fewer than 30 counted days, nothing is known to be unused.
        await database.ExecuteAsync("UPDATE {0}monitor_usage_feed SET complete_since = @at", ("at", lately, ColumnKind.Time));
        (await ListAsync(onlyOrphans: true)).Select(line => line.Split(' ')[1]).ShouldBe(["stray", "wiki", "peek"]);
        (await database.UsersAsync("agent", "idle", days: 30)).Period.Caveat!.ShouldStartWith("Counts are complete from");

        await database.ExecuteAsync("UPDATE {0}monitor_usage SET day = @at WHERE kind = 'model'", ("at", longAgo, ColumnKind.Time));
        await new UsageStore(database.Units).ForgetAsync(Stop);
        await Should.ThrowAsync<Refusal>(() => database.UsersAsync("model", "large"));
    }

    private async Task<IEnumerable<string>> ListAsync(bool onlyOrphans) =>
        (await database.Registry.ListAsync(null, onlyOrphans, 7, 100, Stop)).Rows.Select(item =>
            $"{item.Kind} {item.Name} [{string.Join(',', item.Owners)}] [{string.Join(',', item.EffectClasses)}] {string.Join(',', item.Findings)}"
        );
}

public sealed class When_uses_are_counted_on_SQLite() : When_uses_are_counted(postgres: false);

[Trait("needs", "servers")]
public sealed class When_uses_are_counted_on_PostgreSQL() : When_uses_are_counted(postgres: true);
