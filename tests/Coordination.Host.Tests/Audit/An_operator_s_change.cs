using System.Text.Json;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.Audit;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class An_operator_s_change(WatchedInstallation site) : IClassFixture<WatchedInstallation>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("A1", "")]
    [InlineData("A2", "[fleet_stop, stop.set done]")]
    [InlineData("W6", null)]
    public async Task That_is_killed_has_its_entry_exactly_if_it_was_made(string failpoint, string? expected)
    {
        await site.Writes.TakeAsync();

        await site.KillAsync($"stop tool killed-at-{failpoint}", failpoint);

        await site.AwaitRowAsync(
            $"SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name = '{WriteLog.ApplicationName}' AND state <> 'idle' HAVING count(*) = 0"
        );
        (await WrittenAsync()).ShouldBeOneOf(expected is null ? ["", "[fleet_stop, stop.set done]"] : [expected]);
    }

    [Fact]
    public async Task That_reaches_the_broker_has_its_entry_before_any_step_and_its_outcome_after_the_last()
    {
        var team = $"audit-{Guid.NewGuid():N}"[..14];
        await site.Writes.TakeAsync();

        await site.KillAsync($"teams add {team} --management {site.Management}", "A2");
        (await WrittenAsync()).ShouldBe("[team.put started]");
        await site.KillAsync($"teams add {team} --management {site.Management}", "A3");
        (await WrittenAsync()).ShouldMatch(@"^\[team.put started\](?: \[[a-z_, ]+\])+$");
        (await site.RunAsync($"teams rotate {team} --management {site.Management.Replace("@", "wrong@")}", Cancel)).ExitCode.ShouldBe(
            ExitCode.WrongCredentials
        );
        (await WrittenAsync()).ShouldBe("[team.rotate refused]");
        (await site.RunAsync($"teams remove {team} --management {site.Management}", Cancel)).ExitCode.ShouldBe(ExitCode.Ok);

        (await WrittenAsync()).ShouldMatch(@"^\[team.remove started\](?: \[[a-z_, ]+\])+ \[team.remove done\]$");
        (await site.DoAsync("audit list")).Out.ShouldNotContain("wrong");
    }

    [Fact]
    public async Task That_is_interrupted_while_it_waits_has_its_entry()
    {
        using var interrupt = new CancellationTokenSource();
        await site.Writes.TakeAsync();
        var stopping = site.RunAsync("stop tool interrupted", interrupt.Token);

        await site.AwaitRowAsync("SELECT 1 FROM coordination.fleet_stop WHERE covers LIKE '%interrupted%'");
        await interrupt.CancelAsync();
        await stopping;

        (await WrittenAsync()).ShouldBe("[fleet_stop, stop.set done]");
    }

    [Fact]
    public async Task Of_a_budget_records_its_values_and_its_refusal_as_the_monitor_does()
    {
        await site.DoAsync("budgets set agent payer --usd 5 --per day");
        object[] targets = [new { budget = "agent:payer/day" }];

        await site.SendAsync(
            "POST",
            "/monitor/api/v1/operations",
            new
            {
                kind = "budget.raise",
                targets,
                parameters = new { usd = 1 },
            }
        );
        await site.DoAsync("budgets raise agent:payer/day --usd 2");
        (await site.TypeAsync("budgets raise agent:payer/day --tokens 5")).ExitCode.ShouldBe(ExitCode.Usage);

        (await EntriesAsync("budget.raise")).ShouldBe([
            """api done {"limitUsd":5,"limitTokens":null} {"addedUsd":1,"addedTokens":null}""",
            """cli done {"limitUsd":6,"limitTokens":null} {"addedUsd":2,"addedTokens":null}""",
            "cli refused null null",
        ]);
    }

    [Fact]
    public async Task Of_an_admission_limit_is_the_same_in_the_monitor_and_on_the_command_line()
    {
        Task<(int Status, string Body)> PostAsync(string verb, string scope, int? runs) =>
            site.SendAsync(
                "POST",
                $"/monitor/api/v1/admission/{verb}",
                new
                {
                    scope,
                    name = "askr",
                    runs,
                    reason = "a test",
                }
            );

        (await PostAsync("set", "agent", 5)).Body.ShouldContain("did you mean");
        await site.DoAsync("admission set agent askr --runs 5");
        await site.DoAsync("admission set agent askr --runs 7");
        var listed = JsonElement.Parse((await site.SendAsync("GET", "/monitor/api/v1/admission", null)).Body);

        var printed = await site.JsonAsync("admission list");
        // The default for a caller is that of each process, and only the command has the newest defaults.
        foreach (var (list, callerDefault) in new[] { (listed, 100), (printed, 250) })
        {
            list.GetProperty("limits")
                .EnumerateArray()
                .Select(limit => $"{limit.GetProperty("id")} {limit.GetProperty("runs")}")
                .ShouldBe(["agent:askr 7", "api-default:agent 10000", $"api-default:caller {callerDefault}"]);
        }

        (await PostAsync("set", "agent", -1)).Status.ShouldBe(400);
        (await PostAsync("set", "customer", 1)).Status.ShouldBe(400);
        (await PostAsync("remove", "agent", null)).Status.ShouldBe(200);
        (await PostAsync("remove", "agent", null)).Status.ShouldBe(404);
        (await EntriesAsync("admission.set")).ShouldBe([
            """api done null {"runs":5,"usdPerDay":null}""",
            """cli done {"runs":5,"usdPerDay":null} {"runs":7,"usdPerDay":null}""",
        ]);
    }

    [Fact]
    public async Task That_conflicts_with_an_earlier_one_is_recorded_as_refused()
    {
        var run = await site.WaitingAsync("asker");
        var plan = site.File("other.json", """{"name":"other","steps":[{"id":"one","agentType":"echo","input":{"text":"Hello"}}]}""");
        await site.RunAsync($"runs send {run} note 1 --id a", Cancel);
        await site.Writes.TakeAsync();

        await site.RunAsync($"runs send {run} note 2 --id a", Cancel);
        await site.RunAsync($"submit {plan} --run-id {run}", Cancel);

        (await WrittenAsync()).ShouldBe("[run.message refused] [run.submit refused]");
    }

    private async Task<string> WrittenAsync() => string.Join(' ', await site.Writes.TakeAsync());

    private async Task<IEnumerable<string>> EntriesAsync(string kind) =>
        from entry in JsonElement
            .Parse((await site.SendAsync("GET", $"/monitor/api/v1/audit?kind={kind}", null)).Body)
            .GetProperty("rows")
            .EnumerateArray()
            .Reverse()
        select $"{entry.GetProperty("via")} {entry.GetProperty("outcome")} {entry.GetProperty("before").GetRawText()} {entry.GetProperty("after").GetRawText()}";
}
