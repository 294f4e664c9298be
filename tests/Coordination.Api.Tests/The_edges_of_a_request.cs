using System.Text;
using Coordination.Operations;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

public sealed class The_edges_of_a_request(ChatApplication desk)
{
    private static readonly (string, string) Key = ("Idempotency-Key", "k 1");

    private readonly string subject = $"{Guid.NewGuid():N}";

    private ApiClient Client => desk.As(subject);

    [Fact]
    public async Task A_repeat_with_other_claims_is_the_same_run_and_keeps_the_first_caller_until_an_erasure()
    {
        var body = new { input = new { prompt = "who" } };
        var first = (await desk.As(subject, "gold").PostAsync("agents/once/runs?wait=20", body, Key)).ShouldHave(200);

        var again = (await desk.As(subject, "silver").PostAsync("agents/once/runs?wait=20", body, Key)).ShouldHave(200);

        (again["id"], again["output/text"]).ShouldBe((first["id"], $"{subject}/gold"));
        var stored = $"SELECT request FROM run WHERE instr(request, '{subject}') > 0";
        (await desk.QueryAsync(stored)).ShouldHaveSingleItem();
        (await desk.App.Services.GetRequiredService<ErasureClient>().EraseRunAsync(Guid.Parse(first["id"]!))).IsComplete.ShouldBeTrue();
        (await desk.QueryAsync(stored)).ShouldBeEmpty();
    }

    [Theory, InlineData(TestDefaults.Newest), InlineData("0.5")]
    public async Task A_key_identifies_a_message_under_the_new_defaults(string defaults)
    {
        await using var shop = new ShopWith(defaults);
        await shop.InitializeAsync();
        var client = shop.As(subject);
        var run = (await client.PostAsync("agents/clerk/runs?wait=20", new { input = new { @do = "ask" } }))["id"];
        var message = new { name = "note", payload = "one" };

        var (first, second) = (
            await client.PostAsync($"runs/{run}/messages", message, Key),
            await client.PostAsync($"runs/{run}/messages", message, Key)
        );

        (first.ShouldHave(202)["id"] == second.ShouldHave(202)["id"]).ShouldBe(defaults != "0.5");
    }

    [Fact]
    public async Task A_key_makes_an_answer_safe_to_repeat()
    {
        var run = await Client.PostAsync("agents/once/runs?wait=20", new { input = new { prompt = "?confirm" } });
        var (path, stepId) = ($"runs/{run["id"]}/answers", run["questions/0/stepId"]);

        (
            await Client.PostAsync(
                path,
                new
                {
                    stepId,
                    questionId = "confirm",
                    answer = true,
                },
                Key
            )
        ).ShouldHave(202);

        (
            await Client.PostAsync(
                path,
                new
                {
                    answer = true,
                    stepId,
                    questionId = "confirm",
                },
                Key
            )
        ).ShouldHave(202);
        (
            await Client.PostAsync(
                path,
                new
                {
                    stepId,
                    questionId = "confirm",
                    answer = false,
                },
                Key
            )
        ).ShouldBeRefused(409, "KEY_CONFLICT");
        (
            await Client.PostAsync(
                path,
                new
                {
                    stepId,
                    questionId = "confirm",
                    answer = true,
                }
            )
        ).ShouldBeRefused(409, "QUESTION_CLOSED");
    }

    [Fact]
    public async Task A_key_identifies_a_turn_and_keeps_a_repeated_deletion_from_a_new_conversation()
    {
        const string Conversation = "agents/plain/conversations/c";
        var turn = new { input = new { prompt = "id" } };
        var first = (await Client.PostAsync($"{Conversation}/turns?wait=20", turn, Key)).ShouldHave(200);
        (await Client.PostAsync($"{Conversation}/turns?wait=20", turn, Key))["reply/text"].ShouldBe(first["reply/text"]);
        (await Client.SendAsync("DELETE", Conversation, null, Key)).ShouldHave(204);
        await Client.PostAsync($"{Conversation}/turns?wait=20", turn, ("Idempotency-Key", "k 2"));

        (await Client.SendAsync("DELETE", Conversation, null, Key)).ShouldHave(204);

        (await Client.GetAsync($"{Conversation}/turns"))["turns/0/id"].ShouldBe("k 2");
    }

    [Fact]
    public void Every_route_that_changes_something_uses_a_key() =>
        desk
            .App.Services.GetRequiredService<ApiRoutes>()
            .All.Where(route => route is { Method: not "GET", Repeat: null })
            .Select(route => route.Id)
            .ShouldBe(["startRun", "sendMessage", "sendTurn"], "These make the key the id of what they create.");

    [Theory, InlineData("4900.0"), InlineData("49e2"), InlineData("4.9E+3")]
    public async Task An_agent_reads_an_integer_in_every_spelling_that_its_schema_admits(string cents) =>
        (await Client.PostAsync("agents/once/runs?wait=20", $$$"""{"input": {"prompt": "cents", "cents": {{{cents}}}}}"""))["output/text"]
            .ShouldBe("4900");

    [Theory, InlineData("utf-8", 200), InlineData("utf-16", 400)]
    public async Task A_body_may_have_a_byte_order_mark_and_is_told_if_it_is_UTF_16(string name, int status)
    {
        var encoding = Encoding.GetEncoding(name);
        using var body = new ByteArrayContent([.. encoding.GetPreamble(), .. encoding.GetBytes("""{"input": {"prompt": "Köln"}}""")]);
        body.Headers.ContentType = new("application/json");

        var reply = (await Client.PostAsync("agents/once/runs?wait=20", body)).ShouldHave(status);

        (reply["output/text"] ?? reply["detail"]).ShouldNotBeNull().ShouldContain(status == 200 ? "Köln" : "UTF-16");
    }

    private sealed class ShopWith(string defaults) : Shop
    {
        protected override string Defaults => defaults;
    }
}
