using Coordination.Client;
using Coordination.Contracts.V1;
using Coordination.Monitor;
using Coordination.Sagas.Runs;
using Problem = Coordination.Contracts.V1.Problem;

namespace Coordination.Api.Tests;

public sealed class The_settings_of_a_run(Shop shop)
{
    private const string Book = "agents/ledger/runs?wait=15";

    private readonly string subject = $"{Guid.NewGuid():N}";

    private ApiClient Caller => shop.As(subject, "operator");

    [Fact]
    public async Task Name_a_record_by_the_callers_input_and_the_agents_default()
    {
        var runs = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Caller.PostAsync(Book, Body())));

        runs.Select(run => run.ShouldHave(200)["output"]).ShouldBe(["1", "2", "3"], ignoreOrder: true);
        (await Caller.PostAsync("agents/booking/runs?wait=15", new { input = new { to = subject } }))["output"].ShouldBe("4");
    }

    [Fact]
    public async Task Name_a_record_by_the_default_of_a_plans_argument()
    {
        var run = (await Caller.PostAsync("agents/booking/runs?wait=15", "{}")).ShouldHave(200);

        (await PlanAsync(run)).At("steps")[0].At("input").GetRawText().ShouldBe("""{"account":"petty-cash","book":"main"}""");
    }

    [Fact]
    public async Task Refuse_an_input_that_cannot_fill_a_name() =>
        (await Caller.PostAsync(Book, "{}")).ShouldBeRefused(422, "INVALID_INPUT")["detail"]!.ShouldContain("'/account'");

    [Fact]
    public async Task Are_lowered_by_a_request_and_otherwise_stay_the_entrys()
    {
        const string Lower = """
            "budget": { "tokens": 9, "whenUsedUp": "fail" }, "deadlineMs": 60000, "calls": { "runs": 70 }, "retry": { "maxAttempts": 2 }
            """;

        var plan = (await PlanAsync((await Caller.PostAsync(Book, Body(Lower))).ShouldHave(200))).Deserialize<RunPlan>(ToolJson.Options)!;

        plan.Budget.ShouldBe(
            new RunBudget
            {
                Usd = 5,
                Tokens = 9,
                WhenUsedUp = "fail",
                Strict = true,
            }
        );
        (plan.DeadlineMs, plan.Calls!.Runs, plan.Steps[0].TimeoutMs).ShouldBe((60_000, 70, 60_000));
        plan.Steps[0].Retry.ShouldBe(new RetryPolicy { MaxAttempts = 2, BaseDelayMs = 1_000 });
    }

    [Theory]
    [InlineData("ledger", """ "budget": { "usd": 5.01 } """, "budget.usd")]
    [InlineData("ledger", """ "budget": { "usd": 1, "whenUsedUp": "warn" } """, "budget.whenUsedUp")]
    [InlineData("ledger", """ "budget": { "usd": 1, "strict": false } """, "budget.strict")]
    [InlineData("ledger", """ "deadlineMs": 3600001 """, "deadlineMs")]
    [InlineData("ledger", """ "calls": { "runs": 201 } """, "calls.runs")]
    [InlineData("ledger", """ "calls": { "runs": 49 } """, "calls.runs")]
    [InlineData("ledger", """ "calls": { "depth": 4 } """, "calls.depth")]
    [InlineData("ledger", """ "retry": { "maxAttempts": 6 } """, "retry.maxAttempts")]
    [InlineData("ledger", """ "retry": { "maxAttempts": 1, "baseDelayMs": 999 } """, "retry.baseDelayMs")]
    [InlineData("ledger", """ "retry": { "maxAttempts": 1, "maxDelayMs": 0 } """, "retry.maxDelayMs")]
    [InlineData("booking", """ "deadlineMs": 604800001 """, "deadlineMs")]
    [InlineData("booking", """ "retry": { "maxAttempts": 4 } """, "retry.maxAttempts")]
    public async Task Are_not_raised_by_a_request(string agent, string limit, string name)
    {
        var refused = await Caller.PostAsync($"agents/{agent}/runs", agent == "ledger" ? Body(limit) : $"{{{limit}}}");

        refused.ShouldBeRefused(422, "LIMIT_REFUSED")["detail"]!.ShouldStartWith($"{name} is ");
        (await Caller.GetAsync("runs"))["runs"].ShouldBe("[]");
    }

    [Theory]
    [InlineData(""" "locks": ["a"] """, "locks is not a member")]
    [InlineData(""" "plan": {} """, "plan is not a member")]
    [InlineData(""" "budget": { "usd": -1 } """, "budget.usd")]
    [InlineData(""" "budget": { "dollars": 1 } """, "budget.dollars")]
    [InlineData(""" "deadlineMs": "soon" """, "deadlineMs")]
    [InlineData(""" "retry": { "maxAttempts": 0 } """, "retry.maxAttempts")]
    public async Task Must_be_valid_limits(string member, string cause) =>
        (await Caller.PostAsync(Book, Body(member))).ShouldBeRefused(400, "INVALID_REQUEST")["detail"]!.ShouldStartWith(cause);

    [Fact]
    public async Task Belong_to_the_request_that_a_key_repeats()
    {
        var (key, limit) = (("Idempotency-Key", "k"), """ "deadlineMs": 60000 """);
        var first = (await Caller.PostAsync(Book, Body(limit), key)).ShouldHave(200);

        (await Caller.PostAsync(Book, Body(limit), key))["id"].ShouldBe(first["id"]);
        (await Caller.PostAsync(Book, Body(), key)).ShouldBeRefused(409, "KEY_CONFLICT");
    }

    [Fact]
    public void Leave_the_scope_of_a_request_without_limits_as_release_0_5_has_stored_it()
    {
        var caller = new Caller(new Viewer("ann", new HashSet<MonitorRole>(), "http"), "http:ann", null);
        var call = ToolCall.Of(caller, "greeter", new ToolRequest("k", JsonElement.Parse("""{"name":"Ann"}""")), new byte[32]);

        var released = JsonElement.Parse("""{"input":{"name":"Ann"},"labels":[]}""");
        var step = new PlanStep
        {
            Id = $"{call.RunId}",
            AgentType = "",
            Input = released,
        };
        call.Scope.ShouldBe($"http/{PlanHash.Of(new RunPlan { Name = "k", Steps = [step] })[..32]}");
    }

    [Fact]
    public void Cannot_be_lowered_below_a_default_that_only_another_process_knows()
    {
        var plan = Read(""" "agentType": "a" """).Tools[0].Plan;

        Should
            .Throw<ToolRefusal>(() => (RequestedLimits.None with { DeadlineMs = 1 }).Lower(plan, host: null))
            .Message.ShouldContain("does not know the host's default");
    }

    [Fact]
    public void Give_a_decision_the_input_with_all_its_defaults()
    {
        var tool = Read(
            """ "agentType": "a", "decision": { "policy": "p", "question": "Pay?", "allow": "pay", "others": ["deny"] } """
        ).Tools[0];
        var schema = JsonElement.Parse(
            """
            { "properties": { "unit": { "default": "EUR" }, "to": { "anyOf": [{ "$ref": "#/$defs/To" }, { "type": "null" }] } },
              "$defs": { "To": { "properties": { "bank": { "default": null } } } } }
            """
        );

        var plan = tool.PlanFor(JsonElement.Parse("""{"to":{}}"""), new Dictionary<string, JsonElement?> { ["call"] = schema });

        (plan.Steps[0].Decision!.Allow, $"{plan.Steps[0].Input}").ShouldBe(("pay", """{"to":{"bank":null},"unit":"EUR"}"""));
    }

    [Theory]
    [InlineData(""" "agentType": "a", "locks": ["{id}"] """, "tools[0].locks[0]")]
    [InlineData(""" "agentType": "a", "holdMs": 5 """, "tools[0].holdMs")]
    [InlineData(""" "agentType": "a", "calls": { "depth": 16 } """, "tools[0].calls.depth")]
    [InlineData(""" "agentType": "a", "states": ["cart*"] """, "tools[0].states")]
    [InlineData(""" "plan": { "name": "p", "steps": [{ "id": "s", "agentType": "a" }] }, "locks": ["a"] """, "tools[0].locks")]
    [InlineData(
        """ "plan": { "name": "p", "steps": [{ "id": "s", "agentType": "a", "locks": ["{/id}"] }] } """,
        "tools[0].plan.steps[0].locks[0]"
    )]
    public void Are_checked_when_the_file_is_read(string members, string place) =>
        Read(members).Problems.ShouldHaveSingleItem().Path.ShouldBe(place);

    private static (List<ServedTool> Tools, List<Problem> Problems) Read(string members)
    {
        var problems = new List<Problem>();
        var file = JsonElement.Parse($$"""{ "tools": [{ "name": "t", "description": "d", {{members}} }] }""");
        return (ToolsFileReader.Read(file, problems), problems);
    }

    private string Body(string? more = null) => $$"""{ "input": { "account": "{{subject}}" }{{(more is null ? "" : $", {more}")}} }""";

    private async Task<JsonElement> PlanAsync(ApiReply run) =>
        JsonElement.Parse(
            (await shop.QueryAsync($"SELECT plan FROM run WHERE requester = 'http:{subject}'")).ShouldHaveSingleItem(run.Text)
        );
}
