using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class A_shop_s_chat(ChatApplication desk, ChatPage page, A_shop_s_chat.SecondTab second)
    : IClassFixture<ChatPage>,
        IClassFixture<A_shop_s_chat.SecondTab>
{
    private const string Png = "data:image/png;base64,iVBORw0KGgo=";

    private readonly string subject = $"{Guid.NewGuid():N}";

    [Fact]
    public async Task Gives_the_agent_the_caller_with_the_listed_claims_and_the_body_apart()
    {
        await LoadAsync("rich", roles: "gold,vip");

        var shown = await page.DoAsync("send", new { text = "?confirm who >who", body = new { subject = "bob" } });
        shown = await page.DoAsync("answer", new { output = true });

        shown.Messages[^1].ShouldBe($$"""assistant: yes {{subject}}/gold+vip{"subject":"bob"} done""");
        shown.Parts.ShouldContain(part =>
            part.StartsWith("data-child", StringComparison.Ordinal) && part.Contains($"\"{subject}/gold+vip\"")
        );
        (await page.DoAsync("send", new { text = "who", body = new { page = new string('x', 4_000) } }))
            .Error.ShouldNotBeNull()
            .ShouldContain("3 KB");
    }

    [Fact]
    public async Task Shows_a_second_tab_the_answer_that_has_counted()
    {
        await LoadAsync("plain");
        await page.DoAsync("send", new { text = "refund ?confirm" });
        await LoadAsync("plain", tab: second.Page);

        var first = await page.DoAsync("answer", new { output = true });
        var late = await second.Page.DoAsync("answer", new { output = false });

        first.Parts.ShouldBe(["text refund ?confirm", "text refund", "question true", "text  yes"]);
        late.Parts.ShouldBe(first.Parts);
        (await LoadAsync("plain", resumes: false)).Parts.ShouldBe(first.Parts);
    }

    [Fact]
    public async Task Keeps_the_request_in_the_history_if_the_customer_types_instead_of_answering()
    {
        await LoadAsync("plain");
        await page.DoAsync("send", new { text = "refund ?confirm" });

        (await page.DoAsync("send", new { text = "history" })).Messages[^1].ShouldBe("assistant: 1[refund ?confirm]");
    }

    [Fact]
    public async Task Marks_half_a_reply_and_withdraws_that_of_a_failed_turn()
    {
        await LoadAsync("plain");
        (await page.DoAsync("send", new { text = "half ?staff fail", shows = "half" })).Turn.ShouldBe("running");

        await AnswerAsStaffAsync("plain", "staff");

        var end = await page.DoAsync("end");
        (end.Turn, end.Messages[^1]).ShouldBe(("failed", "assistant: "));
        (await LoadAsync("plain", resumes: false)).Turn.ShouldBe("failed");
    }

    [Fact]
    public async Task Streams_what_its_entry_lists_and_has_the_same_after_a_reload()
    {
        const string Text = "first cart !find !secret >handed ?staff last";
        await LoadAsync("rich");
        await page.DoAsync("send", new { text = Text, shows = "first cart called called done" });
        await page.DoAsync("untilPart", new { type = "data-child" });
        (await page.DoAsync("untilPart", new { type = "data-staff-wait" })).Parts.ShouldContain(part =>
            part.StartsWith("find", StringComparison.Ordinal)
        );

        await AnswerAsStaffAsync("rich", "staff");

        var streamed = await page.DoAsync("end");
        streamed.Parts.ShouldBe([
            $"text {Text}",
            "reasoning I need the order.",
            """find {"order":7,"item":"kettle"}""",
            "reasoning I need the order.",
            """data-cart {"items":2}""",
            """data-child {"agent":"assistant","text":"handed"}""",
            "text first cart called called done yes last",
        ]);
        (await LoadAsync("rich", resumes: false)).Parts.ShouldBe(streamed.Parts);
    }

    [Fact]
    public async Task Withdraws_what_a_failed_turn_has_shown()
    {
        await LoadAsync("rich");
        await page.DoAsync("send", new { text = "cart ?staff fail", shows = "cart" });
        await page.DoAsync("untilPart", new { type = "data-cart" });

        await AnswerAsStaffAsync("rich", "staff");

        (await page.DoAsync("end")).Parts.ShouldBe(["text cart ?staff fail"]);
        (await LoadAsync("rich", resumes: false)).Parts.ShouldBe(["text cart ?staff fail"]);
    }

    [Theory, InlineData("Paying. Paid.", 7), InlineData("The refund is paid.", 0), InlineData("Paid.", 0)]
    public void Puts_a_question_into_a_reply_only_after_the_text_that_has_preceded_it(string reply, int place)
    {
        var hash = Convert.ToBase64String(System.Security.Cryptography.SHA256.HashData("Paying."u8));

        new TurnAnswer("key", Guid.Empty, "step", default, default, 7, hash).PlaceIn(reply).ShouldBe(place);
    }

    [Fact]
    public async Task Shows_only_text_by_default()
    {
        await LoadAsync("plain");

        (await page.DoAsync("send", new { text = "cart !find >handed" })).Parts[1..].ShouldBe(["text cart called done"]);
    }

    [Theory, InlineData("!refund", 409, "QUESTION_CLOSED"), InlineData("!cancel?", 403, "FORBIDDEN")]
    public async Task Asks_the_customer_about_one_tool_and_staff_about_another_or_about_a_call_that_matches_no_fact(
        string forStaff,
        int status,
        string code
    )
    {
        await LoadAsync("rich");
        (await page.DoAsync("send", new { text = "!cancel" })).Questions.ShouldHaveSingleItem()["subject"]!["tool"]!
            .ToString()
            .ShouldBe("cancel");
        (await page.DoAsync("answer", new { output = true })).Parts.ShouldContain("""cancel {"order":7,"item":"kettle"}""");

        await page.DoAsync("send", new { text = $"now {forStaff}", shows = "now" });

        (await page.DoAsync("untilPart", new { type = "data-staff-wait" })).Questions.ShouldBeEmpty();
        var run = await RunAsync("rich");
        var question = (await desk.Runs.GetQuestionsAsync(run)).ShouldHaveSingleItem();
        var answer = new
        {
            stepId = question.StepId,
            questionId = question.QuestionId,
            answer = true,
        };
        (await desk.As(subject).PostAsync($"runs/{run}/answers", answer)).ShouldBeRefused(status, code);
    }

    [Fact]
    public async Task Takes_a_photo_and_has_it_after_a_reload()
    {
        await LoadAsync("rich");

        var sent = await page.DoAsync("send", new { text = "files", files = Files("image/png", Png) });

        sent.Parts.ShouldBe(["file cup.png", "text files", "text cup.png"]);
        (await LoadAsync("rich", resumes: false)).Parts.ShouldBe(sent.Parts);
    }

    [Theory]
    [InlineData("plain", "image/png", Png, "takes no files")]
    [InlineData("rich", "image/svg+xml", "data:image/svg+xml;base64,AAAA", "one of the types")]
    [InlineData("rich", "image/png", "https://files.example.org/cup.png", "data URL")]
    [InlineData("rich", "image/png", "data:text/html;base64,AAAA", "data URL")]
    [InlineData("rich", "image/png", "", "700 KB in all. Scale a picture down")]
    public async Task Refuses_a_file_of_another_type_place_or_size(string entry, string mediaType, string url, string cause)
    {
        await LoadAsync(entry);
        var files = Files(mediaType, url == "" ? $"data:image/png;base64,{new string('A', 960_000)}" : url);

        (await page.DoAsync("send", new { text = "files", files })).Error.ShouldNotBeNull().ShouldContain(cause);
    }

    [Theory]
    [InlineData("chat", "Scale a picture down")]
    [InlineData("chat", "prepareSendMessagesRequest")]
    [InlineData("conversations/c/turns", "send its id, which the agent can fetch in a read")]
    public async Task Names_a_remedy_for_a_request_above_the_limit(string route, string remedy)
    {
        var reply = await desk.As(subject).PostAsync($"agents/rich/{route}", new { input = new string('A', 1 << 20) });

        reply.ShouldBeRefused(413, "TOO_LARGE")["detail"].ShouldNotBeNull().ShouldContain(remedy);
    }

    [Fact]
    public async Task Lists_only_the_caller_s_chats()
    {
        foreach (var (owner, id) in new[] { (subject, "older"), ($"other-{subject}", "foreign"), (subject, "newer") })
            await desk.As(owner)
                .PostAsync($"agents/plain/conversations/{id}/turns?wait=20", new { id = "m", input = new { prompt = $"about {id}" } });

        var list = (await desk.As(subject).GetAsync("agents/plain/chat")).ShouldHave(200);

        list.Json.GetProperty("chats")
            .EnumerateArray()
            .Select(chat => $"{chat.GetProperty("id")}: {chat.GetProperty("title")}")
            .ShouldBe(["newer: about newer", "older: about older"]);
        (await desk.As(subject).GetAsync($"agents/plain/chat?before={list["chats/0/activeAt"]}"))["chats/0/id"].ShouldBe("older");
    }

    [Fact]
    public async Task Regenerates_and_edits_without_the_history_and_the_state_of_the_dropped_turns()
    {
        await LoadAsync("plain");
        await page.DoAsync("send", new { text = "one" });
        var replies = new List<string> { (await page.DoAsync("send", new { text = "history id" })).Messages[^1] };
        replies.Add((await page.DoAsync("regenerate")).Messages[^1]);
        replies.Add((await page.DoAsync("regenerate")).Messages[^1]);
        replies.ShouldBeUnique();
        replies.ShouldAllBe(reply => reply.StartsWith("assistant: 2[one] ", StringComparison.Ordinal));

        (await page.DoAsync("edit", new { text = "history" })).ShouldBeReadyWith("user: history", "assistant: 1[]");

        (await LoadAsync("plain")).ShouldBeReadyWith("user: history", "assistant: 1[]");
    }

    [Theory, InlineData("pay", "has acted"), InlineData(">pay", "has acted"), InlineData("?confirm", "has not ended")]
    public async Task Keeps_a_turn_that_has_acted_or_is_open(string later, string cause)
    {
        await LoadAsync("plain");
        await page.DoAsync("send", new { text = "one" });
        var before = await page.DoAsync("send", new { text = later });

        (await page.DoAsync("edit", new { text = "two" })).Error.ShouldNotBeNull().ShouldMatch($"TURN_KEPT.*{cause}");

        (await LoadAsync("plain")).Parts.ShouldBe(before.Parts);
    }

    [Fact]
    public async Task Keeps_its_turns_if_an_edit_is_refused_at_an_admission_limit()
    {
        await LoadAsync("plain");
        await page.DoAsync("send", new { text = "one" });
        var before = await page.DoAsync("send", new { text = "two" });
        await desk.App.Services.GetRequiredService<AdmissionClient>().SetAsync(AdmissionScope.Caller, $"http:{subject}", "test", runs: 1);
        await Eventually.Until(
            async () => (await desk.As(subject).PostAsync("agents/clerk/runs", new { input = new { @do = "listen" } }))["code"] is not null,
            ApiApplication.Deadline,
            "the limit",
            TestContext.Current.CancellationToken
        );

        (await page.DoAsync("edit", new { text = "three" })).Error.ShouldNotBeNull().ShouldContain("TOO_MANY_RUNS");

        (await LoadAsync("plain")).Parts.ShouldBe(before.Parts);
    }

    [Theory, InlineData("edit"), InlineData("regenerate")]
    public async Task Keeps_its_turns_history_and_state_if_a_host_rejects_their_replacement(string revision)
    {
        await LoadAsync("plain");
        await page.DoAsync("send", new { text = "one" });
        await page.DoAsync("send", new { text = "two" });
        var before = await page.DoAsync("regenerate");

        for (var attempt = 0; attempt < 2; attempt++)
        {
            await LoadAsync("endless");
            (await page.DoAsync(revision, new { text = "lost" })).Error.ShouldNotBeNull().ShouldContain("REJECTED");
            (await LoadAsync("plain")).Parts.ShouldBe(before.Parts);
        }

        (await page.DoAsync("regenerate")).Parts.ShouldBe(before.Parts);
        (await page.DoAsync("send", new { text = "history" })).Messages[^1].ShouldBe("assistant: 3[one,two]");
        (await page.DoAsync("edit", new { text = "history again" })).ShouldBeReadyWith("user: history again", "assistant: 1[] again");
    }

    [Theory, InlineData("operator", true), InlineData("", false)]
    public async Task Names_the_standing_acts_of_a_failed_run_to_staff(string roles, bool isNamed)
    {
        var caller = desk.As(subject, roles);
        var id = (await caller.PostAsync("agents/once/runs?wait=20", new { input = new { prompt = "pay fail" } }))["id"];

        var run = await caller.GetAsync($"runs/{id}");

        (run["status"], run.Text.Contains("These acts stand: call: pay@1 (done)")).ShouldBe(("failed", isNamed));
    }

    private static object[] Files(string mediaType, string url) =>
        [
            new
            {
                type = "file",
                mediaType,
                url,
                filename = "cup.png",
            },
        ];

    private async Task<Guid> RunAsync(string entry) =>
        Guid.Parse((await desk.As(subject).GetAsync($"agents/{entry}/chat/c/messages"))["running"]!);

    private async Task AnswerAsStaffAsync(string entry, string question)
    {
        var run = await RunAsync(entry);
        var asked = (await desk.Runs.WaitForQuestionAsync(run, ApiApplication.Deadline)).ShouldNotBeNull();
        await desk.Runs.AnswerAsync(run, asked.StepId, question, true, "clerk");
    }

    private Task<ChatPage.Shown> LoadAsync(string entry, string roles = "", ChatPage? tab = null, bool resumes = true) =>
        (tab ?? page).DoAsync(
            "load",
            new
            {
                api = $"{desk.Url}agents/{entry}/chat",
                id = "c",
                headers = new { authorization = $"Bearer {ApiApplication.Token(subject, roles)}" },
                resumes,
            }
        );

    public sealed class SecondTab : IDisposable
    {
        internal ChatPage Page { get; } = new();

        public void Dispose() => Page.Dispose();
    }
}
