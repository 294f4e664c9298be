using Coordination.Operations;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

public sealed class A_conversation(Shop shop)
{
    private const string Chat = "agents/support/conversations/k";

    private readonly string subject = $"{Guid.NewGuid():N}";

    private ApiClient Caller => shop.As(subject);

    [Fact]
    public async Task Answers_each_message_once()
    {
        var first = (await Caller.PostAsync($"{Chat}/turns?wait=15", Say("1", "a"))).ShouldHave(200);
        await Caller.PostAsync($"{Chat}/turns?wait=15", Say("2", "b"));

        (first["number"], first["status"], first["reply/text"], first["run/agent"]).ShouldBe(("1", "completed", "You said: a", "support"));
        (await Caller.PostAsync($"{Chat}/turns", Say("1", "a"))).Text.ShouldBe(first.Text);
        (await Caller.PostAsync($"{Chat}/turns", Say("1", "c"))).ShouldBeRefused(409, "KEY_CONFLICT");
        (await Caller.GetAsync($"{Chat}/turns?limit=1"))["turns/0/reply/text"].ShouldBe("You said: b");
        (await Caller.GetAsync($"{Chat}/turns?before=2")).Json.GetProperty("turns").GetArrayLength().ShouldBe(1);
        first.Header("Location").ShouldBe($"/api/v1/runs/{first["runId"]}");
    }

    [Fact]
    public async Task Recognizes_a_message_that_spells_its_time_differently()
    {
        var first = await Caller.PostAsync($"{Chat}/turns?wait=15", Say("1", "2027-01-02T03:04:00+00:00"));

        var repeat = (await Caller.PostAsync($"{Chat}/turns", Say("1", "2027-01-02T03:04:00.000Z"))).ShouldHave(200);

        repeat["runId"].ShouldBe(first["runId"]);
    }

    [Fact]
    public async Task Has_turns_that_their_sender_answers_and_cancels()
    {
        var asking = (await Caller.PostAsync($"{Chat}/turns?wait=15", Say("1", "ask confirm"))).ShouldHave(202);
        var queued = (await Caller.PostAsync($"{Chat}/turns", Say("2", "b"))).ShouldHave(202);

        queued["status"].ShouldBe("queued");
        (await Caller.EventsAsync($"{Chat}/events", A_question.IsQuestion))[^1].GetProperty("text").GetString().ShouldBe("May I pay?");
        (await Caller.PostAsync($"runs/{queued["runId"]}/cancel")).ShouldHave(202);
        (await Caller.GetAsync($"runs/{queued["runId"]}?wait=15"))["status"].ShouldBe("cancelled");
        (
            await Caller.PostAsync(
                $"runs/{asking["runId"]}/answers",
                new
                {
                    stepId = "support",
                    questionId = "confirm",
                    answer = true,
                }
            )
        ).ShouldHave(202);
        (await Caller.GetAsync($"runs/{asking["runId"]}?wait=15"))["output/text"].ShouldBe("You said: True");
    }

    [Fact]
    public async Task Hides_a_question_for_staff_in_its_feed()
    {
        await Caller.PostAsync($"{Chat}/turns", Say("1", "ask staff"));

        var question = (await Caller.EventsAsync($"{Chat}/events", A_question.IsQuestion))[^1].GetRawText();

        question.ShouldNotContain("staff");
        question.ShouldNotContain("pay");
    }

    [Fact]
    public async Task Has_its_own_key_even_with_slashes_and_percent_signs()
    {
        string[] keys = ["a/b", "a%2Fb", "a%252Fb", "100%", "ü ?#"];

        var turns = await Task.WhenAll(
            keys.Select(key => Caller.PostAsync($"agents/support/conversations/{Uri.EscapeDataString(key)}/turns", Say("1", key)))
        );

        var ids = string.Join(", ", turns.Select(turn => $"'{turn["runId"]}'"));
        var stored = await shop.QueryAsync(
            $"SELECT substr(c.key, 39) FROM conversation c JOIN conversation_turn t ON t.conversation_id = c.id WHERE lower(t.run_id) IN ({ids})"
        );
        stored.ShouldBe(keys, ignoreOrder: true);
    }

    [Fact]
    public async Task With_shared_keys_shares_its_turns_but_not_their_runs()
    {
        var (desk, other) = ($"agents/desk/conversations/{subject}", shop.As($"other-{subject}"));
        var turn = await Caller.PostAsync($"{desk}/turns?wait=15", Say("1", "ask confirm"));

        (await other.GetAsync($"{desk}/turns"))["turns/0/runId"].ShouldBe(turn["runId"]);
        (await other.EventsAsync($"{desk}/events", A_question.IsQuestion))[^1].GetRawText().ShouldNotContain("pay");
        (await other.GetAsync($"runs/{turn["runId"]}")).ShouldBeRefused(404, "NOT_FOUND");
        var repeat = await other.PostAsync($"{desk}/turns", Say("1", "ask confirm"));
        repeat.ShouldBeRefused(409, "KEY_CONFLICT");
        repeat.Text.ShouldContain("Another sender");
        (await shop.As(subject, tenants: "globex").GetAsync($"{desk}/turns"))["turns"].ShouldBe("[]");
    }

    [Fact]
    public async Task That_is_deleted_answers_a_repeated_message_with_its_first_run()
    {
        var first = await Caller.PostAsync($"{Chat}/turns?wait=15", Say("1", "a"));

        (await Caller.SendAsync("DELETE", Chat)).ShouldHave(204);

        (await Caller.GetAsync($"{Chat}/turns"))["turns"].ShouldBe("[]");
        var repeat = (await Caller.PostAsync($"{Chat}/turns", Say("1", "a"))).ShouldHave(200);
        (repeat["runId"], repeat["reply/text"], repeat["number"]).ShouldBe((first["runId"], "You said: a", "0"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Is_found_by_an_erasure_of_the_key_that_its_caller_knows(bool isDeleted)
    {
        var chat = $"agents/support/conversations/{subject}";
        var turn = await Caller.PostAsync($"{chat}/turns?wait=15", Say("1", "private"));
        var other = await Caller.PostAsync($"{chat}-other/turns?wait=15", Say("1", "kept"));
        if (isDeleted)
            (await Caller.SendAsync("DELETE", chat)).ShouldHave(204);

        await shop.App.Services.GetRequiredService<ErasureClient>().EraseConversationAsync("support", subject);

        (await Caller.GetAsync($"{chat}/turns"))["turns"].ShouldBe("[]");
        (await Caller.GetAsync($"runs/{turn["runId"]}")).ShouldBeRefused(410, "GONE");
        (await Caller.GetAsync($"runs/{other["runId"]}")).ShouldHave(200);
    }

    [Fact]
    public async Task Does_not_start_with_an_invalid_request()
    {
        (await Caller.PostAsync($"{Chat}/turns", new { id = "1", input = "a" })).ShouldBeRefused(422, "INVALID_INPUT");
        (await Caller.PostAsync($"{Chat}/turns", Say("1", "\0"))).ShouldBeRefused(422, "INVALID_INPUT");
        (await Caller.PostAsync($"{Chat}/turns", Say("\n", "a"))).ShouldBeRefused(400, "INVALID_REQUEST");
        (await Caller.PostAsync($"{Chat}{new string('k', 160)}/turns", Say("1", "a"))).ShouldBeRefused(400, "INVALID_REQUEST");
        (await Caller.PostAsync("agents/greeter/conversations/k/turns", Say("1", "a"))).ShouldBeRefused(404, "NOT_FOUND");
        (await Caller.GetAsync($"{Chat}/events?after=x")).ShouldBeRefused(400, "INVALID_REQUEST");
        (await Caller.GetAsync($"{Chat}/turns"))["turns"].ShouldBe("[]");
    }

    internal static object Say(string id, string prompt) => new { id, input = new { prompt } };
}
