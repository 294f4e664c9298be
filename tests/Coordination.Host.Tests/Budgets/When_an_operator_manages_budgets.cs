using System.Text.Json;
using Coordination.Host.CommandLine;
using Npgsql;

namespace Coordination.Host.Tests.Budgets;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_an_operator_manages_budgets(Spenders fleet) : IClassFixture<Spenders>
{
    [Fact, Trait("req", "BKP-15")]
    public async Task A_held_run_says_how_to_raise_its_budget_and_then_shows_its_own_and_total_cost()
    {
        var run = await SubmitAsync(
            "--budget 2.5 --requester ana",
            """{ "calls": 1, "childCalls": 2 }""",
            """{ "usd": 50, "tokens": 900000 }"""
        );
        var raise = $"coordination budgets raise run:{run} --usd N --tokens N";

        var listed = await fleet.UntilAsync("budgets list", $"budget-held: Budget run:{run}");
        listed.ShouldContain($"run:{run}\t$2.50 and 900,000 tokens\t$2.00\t2200\thold\t1");
        listed.ShouldContain($"  {raise}\n  coordination budgets cancel run:{run}\n");
        (await fleet.DoAsync($"runs show {run}")).Out.ShouldContain($"to resume    {raise}");
        (await fleet.DoAsync($"budgets raise run:{run} --usd $1 --note approved")).Out.ShouldContain(
            "to $3.50 and 900,000 tokens. 1 held step"
        );

        (await fleet.EndAsync(run)).ShouldBe("completed");
        var shown = (await fleet.DoAsync($"runs show {run}")).Out;
        shown.ShouldContain("own cost     $1.00 for 1,100 tokens in 1 call(s)\ntotal cost   $3.00 for 3,300 tokens in 3 call(s)");
        shown.ShouldNotContain("held by");
        (await fleet.DoAsync($"runs show {run} --json"))
            .Json.GetProperty("cost")
            .GetProperty("total")
            .GetProperty("usd")
            .GetDecimal()
            .ShouldBe(3);
        (await fleet.DoAsync("audit list")).Out.ShouldContain($"budget.raise\trun:{run}\tdone\tapproved\tfrom $2.50");
        await fleet.UntilAsync("spend --by requester,model", "ana\tpaid\t$3.00\t3300\t3");
    }

    [Fact]
    public async Task A_waiting_submitter_is_told_of_the_hold_and_cancel_ends_the_whole_tree()
    {
        var run = Guid.CreateVersion7();
        var plan = PlanOf("""{ "calls": 0, "childCalls": 1 }""", """{ "usd": 0.5 }""");
        var waiting = fleet.TypeAsync($"submit - --wait --run-id {run}", plan);
        await fleet.UntilAsync("budgets list", $"budgets cancel run:{run}");
        // This submission joins the run, which is held by now.
        var impatient = await fleet.TypeAsync($"submit - --wait --timeout 0.001 --run-id {run}", plan);

        var cancelled = await fleet.DoAsync($"budgets cancel run:{run} --json");

        impatient.Error.ShouldContain($"to resume    coordination budgets raise run:{run} --usd N\n");
        cancelled.Json.GetProperty("cancelling")[0].GetGuid().ShouldBe(run);
        (await waiting).Out.ShouldContain("cancelled");
        (await fleet.DoAsync("audit list")).Out.ShouldContain($"budget.cancel\trun:{run}");
    }

    [Fact]
    public async Task A_model_without_a_price_is_never_shown_as_free_and_an_import_releases_its_hold()
    {
        const string Job = """{ "calls": 1, "model": "novel" }""";
        var (held, unlimited) = (await SubmitAsync("--budget 5", Job), await SubmitAsync("--requester bob", Job));

        (await fleet.UntilAsync($"runs show {held}", "model 'novel' has no price")).ShouldContain(
            "to resume    coordination prices import FILE"
        );
        await fleet.EndAsync(unlimited);
        (await fleet.DoAsync($"runs show {unlimited}")).Out.ShouldContain("total cost   unknown for 1,100 tokens");
        await fleet.ImportAsync("novel");

        (await fleet.EndAsync(held)).ShouldBe("completed");
    }

    [Fact, Trait("req", "BKP-11")]
    public async Task A_periodic_budget_is_set_listed_and_removed_with_audit_entries()
    {
        var set = await fleet.DoAsync("budgets set agent editor --usd 20 --tokens 5000 --per Month --mode fail --strict");

        set.Out.ShouldStartWith("Budget agent:editor/month is $20.00 and 5,000 tokens (fail, strict).");
        var listed = (await fleet.DoAsync("budgets list --json")).Json.GetProperty("budgets");
        var budget = listed.EnumerateArray().Single(one => one.GetProperty("id").GetString() == "agent:editor/month");
        (budget.GetProperty("mode").GetString(), budget.GetProperty("limitUsd").GetDecimal()).ShouldBe(("fail", 20m));
        (await fleet.DoAsync("budgets cancel agent:editor/month")).Out.ShouldContain("holds no run");
        await RefusedAsync("budgets raise agent:editor/month --usd 1000000000", ExitCode.Usage, "to $1,000,000,000.\n");
        await RefusedAsync("budgets remove agent:edtor/month", ExitCode.NotFound, "(did you mean 'agent:editor/month'?)");
        await fleet.DoAsync("budgets remove agent:editor/month");
        await RefusedAsync("budgets raise agent:editor/month --usd 1", ExitCode.NotFound, "There is no budget");
        await RefusedAsync("budgets cancel agent:editor/month", ExitCode.NotFound, "There is no budget");
        await RefusedAsync("budgets set team nobody --usd 1 --per day", ExitCode.NotFound, "There is no team 'nobody'.\n");
        var audit = (await fleet.DoAsync("audit list")).Out;
        audit.ShouldContain("budget.set\tagent:editor/month\tdone\t\t$20.00 and 5,000 tokens (fail, strict)");
        audit.ShouldContain("budget.remove\tagent:editor/month");
    }

    [Fact]
    public async Task An_import_stores_the_valid_prices_and_names_the_invalid_ones()
    {
        var imported = await fleet.DoAsync(
            "prices import -",
            await File.ReadAllTextAsync(When_a_price_file_is_parsed.PathOf("litellm.json"))
        );

        imported.Out.ShouldStartWith("Imported 6 price(s).\nSkipped 3 not priced by token.\nSkipped 2 with a price of 0");
        imported.Error.ShouldContain("'negative': input_cost_per_token is negative: -1");
        (await fleet.DoAsync("prices list SMA")).Out.ShouldEndWith("context\nsmall\t$0.125\t$1.00\t$0.07\t\t8192\t\n");
        var tier = (await fleet.DoAsync("prices list large --json")).Json[0].GetProperty("longContext");
        (tier.GetProperty("aboveInputTokens").GetInt32(), tier.GetProperty("output").GetDecimal()).ShouldBe((200_000, 22.5m));
        (await fleet.DoAsync("audit list")).Out.ShouldContain("6 price(s) imported, 1 invalid");
    }

    [Fact, Trait("req", "REG-08")]
    public async Task Spend_has_the_same_total_on_every_axis_and_says_when_it_is_partial()
    {
        await using var source = NpgsqlDataSource.Create(fleet.Database);
        await source.ReadAsync(
            """
            INSERT INTO coordination.spend_day (day, tenant, team, agent_type, owner, requester, model, usd, tokens, calls, unknown_calls, estimated_calls)
            VALUES ('2020-01-01Z', 'default', '', 'early', '', 'eve', 'paid', 9000000, 9, 9, 0, 0),
                   ('2020-01-02Z', 'acme', 'red', 'old', 'ops', 'eve', 'paid', 70000000, 70, 7, 0, 0),
                   ('2020-01-03Z', 'default', '', 'older', '', 'eve', 'mystery', 0, 5, 2, 2, 0)
            """
        );
        await Testing.Eventually.Until(
            async () => (await source.ReadAsync("SELECT 'open' FROM coordination.spend WHERE NOT settled")).Count == 0,
            TimeSpan.FromSeconds(60),
            "the calls of other tests to be settled"
        );

        var printed = (await fleet.DoAsync("spend --by day,team,agent --since 2020-01-02")).Out;

        printed.ShouldStartWith("day\tteam\tagent\tcost\ttokens\tcalls\n2020-01-02\tred\told\t$70.00\t70\t7\n");
        printed.ShouldContain("2020-01-03\t(none)\tolder\tunknown\t5\t2\n");
        printed.ShouldContain("total\t\t\tat least $7");
        printed.ShouldNotContain("early");
        (await fleet.DoAsync("spend")).Out.ShouldNotContain("older");
        var cut = (await fleet.DoAsync("spend --since 2020-01-02 --limit 1 --json")).Json;
        (cut.GetProperty("groups").GetArrayLength(), cut.GetProperty("isTruncated").GetBoolean()).ShouldBe((1, true));
        foreach (var axis in "agent model team owner tenant requester day".Split(' '))
        {
            var groups = (await fleet.DoAsync($"spend --by {axis} --since 2020-01-02 --json")).Json.GetProperty("groups");
            groups.EnumerateArray().Sum(one => Micro(one.GetProperty("spend"))).ShouldBe(Micro(cut.GetProperty("total")));
        }

        static long Micro(JsonElement spend) => spend.GetProperty("microUsd").GetInt64();
    }

    private static string PlanOf(string job, string? budget) =>
        $$"""{ "name": "essay", {{(budget is null ? "" : $"\"budget\": {budget},")}} "steps": [{ "id": "one", "agentType": "writer", "input": {{job}} }] }""";

    private async Task<Guid> SubmitAsync(string options, string job, string? budget = null) =>
        (await fleet.DoAsync($"submit - --json {options}", PlanOf(job, budget))).Json.GetProperty("runId").GetGuid();

    private async Task RefusedAsync(string line, int exitCode, string cause)
    {
        var typed = await fleet.TypeAsync(line);
        typed.ExitCode.ShouldBe(exitCode, typed.All);
        typed.Error.ShouldContain(cause);
    }
}
