using System.Text.Json;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Names;

// The commands for what runs share: budgets, backends, locks, records, schedules and the registry.
public sealed partial class What_commands_print
{
    private const string Prices = """
        { "scripted": { "litellm_provider": "openai", "mode": "chat", "max_output_tokens": 100, "input_cost_per_token": 2e-06,
                        "output_cost_per_token": 1e-05, "cache_read_input_token_cost": 1e-06, "cache_creation_input_token_cost": 3e-06 } }
        """;

    private async Task ModelCallsAsync()
    {
        await PrintAsync("prices import", "-", Prices);
        await PrintAsync("prices list");
        await PrintAsync("backends set", "primary --concurrency 4 --calls-per-minute 600 --tokens-per-minute 2000000 --slow-after 120s");
        await PrintAsync("budgets set", "agent reporter --usd 20 --tokens 1000000 --per month");
        var run = (await PrintAsync("submit", "- --budget 5 --wait", Served.Plan("reporter"))).GetProperty("runId");
        await served.UntilAsync("coordination spend --json", spend => spend.GetProperty("groups").GetArrayLength() > 0);
        await PrintAsync("spend", "--by agent,model");
        await PrintAsync("runs show", $"{run} --transcript");
        await PrintAsync("runs export", $"--to '{Path.Combine(folder.FullName, "run.json")}' {run}");
        await PrintAsync("runs again --dry-run", $"{run} --from one");
        await served.UntilAsync(
            "coordination backends show primary --json",
            rows =>
                rows.EnumerateArray().Any(row => row.TryGetProperty("errorRate", out _) && row.GetProperty("versions").GetArrayLength() > 0)
        );
        await PrintAsync("backends list");
        await PrintAsync("backends show", "primary");
        await PrintAsync("backends reset", "primary");
        await PrintAsync("backends remove", "primary");
    }

    private async Task BudgetsAsync()
    {
        var plan = Plan.Named("held").Budget(tokens: 1).Step("one", "reporter", new Fleet.Work("b"));
        var run = await served.Agents.GetRequiredService<RunClient>().SubmitAsync(plan);
        await served.UntilAsync(
            "coordination budgets list --json",
            list => list.GetProperty("alerts").EnumerateArray().Any(alert => alert.GetProperty("kind").ValueEquals("budget-held"))
        );
        await PrintAsync("budgets list");
        await PrintAsync("budgets show", "agent:reporter/month");
        await PrintAsync("admission set", "caller nobody --runs 1 --usd-per-day 1");
        await PrintAsync("admission list");
        await PrintAsync("admission remove", "caller nobody");
        await PrintAsync("budgets cancel", $"run:{run}");
        await PrintAsync("budgets raise", "agent:reporter/month --usd 5");
        await PrintAsync("budgets remove", "agent:reporter/month");
    }

    private async Task LocksAsync()
    {
        var plan = Served.Plan("editor", """, "locks": ["page/1"]""");
        var holder = (await PrintAsync("submit", "-", plan)).GetProperty("runId");
        await served.UntilAsync("coordination locks list --json", locks => locks.GetArrayLength() > 0);
        await PrintAsync("submit", "- --priority high --fairness-key desk", plan);
        await served.UntilAsync("coordination locks show page/1 --json", shown => shown.GetProperty("waiters").GetArrayLength() > 0);
        await PrintAsync("locks list");
        await PrintAsync("locks show", "page/1");
        await PrintAsync("locks release", $"page/1 --run {holder} --note stuck");
    }

    private async Task RecordsAsync()
    {
        await PrintAsync("records put", "count/a - --if-version 0", "1");
        await PrintAsync("submit", "- --wait", Served.Plan("counter", """, "records": ["count/a"]"""));
        await PrintAsync("records list");
        await PrintAsync("records show", "count/a");
        await PrintAsync("records history", "count/a");
    }

    private async Task MessagesAndFeedAsync()
    {
        var run = (await PrintAsync("submit", "-", Served.Plan("editor"))).GetProperty("runId");
        var message = $"""{run} correction '"Shorter"' --id first""";
        await PrintAsync("runs send", message);
        await served.UntilAsync(
            $"coordination runs show {run} --json",
            shown => shown.GetProperty("steps")[0].GetProperty("status").ValueEquals("input-wait")
        );
        await PrintAsync("runs send", message);
        await PrintAsync("runs show", $"{run}");
        // The feed shows a question's id only while the question is open.
        await using var live = new LiveOutput();
        var watching = served.RunAsync($"coordination runs watch {run} --feed --json", live: live);
        await Eventually.Until(
            () => live.ToString().Contains("Print?", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            "the question in the feed"
        );
        await PrintAsync("runs answer", $"{run} one print true");
        var feed = await watching.WaitAsync(TimeSpan.FromSeconds(60));
        printed["runs watch --feed"] = [.. feed.Out.Trim().Split('\n').Select(line => JsonElement.Parse(line))];
    }

    private async Task SchedulesAsync()
    {
        await PrintAsync("schedules add", "leap-day - --cron '30 2 29 2 *' --deadline 10m --budget 2", Served.Plan("clerk"));
        var run = (await PrintAsync("schedules run", "leap-day")).GetProperty("runId").GetGuid();
        await served.Agents.GetRequiredService<RunClient>().WaitAsync(run, TimeSpan.FromSeconds(60));
        await PrintAsync("schedules list");
        foreach (var verb in new[] { "show", "pause", "resume", "delete" })
            await PrintAsync($"schedules {verb}", "leap-day");
    }

    private async Task RegistryAsync()
    {
        await PrintAsync("contracts deprecate", "count.v1 --retires-on 2099-03-01 --successor count.v2");
        await PrintAsync("contracts list");
        await PrintAsync("contracts show", "count.v1");
        await PrintAsync("contracts retire", "count.v1");
        await PrintAsync("contracts restore", "count.v1");
        await served.UntilAsync(
            "coordination registry users agent clerk --json",
            users => users.GetProperty("rows").GetArrayLength() > 0 && users.GetProperty("period").TryGetProperty("countedUntil", out _)
        );
        await PrintAsync("registry users", "agent clerk");
        await PrintAsync("registry list", "--kind agent");
        await PrintAsync("registry orphans", "--kind agent");
    }

    private async Task SetUpAsync()
    {
        await PrintAsync("contracts export", $"count.v1 --to '{Path.Combine(folder.FullName, "contracts")}'");
        await PrintAsync("tokens add", $"shop --role operator --file '{Path.Combine(folder.FullName, "tokens.json")}'");
        await using var provider = await Stored.Warehouse.StartAsync([]);
        await PrintAsync("models check", $"--endpoint {provider.Url}/v1 --model {Stored.PlanningModel.Name}");
    }

    private async Task McpAsync()
    {
        await using var server = await ArchiveServer.StartAsync();
        var file = Path.Combine(folder.FullName, "mcp.lock.json");
        await PrintAsync("mcp pin", $"archive --url {server.Urls.First()} --file '{file}'");
        await PrintAsync("mcp check", $"--file '{file}'");
    }
}
