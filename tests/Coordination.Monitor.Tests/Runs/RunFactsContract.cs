using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

/// <summary>Searches and figures that read a run's journal, history and tree, on both databases.</summary>
[Trait("req", "OPS-01")]
public abstract class RunFactsContract
{
    private protected abstract Task<MonitorHost> StartAsync(Action<HostSetting>? set = null);

    [Fact]
    public async Task Runs_are_found_by_model_tool_parent_and_the_error_of_any_attempt()
    {
        await using var host = await StartAsync(set => set.Services = services => services.AddAgent<Mailer>("mailer"));
        await host.UntilAsync("agents", agents => agents.GetProperty("rows").GetArrayLength() == 4);
        var mailing = await host.RunAsync(Plan.Named("mailing").Step("one", "mailer", new Job { Do = "ok" }));
        var retried = await host.RunAsync(Plans.One("retried", new Job { Do = "fail-once" }));
        var parent = await host.RunAsync(Plans.One("parent", new Job { Do = "call", Parts = 1 }));
        var child = (await host.GetAsync($"runs/{parent}")).GetProperty("children").GetProperty("rows")[0].GetProperty("runId").GetGuid();
        await host.ListedAsync(child);
        var error = (await host.GetAsync($"runs/{retried}/events?q=step-retry")).GetProperty("rows")[0].GetProperty("detail");

        await FindsAsync("model:Large-1", mailing);
        await FindsAsync("model:large");
        await FindsAsync("-model:large-1", retried, parent, child);
        await FindsAsync("tool:mail", mailing);
        await FindsAsync("tool:fax,mail@1 status:completed", mailing);
        await FindsAsync("tool:m_il,mai%");
        await FindsAsync($"parent:{parent}", child);
        await FindsAsync($"parent:{parent.ToString("N")[^8..]}", child);
        await FindsAsync($"parent:{child}");
        await FindsAsync($"chain:{parent}", parent, child);
        await FindsAsync($"-chain:{parent.ToString("N")[^8..]}", mailing, retried);
        await FindsAsync("status:suspended,paused");
        await FindsAsync($"agent:coder error:{error.GetProperty("reason")}", retried);
        await FindsAsync("error:NON_RETRYABLE");

        async Task FindsAsync(string query, params Guid[] expected)
        {
            var escaped = Uri.EscapeDataString(query);
            foreach (var sort in new[] { "-started", "-duration" })
            {
                var page = await host.GetAsync($"runs?q={escaped}&sort={sort}");
                page.GetProperty("problems").GetArrayLength().ShouldBe(0, query);
                page.GetProperty("rows")
                    .EnumerateArray()
                    .Select(row => row.GetProperty("runId").GetGuid())
                    .ShouldBe(expected, ignoreOrder: true, query);
            }
            (await host.GetAsync($"runs/count?q={escaped}")).GetProperty("total").GetInt32().ShouldBe(expected.Length, query);
        }
    }

    [Fact]
    public async Task A_loop_links_its_runs_and_is_reported_until_its_last_run_has_ended()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var host = await StartAsync();
        var first = await host.RunAsync(Plans.One("first", new Job { Do = "ok" }));
        var last = await host.Runs.SubmitAsync(
            Plan.Named("last").Step("one", "coder", new Job { Do = "ask" }).Locks("ledger/17"),
            null,
            stop
        );
        await host.UntilAsync("decisions", list => list.GetProperty("total").GetInt32() == 1);
        var (id, earlier) = ($"loop {first}", TimeProvider.System.GetUtcNow().AddMinutes(-5));
        Sql[] loop =
        [
            $"""
                INSERT INTO coordination.run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
                VALUES ({last}, {first}, {first}, 'detached', 'shop', 20, {earlier})
                """,
            $"""
                INSERT INTO coordination.spend_alert (id, kind, run_id, message, raised_at, logged)
                VALUES ({id}, 'loop', {first}, 'A loop.', {earlier}, TRUE)
                """,
        ];
        foreach (var insert in loop)
            await host.Units.ExecuteAsync(insert.For(host.Units.Dialect), stop);

        (await host.GetAsync($"runs/{first}/chain")).GetProperty("next")[0].GetGuid().ShouldBe(last);
        var chain = await host.GetAsync($"runs/{last}/chain");
        (chain.GetProperty("previous").GetGuid(), chain.GetProperty("isSuspectedLoop").GetBoolean()).ShouldBe((first, true));
        var question = (await host.GetAsync("decisions")).GetProperty("rows")[0];
        question.GetProperty("locks")[0].GetProperty("name").GetString().ShouldBe("ledger/17");
        (await host.Get<SpendReads>().AlertsAsync(stop)).ShouldHaveSingleItem();

        await host.Runs.CancelAsync(last, "ada", cancellationToken: stop);
        await host.UntilAsync("runs?q=status:cancelled", page => page.GetProperty("rows").GetArrayLength() == 1);
        (await host.Get<SpendReads>().AlertsAsync(stop)).ShouldBeEmpty();
    }

    [Fact]
    public async Task The_headline_gives_the_duration_of_the_run_even_if_its_history_has_another_time()
    {
        await using var host = await StartAsync();
        var run = await host.RunAsync(Plans.One("slow commit", new Job { Do = "fail" }));
        var summary = (await host.GetAsync($"runs/{run}")).GetProperty("run");

        await host.Units.ExecuteAsync(
            new Statement(
                $"UPDATE {host.Units.Dialect.Table("run")} SET ended_at = @at WHERE run_id = @run",
                ("at", summary.GetProperty("startedAt").GetDateTimeOffset().AddSeconds(97), ColumnKind.Time),
                ("run", run, ColumnKind.Uuid)
            ),
            TestContext.Current.CancellationToken
        );

        (await host.GetAsync($"runs/{run}")).GetProperty("story").GetString()!.ShouldContain(" 1 m 37 s");
    }

    [Fact]
    public async Task Links_of_alerts_are_valid_addresses_and_a_question_leads_to_the_inbox()
    {
        await using var host = await StartAsync();
        await host.RunAsync(Plans.One("broken", new Job { Do = "fail" }));
        var asking = await host.Runs.SubmitAsync(Plans.One("asking", new Job { Do = "ask" }));

        var overview = await host.UntilAsync("overview", page => page.GetProperty("attention").GetArrayLength() == 2);

        var links = overview.GetProperty("attention").EnumerateArray().Select(item => item.GetProperty("href").GetString()!).ToList();
        links.ShouldAllBe(link => Uri.IsWellFormedUriString("https://host" + link, UriKind.Absolute));
        Uri.UnescapeDataString(links[0]).ShouldBe($"/decisions?open=question:{asking}:one");
        // The timer of a question is a real deadline, unlike that of a step that waits for a ballot.
        (await host.GetAsync($"timers?run={asking}"))
            .GetProperty("rows")
            .EnumerateArray()
            .ShouldContain(timer => timer.GetProperty("what").GetString()!.Contains("answer at step one", StringComparison.Ordinal));
    }

    private sealed class Mailer : IAgent<Job, Result>
    {
        private static readonly EffectTool Mail = new("mail", EffectClass.Keyed);

        public async Task<Result> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            using var model = new Model();
            await context.Ask(model, [new(ChatRole.User, "Write the mail.")]);
            return new Result { Said = await context.Effect(Mail, new { to = "ada" }, (_, _) => Task.FromResult("sent")) };
        }
    }

    private sealed class Model : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "Dear Ada")) { ModelId = "large-1" });

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}

[Trait("tier", "ci")]
public sealed class RunFactsOnSqlite : RunFactsContract
{
    private protected override Task<MonitorHost> StartAsync(Action<HostSetting>? set = null) => MonitorHost.EmbeddedAsync(set);
}

[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class RunFactsOnServers : RunFactsContract
{
    private protected override Task<MonitorHost> StartAsync(Action<HostSetting>? set = null) =>
        MonitorHost.OnServersAsync(TestContext.Current.CancellationToken, set);

    [Fact]
    public async Task Steps_that_wait_in_the_broker_have_an_oldest_wait()
    {
        var stop = TestContext.Current.CancellationToken;
        var database = await (await Testing.TestServers.Postgres(stop)).NewInstallationAsync(stop);
        var broker = (await (await Testing.TestServers.Rabbit(stop)).NewVirtualHostAsync(stop)).ToString();
        // A worker declares the queues and stops.
        await using (var worker = await MonitorHost.OverAsync(database, broker))
            await worker.RunAsync(Plans.One("first", new Job { Do = "ok" }));
        await using var host = await MonitorHost.OverAsync(database, broker, set => set.WithAgents = false);
        var run = await host.Runs.SubmitAsync(Plans.One("queued", new Job { Do = "ok" }));
        await host.UntilAsync(
            "flow",
            flow =>
                flow.GetProperty("queues") is { ValueKind: JsonValueKind.Array } queues
                && queues.EnumerateArray().Any(queue => queue.GetProperty("ready").GetInt32() > 0)
        );
        var sent = (await host.GetAsync($"runs/{run}/events?q=step-dispatched")).GetProperty("rows")[0].GetProperty("at");

        await host.UntilAsync(
            "agents",
            agents =>
                agents
                    .GetProperty("rows")
                    .EnumerateArray()
                    .Any(agent => agent.GetProperty("oldestWaitAt").GetRawText() == sent.GetRawText()),
            within: TimeSpan.FromSeconds(12)
        );
    }
}
