using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

public sealed class A_run(Shop shop)
{
    private const string Greet = "agents/greeter/runs?wait=15";
    private static readonly object Ann = new { input = new { name = "Ann" } };

    private readonly string subject = $"{Guid.NewGuid():N}";

    private ApiClient Caller => shop.As(subject);

    [Fact]
    public async Task Returns_its_output_and_can_be_read_at_its_location()
    {
        var run = (await Caller.PostAsync(Greet, Ann)).ShouldHave(200);

        (run["agent"], run["status"], run["output"], run["cost/tokens"]).ShouldBe(("greeter", "completed", "Hello, Ann!", "0"));
        run.Header("Location").ShouldBe($"/api/v1/runs/{run["id"]}");
        (await Caller.GetAsync($"runs/{run["id"]}")).Text.ShouldBe(run.Text);
        (await shop.QueryAsync($"SELECT via || ' ' || kind FROM coord_v1_audit WHERE actor = '{subject}' ORDER BY id"))[0]
            .ShouldBe("http run.submit");
    }

    [Fact]
    public async Task Starts_once_for_a_key()
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Caller.PostAsync(Greet, Ann, ("Idempotency-Key", "a/b%"))));

        replies.Select(reply => reply.ShouldHave(200)["id"]).Distinct().ShouldHaveSingleItem();
        (await RunsAsync()).ShouldBe(["acme greeter"]);
    }

    [Fact]
    public async Task Starts_for_each_request_without_a_key() =>
        (await Caller.PostAsync(Greet, Ann))["id"].ShouldNotBe((await Caller.PostAsync(Greet, Ann))["id"]);

    [Theory]
    [InlineData("""{ "input": { "name": "Bob" } }""")]
    [InlineData("""{ "input": { "name": "Ann", "requestKey": "x" } }""")]
    [InlineData("""{ "input": { "name": "Ann" }, "labels": { "customer": "17" } }""")]
    public async Task Refuses_its_key_for_another_request(string other)
    {
        (await Caller.PostAsync(Greet, Ann, ("Idempotency-Key", "k"))).ShouldHave(200);

        (await Caller.PostAsync(Greet, other, ("Idempotency-Key", "k"))).ShouldBeRefused(409, "KEY_CONFLICT");
    }

    [Fact]
    public async Task Passes_a_member_named_requestKey_to_the_agent() =>
        (await Caller.PostAsync(Greet, new { input = new { name = "Ann", requestKey = "-7" } }))["output"].ShouldBe("Hello, Ann-7!");

    [Theory]
    [InlineData("""{ "input": [1] }""", 422, "INVALID_INPUT", "must be an object")]
    [InlineData("""{ "input": "Ann" }""", 422, "INVALID_INPUT", "must be an object")]
    [InlineData("""{ "input": { "name": 1 } }""", 422, "INVALID_INPUT", "input.name")]
    [InlineData("""{ "input": { "name": "\u0000" } }""", 422, "INVALID_INPUT", "input")]
    [InlineData("{}", 422, "INVALID_INPUT", "name")]
    [InlineData("[]", 400, "INVALID_REQUEST", "JSON object")]
    [InlineData("{", 400, "INVALID_REQUEST", "must be JSON")]
    [InlineData("""{ "input": {}, "input": {} }""", 400, "INVALID_REQUEST", "repeated members")]
    [InlineData("""{ "name": "Ann" }""", 400, "INVALID_REQUEST", "name is not a member")]
    [InlineData("""{ "labels": { "conversation": "x" } }""", 400, "INVALID_REQUEST", "reserved")]
    [InlineData("""{ "labels": { "a": 1 } }""", 400, "INVALID_REQUEST", "labels")]
    [InlineData("""{ "startAt": "2030-01-01T00:00:00" }""", 400, "INVALID_REQUEST", "time zone")]
    [InlineData("""{ "input": { "name": "Ann" }, "startAt": "9999-01-01T00:00:00Z" }""", 422, "INVALID_INPUT", "365")]
    public async Task Does_not_start_for_an_invalid_body(string body, int status, string code, string cause)
    {
        (await Caller.PostAsync(Greet, body)).ShouldBeRefused(status, code)["detail"]!.ShouldContain(cause);

        (await RunsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Does_not_start_for_an_invalid_request()
    {
        (await Caller.PostAsync(Greet, Ann, ("Idempotency-Key", new string('k', 201)))).ShouldBeRefused(400, "INVALID_REQUEST");
        (await Caller.PostAsync("agents/greeter/runs?wait=26", Ann)).ShouldBeRefused(400, "INVALID_REQUEST");
        (await Caller.PostAsync(Greet, new { input = new { name = new string('x', 1 << 20) } })).ShouldBeRefused(413, "TOO_LARGE");
        (await Caller.PostAsync(Greet, new StringContent("{}"))).ShouldBeRefused(415, "NOT_JSON");
        (await Caller.PostAsync("agents/nobody/runs", Ann)).ShouldBeRefused(404, "NOT_FOUND");
        (await Caller.PostAsync("agents/support/runs", Ann)).ShouldBeRefused(404, "NOT_FOUND");
        (await Caller.SendAsync("PUT", Greet, Ann)).ShouldBeRefused(404, "NOT_FOUND");
        (await RunsAsync()).ShouldBeEmpty();
    }

    [Theory, InlineData("", false), InlineData("operator", true)]
    public async Task That_fails_is_no_refusal_and_shows_the_error_only_to_staff(string roles, bool shows)
    {
        var run = (await shop.As(subject, roles).PostAsync("agents/clerk/runs?wait=15", new { input = new { @do = "fail" } })).ShouldHave(
            200
        );

        (run["status"], run["failure/stepId"]).ShouldBe(("failed", "call"));
        run.Text.Contains("ledger").ShouldBe(shows);
    }

    [Fact]
    public async Task That_starts_later_can_be_cancelled()
    {
        var startAt = TimeProvider.System.GetUtcNow().AddDays(1);
        var run = (await Caller.PostAsync("agents/greeter/runs", new { input = new { name = "Ann" }, startAt })).ShouldHave(202);

        (await Caller.PostAsync($"runs/{run["id"]}/cancel")).ShouldHave(202);

        (await Caller.GetAsync($"runs/{run["id"]}?wait=15"))["status"].ShouldBe("cancelled");
    }

    [Fact]
    public async Task Takes_each_listed_message_once()
    {
        var run = $"runs/{(await Caller.PostAsync("agents/clerk/runs", new { input = new { @do = "listen" } }))["id"]}";
        var note = new
        {
            name = "note",
            id = "1",
            payload = "hello",
        };

        (await Caller.PostAsync($"{run}/messages", note with { name = "other" })).ShouldBeRefused(403, "FORBIDDEN");
        (await Caller.PostAsync($"{run}/messages", note with { id = "" })).ShouldBeRefused(400, "INVALID_REQUEST");
        (await Caller.PostAsync($"{run}/messages", note)).ShouldHave(202)["repeat"].ShouldBe("False");

        (await Caller.GetAsync($"{run}?wait=15"))["output"].ShouldBe("hello");
        (await Caller.PostAsync($"{run}/messages", note)).ShouldHave(202)["repeat"].ShouldBe("True");
        (await Caller.PostAsync($"{run}/messages", new { name = "note" })).ShouldBeRefused(409, "RUN_ENDED");
    }

    [Fact]
    public async Task Has_a_feed_that_resumes_after_an_event()
    {
        var feed = $"runs/{(await Caller.PostAsync(Greet, Ann))["id"]}/events";
        var all = (await Caller.EventsAsync(feed, _ => false)).ConvertAll(one => one.GetProperty("cursor").GetString()!);

        var rest = await Caller.EventsAsync(feed, _ => false, ("Last-Event-ID", all[0]));

        rest.Select(one => one.GetProperty("cursor").GetString()).ShouldBe(all.Skip(1));
        (await Caller.GetAsync($"{feed}?after={all[^1]}")).ShouldHave(204);
        (await Caller.GetAsync($"{feed}?after=x")).ShouldBeRefused(400, "INVALID_REQUEST");
    }

    [Fact]
    public async Task Is_gone_after_its_erasure()
    {
        var id = (await Caller.PostAsync(Greet, Ann, ("Idempotency-Key", "k")))["id"]!;

        await Eventually.Until(EraseAsync, ApiApplication.Deadline, "the erasure");

        (await Caller.GetAsync($"runs/{id}")).ShouldBeRefused(410, "GONE");
        (await Caller.PostAsync(Greet, Ann, ("Idempotency-Key", "k"))).ShouldBeRefused(410, "GONE");

        async Task<bool> EraseAsync() =>
            (
                await ActivatorUtilities
                    .CreateInstance<Sagas.Erasure.Eraser>(shop.App.Services)
                    .EraseAsync(Guid.Parse(id), CancellationToken.None)
            ).Refusal
                is null;
    }

    private Task<List<string>> RunsAsync() =>
        shop.QueryAsync($"SELECT tenant || ' ' || name FROM coord_v1_runs WHERE requester = 'http:{subject}'");
}
