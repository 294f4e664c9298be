namespace Coordination.Api.Tests;

public sealed class A_caller_that_reads_its_runs(Shop shop)
{
    private static readonly object Ann = new { input = new { name = "Ann" } };

    private readonly string subject = $"{Guid.NewGuid():N}";

    private ApiClient Caller => shop.As(subject);
    private ApiClient Operator => shop.As(subject, "operator");

    [Fact]
    public async Task Lists_only_its_own_root_runs_page_by_page_and_the_newest_first()
    {
        var first = (await Caller.PostAsync("agents/greeter/runs?wait=15", Ann))["id"];
        var second = (await Caller.PostAsync("agents/clerk/runs?wait=15", new { input = new { @do = "delegate" } }))["id"];
        var third = (await Caller.PostAsync("agents/greeter/runs?wait=15", Ann))["id"];
        await shop.As($"{subject}2").PostAsync("agents/greeter/runs", Ann);
        var elsewhere = (await shop.As(subject, tenants: "other").PostAsync("agents/greeter/runs", Ann))["id"];

        var page = await Caller.GetAsync("runs?limit=2");
        var last = await Caller.GetAsync($"runs?limit=2&cursor={page["next"]}");

        Ids(page).ShouldBe([third, second]);
        Ids(last).ShouldBe([first]);
        last["next"].ShouldBeNull();
        Ids(await Caller.GetAsync("runs?agent=greeter")).ShouldBe([third, first]);
        Ids(await Caller.GetAsync("runs?status=running")).ShouldBe([second]);
        var both = shop.As(subject, tenants: "acme,other");
        Ids(await both.SendAsync("GET", "runs", null, ("Coordination-Tenant", "other"))).ShouldBe([elsewhere]);
    }

    [Theory]
    [InlineData("limit=101", 400)]
    [InlineData("status=done", 400)]
    [InlineData("cursor=x", 400)]
    [InlineData("schedule=nightly", 400)]
    [InlineData("agent=nobody", 404)]
    public async Task Is_refused_an_invalid_list(string query, int status) => (await Caller.GetAsync($"runs?{query}")).ShouldHave(status);

    [Theory]
    [InlineData("doubt", "effect-in-doubt", "operator", "an operator to resolve an effect in doubt")]
    [InlineData("delegate", "human-input", "person", "a person's answer")]
    public async Task Learns_why_a_run_is_held_as_far_as_its_role_allows(string order, string reason, string withoutRole, string text)
    {
        var id = (await Caller.PostAsync("agents/closed/runs", new { input = new { @do = order, id = "secret" } }))["id"]!;
        await Eventually.Until(
            async () => (await Operator.GetAsync($"runs/{id}"))["waits/0/held"] == "True",
            ApiApplication.Deadline,
            "the hold"
        );

        var (staff, customer) = (await Operator.GetAsync($"runs/{id}"), await Caller.GetAsync($"runs/{id}"));
        var timeout = await Should.ThrowAsync<TimeoutException>(() => shop.Runs.WaitAsync(Guid.Parse(id), TimeSpan.FromMilliseconds(1)));

        (staff["waits/0/reason"], staff["waits/0/text"]).ShouldBe((reason, text));
        (customer["waits/0/reason"], customer["waits/1"]).ShouldBe((withoutRole, null));
        (staff.Text + customer.Text).ShouldNotContain("secret");
        timeout.Message.ShouldEndWith($"it is running. It waits for {text}.");
    }

    [Fact]
    public async Task Sees_a_wait_that_needs_nobody_only_with_a_role()
    {
        var id = (await Caller.PostAsync("agents/clerk/runs", new { input = new { @do = "listen" } }))["id"];
        await Eventually.Until(
            async () => (await Operator.GetAsync($"runs/{id}"))["waits/0/reason"] == "message",
            ApiApplication.Deadline,
            "the wait"
        );

        (await Operator.GetAsync($"runs/{id}"))["waits/0/held"].ShouldBe("False");
        (await Caller.GetAsync($"runs/{id}"))["waits"].ShouldBeNull();
    }

    [Fact]
    public async Task Reads_only_the_shown_values_that_the_entry_lists()
    {
        var run = await Operator.PostAsync("agents/ledger/runs?wait=15", new { input = new { account = subject } });
        var state = $"runs/{run["id"]}/state";

        (await Operator.GetAsync($"{state}/balance")).ShouldHave(200)["value"].ShouldBe("1");
        (await Operator.GetAsync($"{state}/never")).ShouldHave(204);
        (await Operator.GetAsync($"{state}/secret")).ShouldBeRefused(403, "FORBIDDEN");
        (await Caller.GetAsync($"{state}/balance")).ShouldBeRefused(403, "FORBIDDEN");
        (await shop.As("stranger", "operator").GetAsync($"{state}/balance")).ShouldBeRefused(404, "NOT_FOUND");
    }

    private static List<string?> Ids(ApiReply page) =>
        [.. page.ShouldHave(200).Json.GetProperty("runs").EnumerateArray().Select(run => run.GetProperty("id").GetString())];
}
