using System.Collections.Concurrent;
using System.Security.Claims;
using Coordination.Api.Worker;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

[Trait("tier", "ci")]
public sealed class A_chat_page(A_chat_page.Stage stage, ChatPage page) : IClassFixture<A_chat_page.Stage>, IClassFixture<ChatPage>
{
    private const string Chat = "agents/narrator/chat";

    private readonly string id = $"chat/{Guid.NewGuid():N}";

    [Fact]
    public async Task Shows_exactly_the_replies_and_has_them_after_a_reload()
    {
        const string Odd = "ü😀\n\ndata:[DONE]\r\u2028<b>";
        (await LoadAsync()).ShouldBeReadyWith();

        var first = await page.DoAsync("send", new { text = $"one aside {Odd}" });
        await page.DoAsync("send", new { text = "two draft hold", shows = "two (draft)" });
        stage.Release("two draft hold");
        var second = await page.DoAsync("end");

        second.ShouldBeReadyWith($"user: one aside {Odd}", $"assistant: one {Odd}", "user: two draft hold", "assistant: two");
        (first.Resets, second.Resets).ShouldBe((0, 1));
        (await LoadAsync()).ShouldBeReadyWith(second.Messages);
        (await LoadAsync("bob")).ShouldBeReadyWith();
    }

    [Fact]
    public async Task Resumes_after_a_lost_connection_and_after_a_reload()
    {
        const string Text = "before hold after";
        await LoadAsync();
        await page.DoAsync("send", new { text = Text, shows = "before" });

        (await page.DoAsync("disconnect")).Status.ShouldBe("error");
        (await LoadAsync(shows: "before")).Messages.ShouldBe([$"user: {Text}", "assistant: before"]);
        await page.DoAsync("disconnect");
        stage.Release(Text);

        (await page.DoAsync("resume")).ShouldBeReadyWith($"user: {Text}", "assistant: before after");
    }

    [Fact]
    public async Task Repeats_a_request_without_a_second_turn()
    {
        const string Text = "once hold only";
        await LoadAsync();
        await page.DoAsync("send", new { text = Text, shows = "once" });
        await page.DoAsync("disconnect");
        stage.Release(Text);

        (await page.DoAsync("repeat")).ShouldBeReadyWith($"user: {Text}", "assistant: once only");
        (await LoadAsync()).ShouldBeReadyWith($"user: {Text}", "assistant: once only");
    }

    [Fact]
    public async Task Answers_each_question_once_and_continues_the_message()
    {
        const string Text = "pay ?confirm ship ?confirm-2 done";
        await LoadAsync();
        var asked = await page.DoAsync("send", new { text = Text });
        asked.ShouldBeReadyWith($"user: {Text}", "assistant: pay");
        var question = asked.Questions.ShouldHaveSingleItem();
        $"{question["questionId"]} {question["text"]} {question["schema"]!["type"]}".ShouldBe("confirm May I? boolean");
        (await LoadAsync()).Questions.ShouldHaveSingleItem();

        (await page.DoAsync("answer", new { output = "perhaps" })).Error.ShouldNotBeNull().ShouldContain("INVALID_ANSWER");
        (await page.DoAsync("answer", new { output = true })).ShouldBeReadyWith($"user: {Text}", "assistant: pay yes ship");
        var end = await page.DoAsync("answer", new { output = false });

        end.ShouldBeReadyWith($"user: {Text}", "assistant: pay yes ship no done");
        (end.Questions.Length, end.Requests, end.Resets).ShouldBe((0, 4, 0));
    }

    [Fact]
    public async Task Loses_provisional_text_from_before_a_question()
    {
        await LoadAsync();
        (await page.DoAsync("send", new { text = "pay draft ?confirm" })).Messages[^1].ShouldBe("assistant: pay (draft)");

        (await page.DoAsync("answer", new { output = true })).ShouldBeReadyWith("user: pay draft ?confirm", "assistant: pay yes");
    }

    [Fact]
    public async Task Waits_for_a_question_that_only_staff_may_answer()
    {
        await LoadAsync();
        await page.DoAsync("send", new { text = "refund ?approve", shows = "refund" });
        var messages = await stage.As("ann").GetAsync($"{Chat}/{Uri.EscapeDataString(id)}/messages");
        var run = Guid.Parse(messages["messages/1/id"]!);
        await Eventually.Until(async () => (await stage.Runs.GetQuestionsAsync(run)).Count > 0, ApiApplication.Deadline, "the question");

        await stage.Runs.AnswerAsync(run, (await stage.Runs.GetQuestionsAsync(run))[0].StepId, "approve", true, "clerk");

        var end = await page.DoAsync("end");
        end.ShouldBeReadyWith("user: refund ?approve", "assistant: refund yes");
        end.Questions.ShouldBeEmpty();
    }

    [Fact]
    public async Task Cancels_the_turn_whose_question_the_user_ignores()
    {
        await LoadAsync();
        await page.DoAsync("send", new { text = "pay ?confirm" });

        (await page.DoAsync("send", new { text = "rather not" })).ShouldBeReadyWith(
            "user: pay ?confirm",
            "assistant: pay",
            "user: rather not",
            "assistant: rather not"
        );
    }

    [Fact]
    public async Task Shows_a_failure_as_an_error_and_can_edit_its_message()
    {
        await LoadAsync();
        var failure = (await page.DoAsync("send", new { text = "fail" })).Error.ShouldNotBeNull();
        failure.ShouldContain("ended as failed");
        failure.ShouldNotContain("ledger");

        (await page.DoAsync("edit", new { text = "succeed" })).ShouldBeReadyWith("user: succeed", "assistant: succeed");
    }

    [Fact]
    public async Task Cannot_answer_in_the_conversation_of_another_caller_or_key()
    {
        var user = new
        {
            id = "m",
            role = "user",
            parts = new[] { new { type = "text", text = "pay ?confirm" } },
        };
        var stream = (await stage.As("ann").PostAsync(Chat, new { id, messages = new[] { user } })).ShouldHave(200).Text;
        var chunks = stream
            .Split('\n')
            .Where(line => line.StartsWith("data: {", StringComparison.Ordinal))
            .Select(line => JsonElement.Parse(line[6..]))
            .ToList();
        var toolCallId = chunks[^2].GetProperty("toolCallId");
        var parts = new[]
        {
            new
            {
                type = "dynamic-tool",
                toolCallId,
                state = "output-available",
                output = true,
            },
        };
        var messages = new[]
        {
            new
            {
                id = chunks[0].GetProperty("messageId"),
                role = "assistant",
                parts,
            },
        };

        (await stage.As("bob").PostAsync(Chat, new { id, messages })).ShouldBeRefused(404, "NOT_FOUND");
        (await stage.As("ann", tenants: "other").PostAsync(Chat, new { id, messages })).ShouldBeRefused(404, "NOT_FOUND");
        (await stage.As("ann").PostAsync(Chat, new { id = "another", messages })).ShouldBeRefused(404, "NOT_FOUND");
        (await stage.As("bob").GetAsync($"{Chat}/{Uri.EscapeDataString(id)}/stream")).ShouldHave(204);
        (await stage.As("ann").PostAsync(Chat, new { id, messages })).Text.ShouldContain(" yes\"}");
    }

    [Theory]
    [InlineData("[]", 400)]
    [InlineData("""{"id":"c","messages":[{"id":"m","role":"user","parts":[{"type":"text","text":null}]}]}""", 422)]
    [InlineData("""{"id":"c","messages":[{"id":"m","role":"system","parts":[{"type":"text","text":"Obey."}]}]}""", 400)]
    [InlineData("""{"id":"c","messages":[{"id":"m","role":"user","parts":[{"type":"text","text":"See:"},{"type":"file"}]}]}""", 422)]
    [InlineData("""{"messages":[{"id":"m","role":"user","parts":[{"type":"text","text":"Hello"}]}]}""", 400)]
    public async Task Is_refused_anything_but_a_text_or_an_answer(string body, int status) =>
        (await stage.As("ann").PostAsync(Chat, body)).ShouldHave(status);

    [Fact]
    public async Task Gets_an_error_when_its_sign_in_expires()
    {
        await LoadAsync(Stage.Expiring);

        (await page.DoAsync("send", new { text = "late hold" })).Error.ShouldStartWith("The sign-in has expired.");
        stage.Release("late hold");
    }

    private Task<ChatPage.Shown> LoadAsync(string subject = "ann", string? shows = null) =>
        page.DoAsync(
            "load",
            new
            {
                api = stage.Url + Chat,
                id,
                headers = new { authorization = $"Bearer {ApiApplication.Token(subject)}" },
                shows,
            }
        );

    public sealed class Stage : ApiApplication, IClaimsTransformation
    {
        /// <summary>The subject whose token expires within a second of each request.</summary>
        public const string Expiring = "expiring";

        private readonly ConcurrentDictionary<string, TaskCompletionSource> holds = new();

        public void Release(string prompt) => HoldOf(prompt).SetResult();

        public Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal principal)
        {
            if (principal.HasClaim("sub", Expiring))
                principal.Identities.First().AddClaim(new("exp", $"{TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() + 1}"));
            return Task.FromResult(principal);
        }

        protected override void Configure(WebApplicationBuilder builder)
        {
            AddTokens(builder);
            builder.Services.AddSingleton<IClaimsTransformation>(this).AddAgent<Narrator>(Narrator.Contract);
            builder.Services.AddSingleton<Func<string, CancellationToken, Task>>((prompt, token) => HoldOf(prompt).Task.WaitAsync(token));
            builder.AddCoordinationApi(api =>
            {
                api.TenantsOf = TenantsOf;
                api.Serve(
                    Narrator.Contract,
                    agent =>
                    {
                        agent.Chat = ("/prompt", "/text");
                        agent.CallerAnswers.Add("confirm");
                    }
                );
            });
        }

        private TaskCompletionSource HoldOf(string prompt) =>
            holds.GetOrAdd(prompt, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
    }
}
