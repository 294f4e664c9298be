using Coordination.Models.Tests;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Tests;

[Trait("tier", "wide")]
public sealed class When_a_worker_has_pinned_servers
{
    [Theory, Trait("req", "BKP-06"), InlineData("mcp:mail/send", "send"), InlineData("mcp:mail", "status")]
    public async Task A_stop_of_a_tool_or_its_server_holds_the_call_without_starting_the_server(string name, string tool)
    {
        await using var site = await Site.PinnedAsync();
        await using var worker = await Embedded.StartAsync();
        var mail = site.Load();
        var stopped = await worker.Stops.StopAsync(StopTarget.Tool(name), by: "ana", note: "spam");

        var run = await worker.SubmitAsync(async context => (await context.CallMcpAsync(mail, tool, new { to = "ada" })).Text);

        await worker.SuspendedAsync(run, "spam");
        site.Log("starts").ShouldBeEmpty();
        await worker.Stops.ResumeAsync(stopped.Stop.Id, by: "ana");
        (await worker.OutputAsync(run)).ShouldBe($"{tool} 1");
    }

    [Fact]
    public async Task A_budget_counts_the_cost_in_the_file()
    {
        await using var site = await Site.PinnedAsync(send: """{"costUsd":0.4}""");
        await using var worker = await Embedded.StartAsync();
        var mail = site.Load();
        await worker.OutputAsync(await worker.SubmitAsync(_ => Task.FromResult("announced")));
        await worker.Get<BudgetClient>().SetAsync(BudgetScope.Agent("agent"), BudgetPeriod.Month, "ana", usd: 1);

        var run = await worker.SubmitAsync(async context =>
        {
            foreach (var to in new[] { "ada", "bob", "eve" })
            {
                await context.CallMcpAsync(mail, "send", new { to });
            }

            return "sent";
        });

        await worker.SuspendedAsync(run, "budget");
        site.Calls.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_pin_s_period_refuses_the_same_write_in_another_run()
    {
        await using var site = await Site.PinnedAsync(send: """{"scope":["to"],"oncePerSeconds":3600}""");
        (await site.McpAsync("pin", "mail")).ExitCode.ShouldBe(0);
        await using var worker = await Embedded.StartAsync();
        var mail = site.Load();

        (await SendAsync()).ShouldBe("send 1");
        (await SendAsync()).ShouldBe(Contracts.ReasonCode.IdempotencyConflict);

        site.Calls.Count.ShouldBe(1);
        site.Set("send", """{"scope":[]}""");
        Should.Throw<InvalidDataException>(() => site.Load()).Message.ShouldContain("needs \"scope\"");

        async Task<string?> SendAsync() =>
            await worker.OutputAsync(
                await worker.SubmitAsync(async context =>
                {
                    try
                    {
                        return (await context.CallMcpAsync(mail, "send", new { to = "ada" })).Text;
                    }
                    catch (EffectFailure failure)
                    {
                        return failure.Code;
                    }
                })
            );
    }

    [Fact, Trait("req", "UPS-03")]
    public async Task The_breaker_of_its_backend_opens_when_the_server_is_down()
    {
        await using var site = await Site.PinnedAsync("http");
        await using var worker = await Embedded.StartAsync(services => services.AddBackend("mcp:mail"));
        var mail = site.Load();
        await site.StopHttpAsync();

        var runs = await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(_ => worker.SubmitAsync(async context => (await context.CallMcpAsync(mail, "send", new { to = "ada" })).Text))
        );

        await Eventually.Until(
            async () =>
                (await worker.Get<BackendAdmin>().ListAsync(CancellationToken.None)).Any(backend =>
                    backend is { Name: "mcp:mail", State: "open" }
                ),
            Site.MaxWait,
            "the breaker to open"
        );
        (await worker.Runs.GetQuestionsAsync(runs[0])).ShouldBeEmpty();
    }

    [Fact, Trait("needs", "servers"), Trait("req", "REG-01"), Trait("req", "REG-07")]
    public async Task On_servers_it_announces_them_refuses_before_the_intent_and_replays_offline()
    {
        await using var site = await Site.PinnedAsync();
        await using var provider = Site.Model([new ToolCallItem("mail_status")]);
        site.Set("label", """{"excluded":true}""");
        site.ChangeTools("\"to\"", "\"recipient\"");
        var broker = await (await TestServers.Rabbit(CancellationToken.None)).NewVirtualHostAsync();
        var database = await (await TestServers.Postgres(CancellationToken.None)).NewDatabaseAsync();
        await Site.CommandAsync("migrate", "--database", database);
        await using var worker = await Embedded.StartAsync(
            services =>
                services
                    .AddAgent<Support>("support")
                    .AddScoped<Mailbox>()
                    .AddSingleton(provider.Client(WireFormat.OpenAIChat))
                    .AddMcpServers(site.Lock, options => options.Variables = _ => Site.Token),
            servers: backbone => backbone.UseRabbitMq(broker.ToString()).UsePostgres(database)
        );
        var stopped = await worker.Stops.StopAsync(StopTarget.Tool("mcp:mail"), by: "ana", note: "spam");
        var run = await worker.Runs.SubmitAsync(Plan.Named("test").Step("step", "support", new Job("Go on.")).Build());
        await worker.SuspendedAsync(run, "spam");
        await worker.Stops.ResumeAsync(stopped.Stop.Id, by: "ana");

        var output = (await worker.EndAsync(run)).Outputs["step"].GetProperty("text").GetString()!;

        output.ShouldStartWith("status 1, The tool has changed since it was pinned: parameter 'to' was renamed to 'recipient'");
        (await worker.JournalAsync(run, "kind || ' ' || tool"))
            .Where(record => record.Contains("send", StringComparison.Ordinal))
            .ShouldAllBe(record => record.StartsWith("decision", StringComparison.Ordinal));
        var announced = new Statement(
            $"SELECT agent_type || ' ' || mcp_servers FROM {worker.Units.Dialect.Table("coord_v1_agent_types")} WHERE mcp_servers LIKE '%name%'"
        );
        (await worker.Units.QueryAsync(announced, row => row.GetString(0), CancellationToken.None)).ShouldBe([
            """support [{"name":"mail","owner":"messaging","tools":{"send":"irreversible","status":"pure"}}]""",
        ]);
        (await Site.CommandAsync("runs", "export", $"{run}", "--to", site.PathOf("run.json"), "--database", database)).ExitCode.ShouldBe(0);
        var offline = new Support(TestAgentContext.OfflineModel, new Mailbox(site.Load()));
        (await TestAgentContext.FromExport(site.PathOf("run.json"), "step").ReplayAsync(offline)).Text.ShouldBe(output);
        site.Log("starts").Count.ShouldBe(1);
        (await new KnownNames(worker.Units).DoubtAsync("tool:mcp:mail", CancellationToken.None)).ShouldBeNull();
        var shown = await Site.CommandAsync("runs", "show", $"{run}", "--step", "step", "--database", database);
        shown.Text.ShouldContain("mail_status");
        shown.Text.ShouldNotContain("mcp:mail/status", customMessage: "The transcript joins the model's call with its record.");
    }

    internal sealed record Mailbox([FromKeyedServices("mail")] PinnedServer Server);

    internal sealed class Support(IChatClient model, Mailbox mailbox) : IAgent<Job, Done>
    {
        public async Task<Done> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            var answer = await context
                .ToolLoop(model)
                .GetResponseAsync(input.Name, new ChatOptions { Tools = [.. context.McpTools(mailbox.Server)] }, cancellationToken);
            try
            {
                return new Done((await context.CallMcpAsync(mailbox.Server, "send", new { to = "ada" })).Text);
            }
            catch (EffectFailure refusal)
            {
                context.Missing("the mail", refusal);
                return new Done($"{answer.Text}, {refusal.Detail}");
            }
        }
    }
}
