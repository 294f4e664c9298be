using System.Net;
using System.Text.Json;
using Coordination.Monitor.Tests.Acting;
using Coordination.Monitor.Tests.Matters;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Budgets;

/// <summary>Cost, budgets and spend alerts as the API shows them, on both databases.</summary>
public abstract class When_runs_cost_money(bool postgres) : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private static readonly Spending Large = new() { Model = "large" };
    private static readonly Spending Unpriced = new() { Model = "unlisted" };
    private Receiver receiver = null!;
    private ActingHost host = null!;
    private HttpClient ann = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;
    private RunClient Runs => host.Services.GetRequiredService<RunClient>();
    private List<JsonElement> Notified =>
        [.. receiver.Messages.Select(message => message.Json.GetProperty("data")).Where(data => Text(data, "kind") == "budget")];

    public async ValueTask InitializeAsync()
    {
        receiver = await Receiver.StartAsync();
        host = await ActingHost.StartAsync(
            postgres,
            monitor =>
            {
                (monitor.Notices.After, monitor.Notices.PollInterval) = (TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
                monitor.Notices.Line.Add(
                    new NoticeReceiver
                    {
                        Name = "on call",
                        Url = receiver.Url,
                        Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
                    }
                );
            },
            services => services.AddAgent<Spender>("spender", agent => agent.Owner = "research")
        );
        ann = host.As("ann");
        await Eventually.Until(async () => (await Runs.GetAgentTypesAsync(Stop)).Count == 8, MaxWait, "the spender", Stop);
    }

    public async ValueTask DisposeAsync()
    {
        ann.Dispose();
        await host.DisposeAsync();
        await receiver.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_total_includes_child_runs_everywhere_and_all_axes_agree()
    {
        var parent = await SubmitAsync(Large with { Children = [Large, Unpriced] });
        var unknown = await SubmitAsync(Unpriced);

        // The last call is settled after the last entry of the parent's history.
        var listed = Rows(await UntilAsync("runs?q=cost>1", page => Rows(page) is [var row] && Sum(row, "totalCost").Calls == 3))[0];
        foreach (var run in new[] { listed, (await ann.ReadAsync($"runs/{parent}")).GetProperty("run") })
        {
            run.GetProperty("runId").GetGuid().ShouldBe(parent);
            run.GetProperty("costMicroUsd").GetInt64().ShouldBe(600_000);
            (Sum(run, "ownCost"), Sum(run, "totalCost")).ShouldBe(
                (new Spend(600_000, 1_000, 1, 0, 0), new Spend(1_200_000, 3_000, 3, 1, 0))
            );
        }
        Rows(await ann.ReadAsync("runs?sort=-cost"))[0].GetProperty("runId").GetGuid().ShouldBe(parent);
        await UntilAsync($"runs?q=id:{unknown:N}", page => Rows(page) is [var row] && Sum(row, "totalCost").IsPartial);
        var csv = (await ann.GetStringAsync(new Uri("runs/export?format=csv", UriKind.Relative), Stop)).Split("\r\n");
        csv[0].ShouldEndWith("cost_usd,total_cost_usd,total_tokens,unknown_calls,estimated_calls,title");
        csv.Single(line => line.StartsWith($"{parent}", StringComparison.Ordinal)).ShouldEndWith(",0.6,1.2,3000,1,0,");
        csv.Single(line => line.StartsWith($"{unknown}", StringComparison.Ordinal)).ShouldEndWith(",0,,1000,1,0,");
        var compared = (await ann.ReadAsync($"runs/compare?a={parent}&b={unknown}")).GetProperty("fields").EnumerateArray();
        var totals = compared.Single(field => Text(field, "field") == "totalCost");
        (Text(totals, "a"), Text(totals, "b")).ShouldBe(("at least $1.20", "unknown"));

        var all = new Spend(1_200_000, 4_000, 4, 2, 0);
        foreach (var axis in SpendQueries.Axes)
        {
            var report = await ann.ReadAsync($"spend?by={axis}&days=2");
            Sum(report, "total").ShouldBe(all, axis);
            Rows(report).Aggregate(Sum(report, "rest"), (sum, row) => sum.Plus(Sum(row, "spend"))).ShouldBe(all, axis);
        }
        Rows(await ann.ReadAsync("spend?by=model"))
            .Select(row => $"{Text(row, "key")} {Sum(row, "spend")}")
            .ShouldBe(["large $1.20", "unlisted unknown"]);
        Rows(await ann.ReadAsync("spend?by=owner")).Select(row => Text(row, "key")).ShouldBe(["research"]);
        foreach (
            var (query, cause) in new[]
            {
                ("by=colour", "must be one of agent, model"),
                ("days=0", "from 1 to"),
                ("days=2147483647", "from 1 to"),
            }
        )
            await ShouldRefuseAsync(ann.GetAsync(new Uri($"spend?{query}", UriKind.Relative), Stop), HttpStatusCode.BadRequest, cause);
    }

    [Fact, Trait("req", "BKP-15")]
    public async Task An_approver_raises_a_budget_once_and_the_held_run_continues()
    {
        var run = await SubmitAsync(new Spending { Children = [Large] }, budget: 0.5m);
        var budget = $"run:{run}";
        var decision = Rows(await UntilAsync("decisions", page => Rows(page).Count == 1))[0];
        (Text(decision, "kind"), Text(decision.GetProperty("budget"), "budgetId")).ShouldBe(("budget", budget));
        (await ann.ReadAsync($"runs/{run}")).GetProperty("heldBy").EnumerateArray().Select(id => id.GetString()).ShouldBe([budget]);
        Rows(await ann.ReadAsync("budgets")).Single().GetProperty("heldSteps").GetInt32().ShouldBe(1);

        object Raise(object parameters, string? id = null) =>
            new
            {
                kind = "budget.raise",
                targets = new[] { new { budget = id ?? budget } },
                parameters,
            };
        (object Amount, string Cause)[] bad =
        [
            (new { }, "needs an amount"),
            (new { usd = 0 }, "from $0.000001"),
            (new { usd = -5 }, "from $0.000001"),
            (new { usd = 1e12 }, "to $1,000,000,000"),
            (new { tokens = -1 }, "from 1 to"),
            (new { dollars = 5 }, "no member dollars"),
        ];
        foreach (var (amount, cause) in bad)
            await ShouldRefuseAsync(ann.OperateAsync(Raise(amount)), HttpStatusCode.BadRequest, cause);
        await ShouldRefuseAsync(ann.OperateAsync(Raise(new { usd = 1e9 })), HttpStatusCode.Conflict, "new limit would be too high");
        await ShouldRefuseAsync(ann.OperateAsync(Raise(new { usd = 1 }, "run:none")), HttpStatusCode.Conflict, "no budget run:none");
        using var otto = host.As("otto", "operator");
        await ShouldRefuseAsync(otto.OperateAsync(Raise(new { usd = 1 })), HttpStatusCode.Forbidden, "approver");

        var key = Guid.NewGuid();
        var answers = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => ann.OperateAsync(Raise(new { usd = 2 }), key)));
        answers.Append(await ann.OperateAsync(Raise(new { usd = 2 }), key)).ShouldAllBe(answer => answer.StatusCode == HttpStatusCode.OK);

        (await Runs.WaitAsync(run, MaxWait, Stop)).Status.ShouldBe("completed");
        Rows(await ann.ReadAsync("budgets")).Single().GetProperty("limitMicroUsd").GetInt64().ShouldBe(2_500_000);
        var entry = Rows(await ann.ReadAsync("audit?kind=budget.raise&outcome=done")).ShouldHaveSingleItem();
        (Text(entry, "target"), Text(entry, "detail")).ShouldBe(($"budget {budget}", "raised by $2.00"));
        await UntilAsync("decisions", page => Rows(page).Count == 0);
    }

    [Fact, Trait("req", "BKP-11")]
    public async Task Each_hold_is_notified_once_and_an_operator_cancels_the_held_runs()
    {
        var parent = await SubmitAsync(new Spending { Children = [Large] }, budget: 0.5m);
        var other = parent;
        for (var i = 0; i < AttentionList.MaxOfOneKind + 1; i++)
            other = await SubmitAsync(Large, budget: 0.5m);
        await Eventually.Until(() => Task.FromResult(Notified.Count >= 6), MaxWait, "a notification for each hold", Stop);
        Text(Notified.Single(data => Text(data, "link") == $"/decisions?open=budget%3Arun%3A{other}"), "detail")
            .ShouldEndWith("The owner of spender is research.");
        var overview = await UntilAsync("overview", page => page.GetProperty("nav").GetProperty("budgets").GetInt32() == 6);
        overview.GetProperty("attention").EnumerateArray().Select(item => Text(item, "title")).ShouldContain("2 more budgets hold work");

        // As if all alerts had closed for a while and were open again.
        var units = host.Services.GetRequiredService<IUnitOfWorkFactory>();
        await UntilAsync("notices", page => Rows(page).TrueForAll(row => Text(row, "status") != "waiting"));
        await units.ExecuteAsync(new Statement($"UPDATE {units.Dialect.Table("monitor_matter")} SET ended_at = {units.Dialect.Now}"), Stop);
        var last = await SubmitAsync(Large, budget: 0.5m);

        using var otto = host.As("otto", "operator");
        var select = new { budget = $"run:{parent}" };
        await ShouldRefuseAsync(
            otto.OperateAsync(
                new
                {
                    kind = "run.again",
                    select,
                    reason = "x",
                }
            ),
            HttpStatusCode.BadRequest,
            "Only run.cancel"
        );
        var cancel = await (
            await otto.OperateAsync(
                new
                {
                    kind = "run.cancel",
                    select,
                    reason = "too expensive",
                }
            )
        ).JsonAsync();
        cancel.GetProperty("total").GetInt32().ShouldBe(2, "the held child run and its parent");
        (await Runs.WaitAsync(parent, MaxWait, Stop)).Status.ShouldBe("cancelled");
        Rows(await ann.ReadAsync($"audit?kind=run.cancel&run={parent}")).Select(row => Text(row, "reason")).ShouldBe(["too expensive"]);
        (await Runs.GetAsync(other, Stop))!.Status.ShouldBe("running");

        await Eventually.Until(
            () => Task.FromResult(Notified.Exists(data => Text(data, "link").EndsWith($"{last}", StringComparison.Ordinal))),
            MaxWait,
            "the last hold",
            Stop
        );
        Notified.Count.ShouldBe(7);
    }

    [Fact, Trait("tier", "wide"), Trait("req", "BKP-11")]
    public async Task An_approver_sets_a_rule_whose_holds_name_their_keys_and_share_a_notification_without_them()
    {
        object Rule(string name, string period = "month") =>
            new
            {
                scope = "key",
                name,
                period,
                usd = 0.5m,
                reason = "launch",
            };
        using var otto = host.As("otto", "operator");
        await ShouldRefuseAsync(otto.ChangeAsync("budgets/set", Rule("*")), HttpStatusCode.Forbidden, "approver");
        await ShouldRefuseAsync(ann.ChangeAsync("budgets/set", Rule("acme")), HttpStatusCode.BadRequest, "TENANT/KEY");
        await ShouldRefuseAsync(ann.ChangeAsync("budgets/set", Rule("*", "week")), HttpStatusCode.BadRequest, "hour, day, month");
        (await (await ann.ChangeAsync("budgets/set", Rule("*"))).JsonAsync()).GetProperty("isRule").GetBoolean().ShouldBeTrue();
        string[] keys = ["mia", "noah", "<b>zoe</b>"];

        var plan = Plan.Named("research").Step("one", "spender", Large).Build();
        var runs = await Task.WhenAll(keys.Select(key => Runs.SubmitAsync(plan, new() { FairnessKey = key }, Stop)));

        Rows(await UntilAsync("decisions", page => Rows(page).Count == keys.Length))
            .Select(decision => Text(decision.GetProperty("budget"), "covers"))
            .ShouldBe(keys.Select(key => $"default/{key}"), ignoreOrder: true);
        await UntilAsync("overview", page => page.GetProperty("nav").GetProperty("budgets").GetInt32() == keys.Length);
        (await host.Services.GetRequiredService<OverviewReads>().AttentionAsync(Stop))
            .Count(item => item.Kind == "budget")
            .ShouldBeLessThan(keys.Length, "one item, or two if an hour has just begun");
        await Eventually.Until(() => Task.FromResult(Notified.Count > 0), MaxWait, "the notification", Stop);
        Text(Notified[0], "detail").ShouldContain("of the rule key:*/month");
        keys.ShouldAllBe(key => !Text(Notified[0], "detail").Contains(key, StringComparison.Ordinal));

        await (await ann.ChangeAsync("budgets/remove", new { id = "key:*/month", reason = "over" })).JsonAsync();

        foreach (var run in runs)
            (await Runs.WaitAsync(run, MaxWait, Stop)).Status.ShouldBe("completed");
        await ShouldRefuseAsync(
            ann.ChangeAsync("budgets/remove", new { id = "key:*/month", reason = "again" }),
            HttpStatusCode.NotFound,
            "no such"
        );
    }

    private Task<Guid> SubmitAsync(Spending input, decimal? budget = null)
    {
        var plan = Plan.Named("research").Step("one", "spender", input).Within(TimeSpan.FromHours(1));
        return Runs.SubmitAsync((budget is null ? plan : plan.Budget(budget)).Build(), cancellationToken: Stop);
    }

    private async Task<JsonElement> UntilAsync(string path, Func<JsonElement, bool> reached)
    {
        JsonElement last = default;
        await Eventually.Until(async () => reached(last = await ann.ReadAsync(path)), MaxWait, $"the expected response to {path}", Stop);
        return last;
    }

    private static async Task ShouldRefuseAsync(Task<HttpResponseMessage> request, HttpStatusCode status, string cause)
    {
        using var response = await request;
        var text = await response.Content.ReadAsStringAsync(Stop);
        response.StatusCode.ShouldBe(status, text);
        text.ShouldContain(cause);
    }

    private static List<JsonElement> Rows(JsonElement page) => [.. page.GetProperty("rows").EnumerateArray()];

    private static string Text(JsonElement value, string name) => value.GetProperty(name).GetString()!;

    private static Spend Sum(JsonElement value, string name) =>
        value.GetProperty(name).Deserialize<Spend>(MonitorJson.Options) ?? Spend.None;
}

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class When_runs_cost_money_on_SQLite() : When_runs_cost_money(postgres: false);

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_runs_cost_money_on_PostgreSQL() : When_runs_cost_money(postgres: true);
