using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

[Trait("req", "BKP-02")]
public sealed class An_entry_for_many_customers(An_entry_for_many_customers.Site site) : IClassFixture<An_entry_for_many_customers.Site>
{
    private static readonly AgentContract<Shop.Reply, Shop.Reply> Echo = new("echo");

    private readonly string subject = $"{Guid.NewGuid():N}";

    [Theory]
    [InlineData("plain", "http:{0} normal")]
    [InlineData("by-caller", "http:{0} high")]
    [InlineData("by-claim", "org-7 low")]
    [InlineData("by-label", "Müller & Söhne normal")]
    [InlineData("by-tenant", "none normal")]
    public async Task Gives_runs_and_turns_its_fairness_key_and_priority(string entry, string expected)
    {
        var caller = site.As(subject, roles: "org-7");

        var run = await caller.PostAsync($"agents/{entry}/runs?wait=15", Body("Müller & Söhne"));
        var turn = await caller.PostAsync($"agents/{entry}-talk/conversations/k/turns?wait=15", Body("Müller & Söhne", messageId: "1"));

        (run.ShouldHave(200)["output/text"], turn.ShouldHave(200)["reply/text"]).ShouldBe(("hello", "hello"));
        (await LanesAsync()).ShouldBe(Enumerable.Repeat(expected.Replace("{0}", subject), 2));
    }

    [Theory]
    [InlineData("by-claim", "", "claim 'role'")]
    [InlineData("by-claim", "org-7,org-8", "claim 'role'")]
    [InlineData("by-label", "", "label 'customer'")]
    public async Task Refuses_a_request_without_exactly_one_value(string entry, string roles, string source)
    {
        var caller = site.As(subject, roles);

        var run = await caller.PostAsync($"agents/{entry}/runs", Body(customer: null));
        var turn = await caller.PostAsync($"agents/{entry}-talk/conversations/k/turns", Body(customer: null, messageId: "1"));

        run.ShouldBeRefused(422, "INVALID_INPUT")["detail"]!.ShouldContain(source);
        turn.ShouldBeRefused(422, "INVALID_INPUT")["detail"]!.ShouldContain(source);
        (await LanesAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Keeps_long_values_apart_by_their_hashes()
    {
        var organization = new string('o', 150);

        foreach (var last in "aab")
            (await site.As(subject, organization + last).PostAsync("agents/by-claim/runs?wait=15", Body(null))).ShouldHave(200);

        (await LanesAsync()).CountBy(lane => lane).Select(lane => lane.Value).ShouldBe([2, 1], ignoreOrder: true);
    }

    [Theory]
    [InlineData("plain", "none normal")]
    [InlineData("by-claim", "operator low")]
    [InlineData("by-caller", "http:{0} high")]
    public async Task Gives_a_schedule_only_a_key_that_it_names(string entry, string expected)
    {
        var schedule = new { cron = "0 0 29 2 *", input = new { text = "hello" } };

        (await site.As(subject, "operator").SendAsync("PUT", $"agents/{entry}/schedules/{subject}", schedule)).ShouldHave(200);

        (await site.QueryAsync($"SELECT {Lane} FROM schedule WHERE name = '{entry}/{subject}'")).ShouldBe([
            expected.Replace("{0}", subject),
        ]);
    }

    [Fact]
    public async Task Says_why_it_has_no_schedules_if_its_key_is_a_label()
    {
        var schedule = new { cron = "@daily", input = new { text = "hello" } };

        var refused = await site.As(subject, "operator").SendAsync("PUT", "agents/by-label/schedules/nightly", schedule);

        refused.ShouldBeRefused(422, "INVALID_INPUT")["detail"]!.ShouldContain("a schedule has no labels");
    }

    [Theory]
    [InlineData(""" "fairnessKey": "acme" """, "fairnessKey")]
    [InlineData(""" "fairnessKey": "claim:" """, "fairnessKey")]
    [InlineData(""" "fairnessKey": "label:Not A Name" """, "fairnessKey")]
    [InlineData(""" "fairnessKey": "label:customer", "chat": { "text": "/text", "reply": "/text" } """, "no labels")]
    [InlineData(""" "priority": "urgent" """, "low")]
    public void Stops_the_start_if_it_is_invalid(string members, string cause)
    {
        var options = new CoordinationApiOptions { Entries = { Entry("wrong", members) } };

        options.Read().Faults.ShouldHaveSingleItem().ShouldContain(cause);
    }

    [Theory]
    [InlineData("full", "other")]
    [InlineData("default", "another")]
    [InlineData("busy", "default")]
    public async Task Counts_the_default_limit_of_its_agent_type_for_each_tenant(string full, string other)
    {
        var waiting = (await site.As(subject, tenants: full).PostAsync("agents/plain/runs", new { input = new { text = "wait" } }))["id"];
        await site.QueryAsync(
            $"""
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 9999)
            INSERT INTO admission_slot (run_id, bucket, at)
            SELECT printf('00000000-0000-0000-0000-%012d', i), bucket, at FROM n, admission_slot WHERE bucket LIKE 'agent:%'
            """
        );

        var refused = await site.As(subject, tenants: full).PostAsync("agents/plain/runs", Body(null));
        var admitted = await site.As(subject, tenants: other).PostAsync("agents/plain/runs?wait=15", Body(null));

        await site.QueryAsync("DELETE FROM admission_slot");
        await site.Runs.CancelAsync(Guid.Parse(waiting!), "test", cancellationToken: TestContext.Current.CancellationToken);
        admitted.ShouldHave(200);
        refused.ShouldBeRefused(429, "TOO_MANY_RUNS")["detail"]!.ShouldContain("`coordination admission set agent NAME --runs N`");
    }

    private const string Lane = "coalesce(fairness_key, 'none') || ' ' || coalesce(priority, 'normal')";

    private Task<List<string>> LanesAsync() => site.QueryAsync($"SELECT {Lane} FROM run WHERE requester = 'http:{subject}'");

    private static Dictionary<string, object> Body(string? customer, string? messageId = null)
    {
        var body = new Dictionary<string, object> { ["input"] = new { text = "hello" } };
        if (customer is not null)
            body["labels"] = new { customer };
        if (messageId is not null)
            body["id"] = messageId;
        return body;
    }

    private static JsonElement Entry(string name, string members) =>
        JsonElement.Parse(
            $$"""{ "name": "{{name}}", "description": "Echoes.", "agentType": "echo", "role": "authenticated", {{members}} }"""
        );

    public sealed class Site : ApiApplication
    {
        protected override void Configure(WebApplicationBuilder builder)
        {
            AddTokens(builder);
            builder.Services.AddAgent<EchoAgent>(Echo);
            builder.AddCoordinationApi(api =>
            {
                api.TenantsOf = TenantsOf;
                Serve(api, "plain", _ => { });
                Serve(api, "by-caller", agent => (agent.FairnessKey, agent.Priority) = ("caller", RunPriority.High));
                Serve(api, "by-claim", agent => (agent.FairnessKey, agent.Priority) = ("claim:role", RunPriority.Low));
                Serve(api, "by-label", agent => agent.FairnessKey = "label:customer");
                Serve(api, "by-tenant", agent => agent.FairnessKey = "tenant");
            });
        }

        private static void Serve(CoordinationApiOptions api, string name, Action<ServedAgentOptions> configure)
        {
            api.Serve(Echo, configure + (agent => agent.Name = name));
            api.Serve(Echo, configure + (agent => (agent.Name, agent.Conversation) = ($"{name}-talk", true)));
        }
    }

    private sealed class EchoAgent : IAgent<Shop.Reply, Shop.Reply>
    {
        public async Task<Shop.Reply> ExecuteAsync(Shop.Reply input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.Text == "wait")
                await context.SleepAsync(TimeSpan.FromHours(1), cancellationToken);
            return input;
        }
    }
}
