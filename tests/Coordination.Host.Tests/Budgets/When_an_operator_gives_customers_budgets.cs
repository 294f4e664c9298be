using Coordination.Host.CommandLine;
using Npgsql;

namespace Coordination.Host.Tests.Budgets;

[Trait("needs", "servers"), Trait("req", "BKP-11"), Trait("tier", "wide")]
public sealed class When_an_operator_gives_customers_budgets(Spenders fleet) : IClassFixture<Spenders>
{
    private const string ThreeCalls = """{ "name": "write", "steps": [{ "id": "one", "agentType": "writer", "input": { "calls": 3 } }] }""";

    [Fact]
    public async Task One_rule_holds_a_key_which_the_commands_name_and_the_audit_log_does_not()
    {
        var set = await fleet.DoAsync("budgets set key * --usd 2.5 --per month --note launch");
        set.Out.ShouldContain("Rule key:*/month gives each of * a budget of $2.50 (hold).");
        set.Error.ShouldContain("only the runs that are accepted from now on");
        var run = (await fleet.DoAsync("submit - --fairness-key o'neil/* --json", ThreeCalls)).Json.GetProperty("runId").GetGuid();

        var listed = await fleet.UntilAsync("budgets list", "budget-held: Budget key:");
        listed.ShouldContain("key:*/month\t$2.50\t\t\thold\t\t\teach of *\n");
        listed.ShouldContain("\tdefault/o'neil/\\*\n");
        listed.ShouldContain("They resume with the next period");
        const string Name = @"key:default/o'neil/\*/month";
        (await fleet.DoAsync($"budgets show {Name}")).Out.ShouldContain("is $2.50 (hold), by the rule key:*/month.");
        (await fleet.TypeAsync($"budgets remove {Name}")).ExitCode.ShouldBe(ExitCode.Usage);
        (await fleet.TypeAsync("budgets raise key:*/month --usd 1")).Error.ShouldContain("is a rule for many customers");
        (await fleet.DoAsync($"budgets raise {Name} --usd 1")).Out.ShouldContain("to $3.50. 1 held step");

        (await fleet.EndAsync(run)).ShouldBe("completed");
        (await fleet.DoAsync($"budgets remove {Name}")).Out.ShouldContain("now follows the rule key:*/month");
        (await fleet.DoAsync("budgets remove key:*/month")).Out.ShouldContain("Removed rule key:*/month.");
        var lines = (await fleet.DoAsync("audit list")).Out.Split('\n');
        var audit = string.Join('\n', lines.Where(line => line.Contains("budget.", StringComparison.Ordinal)));
        audit.ShouldContain("budget.set\tkey:*/month\tdone\tlaunch\t$2.50 (hold)");
        audit.ShouldContain("from $2.50 to $3.50");
        audit.ShouldNotContain("neil");
    }

    [Theory]
    [InlineData("key acme", "TENANT/KEY")]
    [InlineData("key */acme", "TENANT/KEY")]
    [InlineData("key /*", "TENANT/KEY")]
    [InlineData("tenant Acme", "a-z, 0-9")]
    [InlineData("tenant default/*", "a-z, 0-9")]
    public async Task A_name_that_no_run_can_have_is_refused(string name, string advice)
    {
        var typed = await fleet.TypeAsync($"budgets set {name} --usd 1 --per day");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(advice);
    }

    [Fact]
    public async Task A_budget_is_refused_while_a_host_runs_that_would_ignore_it()
    {
        await using var database = NpgsqlDataSource.Create(fleet.Database);
        await database.ReadAsync(
            "INSERT INTO coordination.monitor_turn (name, owner, until_at) VALUES ('host old 0.6', 'old', now() + interval '1 minute')"
        );

        var typed = await fleet.TypeAsync("budgets set tenant * --usd 1 --per day");

        await database.ReadAsync("DELETE FROM coordination.monitor_turn WHERE owner = 'old'");
        typed.ExitCode.ShouldBe(ExitCode.Failed);
        typed.Error.ShouldContain("Host 'old' is of a release before 0.7");
        (await fleet.TypeAsync("budgets show tenant:*/day")).ExitCode.ShouldBe(ExitCode.NotFound);
    }
}
