using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

[Trait("kind", "security")]
public sealed class Access_to_the_api(Shop shop)
{
    private static readonly object Ann = new { input = new { name = "Ann" } };

    private readonly string subject = $"{Guid.NewGuid():N}";

    private IReadOnlyList<ApiRoute> Routes => shop.App.Services.GetRequiredService<ApiRoutes>().All;

    [Theory, InlineData("another-", "acme"), InlineData("", "globex")]
    public async Task Gives_another_caller_or_tenant_nothing_on_any_route(string prefix, string tenant)
    {
        var (owner, stranger) = (shop.As(subject), shop.As(prefix + subject, "admin,payload-reader", tenant));
        var (order, key, chat) = (new { input = new { @do = "ask" } }, ("Idempotency-Key", "k"), "agents/support/conversations/k");
        var run = (await owner.PostAsync("agents/clerk/runs?wait=15", order, key))["id"]!;
        var turn = (await owner.PostAsync($"{chat}/turns?wait=15", A_conversation.Say("1", "ask confirm")))["runId"]!;
        (string Route, object? Body, int Status)[] table =
        [
            ("listAgents", null, 200),
            ("listRuns", null, 200),
            ("getRun", null, 404),
            ("getState", null, 404),
            ("followRun", null, 404),
            // A run and a turn have different step ids.
            ("answerQuestion", AnswerTo("call"), 404),
            ("answerQuestion", AnswerTo("support"), 404),
            ("answerBallot", new { ballotId = Guid.NewGuid(), option = "yes" }, 404),
            ("sendMessage", new { name = "note" }, 404),
            ("cancelRun", null, 404),
            ("listTurns", null, 200),
            ("deleteConversation", null, 404),
            ("getSchedule", null, 404),
            ("deleteSchedule", null, 404),
            ("putSchedule", new { order.input, cron = "0 0 29 2 *" }, 200),
            ("startRun", order, 202),
            ("sendTurn", A_conversation.Say("1", "ask confirm"), 202),
        ];

        table
            .Select(row => row.Route)
            .Distinct()
            .Append("followConversation")
            .ShouldBe(Routes.Select(route => route.Id), ignoreOrder: true);
        foreach (var (path, status) in new[] { ("stream", 204), ("messages", 200) })
            (await stranger.GetAsync($"agents/support/chat/k/{path}")).ShouldHave(status).Text.ShouldNotContain("ask confirm");
        foreach (var ((name, body, status), id) in table.SelectMany(row => new[] { (row, run), (row, turn) }))
        {
            var route = Routes.Single(one => one.Id == name);
            var reply = (await stranger.SendAsync(route.Method, PathOf(route, id), body, key)).ShouldHave(status);
            reply.Text.ShouldNotContain(id, customMessage: name);
        }
        (await stranger.EventsAsync($"{chat}/events", A_question.IsQuestion)).ShouldAllBe(one => !one.GetRawText().Contains(turn));
        foreach (var id in (string[])[run, turn])
            (await owner.GetAsync($"runs/{id}"))["questions/0/questionId"].ShouldBe("confirm");
        (await shop.QueryAsync($"SELECT kind FROM coord_v1_audit WHERE lower(run_id) IN ('{run}', '{turn}')")).ShouldBe([
            "run.submit",
            "run.submit",
        ]);

        static object AnswerTo(string stepId) =>
            new
            {
                stepId,
                questionId = "confirm",
                answer = true,
            };
    }

    [Fact]
    public async Task Needs_authentication_on_every_route()
    {
        var anonymous = new ApiClient(shop.Url, token: null);

        foreach (var route in Routes)
            (await anonymous.SendAsync(route.Method, PathOf(route, $"{Guid.NewGuid()}"))).ShouldBeRefused(401, "UNAUTHENTICATED");
        (await anonymous.GetAsync("openapi.json")).ShouldBeRefused(401, "UNAUTHENTICATED");
        (await shop.As("").GetAsync("agents")).ShouldBeRefused(403, "FORBIDDEN");
    }

    [Fact]
    public async Task Needs_the_role_of_an_entry()
    {
        (await shop.As(subject).GetAsync("agents")).Text.ShouldNotContain("\"staff\"");
        (await shop.As(subject).PostAsync("agents/staff/runs", Ann)).ShouldBeRefused(403, "FORBIDDEN");
        (await shop.As(subject, "operator").PostAsync("agents/staff/runs?wait=15", Ann)).ShouldHave(200);
    }

    [Fact]
    public async Task Needs_one_of_the_callers_tenants()
    {
        var caller = shop.As(subject, tenants: "acme,globex");

        (await caller.PostAsync("agents/greeter/runs", Ann)).ShouldBeRefused(400, "INVALID_REQUEST");
        (await caller.PostAsync("agents/greeter/runs", Ann, ("Coordination-Tenant", "initech"))).ShouldBeRefused(403, "FORBIDDEN");
        await caller.PostAsync("agents/greeter/runs", Ann, ("Coordination-Tenant", "globex"));
        (await shop.QueryAsync($"SELECT tenant FROM coord_v1_runs WHERE requester = 'http:{subject}'")).ShouldBe(["globex"]);
    }

    [Theory]
    [InlineData("Origin", "https://other.example.org", 403), InlineData("Origin", "null", 403), InlineData("Origin", Shop.Page, 200)]
    [
        InlineData("Sec-Fetch-Site", "cross-site", 403),
        InlineData("Sec-Fetch-Site", "same-site", 403),
        InlineData("Sec-Fetch-Site", "same-origin", 200)
    ]
    public async Task With_a_cookie_is_only_for_pages_of_this_or_a_listed_origin(string header, string value, int status)
    {
        var cookie = ("Cookie", $"token={ApiApplication.Token(subject)}");

        var reply = await new ApiClient(shop.Url, token: null).PostAsync("agents/greeter/runs?wait=15", Ann, cookie, (header, value));

        reply.ShouldHave(status).Header("Access-Control-Allow-Origin").ShouldBe(value == Shop.Page ? value : null);
    }

    [Theory, InlineData(Shop.Page, 204, "idempotency-key"), InlineData("https://other.example.org", 403, null)]
    public async Task Has_a_preflight_only_for_a_listed_origin(string origin, int status, string? allowed)
    {
        (string, string)[] headers =
        [
            ("Origin", origin),
            ("Access-Control-Request-Method", "POST"),
            ("Access-Control-Request-Headers", "idempotency-key"),
        ];

        var reply = await new ApiClient(shop.Url, token: null).SendAsync("OPTIONS", "agents/greeter/runs", null, headers);

        reply.ShouldHave(status).Header("Access-Control-Allow-Headers").ShouldBe(allowed);
    }

    private static string PathOf(ApiRoute route, string id) =>
        route
            .Path[1..]
            .Replace("{name}", route.Path.Contains("conversations") ? "support" : "clerk")
            .Replace("{key}", "k")
            .Replace("{id}", id);
}
