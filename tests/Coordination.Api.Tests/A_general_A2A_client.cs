using A2A;
using static Coordination.Api.Tests.A2ACaller;

namespace Coordination.Api.Tests;

/// <summary>A client that knows only the specification of A2A 1.0, whose sections the tests name.</summary>
public sealed class A_general_A2A_client(ChatApplication desk)
{
    private const string Route = "agents/plain/a2a/";

    private readonly string subject = $"{Guid.NewGuid():N}";

    [Fact]
    public async Task Answers_in_text_as_in_section_6_3_and_a_repeat_answers_no_later_question()
    {
        using var caller = Caller("plain");
        var task = await caller.SendAsync(Say("?confirm-name ?confirm"));
        var name = Reply(task, "yes");

        await caller.SendAsync(name);
        (await caller.SendAsync(name)).Status.State.ShouldBe(TaskState.InputRequired);
        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(Reply(task, "perhaps")));

        ReplyOf(await caller.SendAsync(Reply(task, "No."))).ShouldBe("yes no");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Gets_past_an_open_question_with_only_the_context(bool streams)
    {
        using var caller = Caller("plain");
        var first = await caller.SendAsync(Say("refund ?confirm"));
        var next = Say("history", first.ContextId);

        (streams ? (await caller.StreamAsync(next)).Text : ReplyOf(await caller.SendAsync(next))).ShouldBe("1[refund ?confirm]");

        (await caller.GetAsync(first.Id)).Status.State.ShouldBe(TaskState.Canceled);
    }

    [Fact]
    public async Task Sends_the_returned_context_to_an_agent_without_conversations_as_in_section_3_4_3()
    {
        using var caller = Caller("once");
        var first = await caller.SendAsync(Data(new { prompt = "one" }));
        await caller.SendAsync(Data(new { prompt = "other" }));

        var second = await caller.SendAsync(Data(new { prompt = "two" }, first.ContextId));

        second.ContextId.ShouldBe(first.ContextId);
        (await caller.Client.ListTasksAsync(new() { ContextId = first.ContextId }))
            .Tasks.Select(task => task.Id)
            .ShouldBe([second.Id, first.Id]);
    }

    [Fact]
    public async Task Lists_its_tasks_by_state_and_page_as_in_section_3_1_4()
    {
        using var caller = Caller("plain");
        using var other = new A2ACaller(desk, "plain", $"other-{subject}");
        await other.SendAsync(Say("foreign"));
        List<AgentTask> sent =
        [
            await caller.SendAsync(Say("one")),
            await caller.SendAsync(Say("fail")),
            await caller.SendAsync(Say("?confirm")),
        ];

        var first = await caller.Client.ListTasksAsync(new() { PageSize = 2 });
        var last = await caller.Client.ListTasksAsync(
            new()
            {
                PageSize = 2,
                PageToken = first.NextPageToken,
                IncludeArtifacts = true,
            }
        );
        var asking = await caller.Client.ListTasksAsync(new() { Status = TaskState.InputRequired });

        first
            .Tasks.Concat(last.Tasks)
            .Select(task => (task.Id, task.ContextId, task.Status.State))
            .ShouldBe(sent.Select(task => (task.Id, task.ContextId, task.Status.State)).Reverse());
        (first.TotalSize, last.NextPageToken, ReplyOf(last.Tasks[0])).ShouldBe((3, "", "one"));
        asking.Tasks.ShouldHaveSingleItem().Id.ShouldBe(sent[2].Id);
    }

    [Fact]
    public async Task Is_refused_a_blocking_call_that_cannot_wait_as_in_section_3_2_2()
    {
        var (limit, owner) = ((WaitLimit)desk.App.Services.GetService(typeof(WaitLimit))!, new Caller(null!, $"http:{subject}", null));
        using var all = limit.TryTake(owner, weight: limit.Max);
        var message = new
        {
            messageId = "m",
            role = "ROLE_USER",
            parts = new[] { new { text = "one" } },
        };

        (await desk.As(subject).PostAsync(Route, Call("SendMessage", new { message }))).ShouldBeRefused(429, "BUSY");

        (await desk.As(subject).PostAsync(Route, Call("ListTasks", new { })))["result/totalSize"].ShouldBe("0");
    }

    [Fact]
    public async Task Names_its_version_in_the_query_as_in_section_3_6() =>
        (await desk.As(subject).PostAsync($"{Route}?A2A-Version=2.0", Call("ListTasks", new { })))["error/code"].ShouldBe("-32009");

    [Fact]
    public async Task Gets_a_refused_subscription_as_an_error_with_its_reason()
    {
        var reply = await desk.As(subject)
            .PostAsync(Route, Call("SubscribeToTask", new { id = "x" }), ("A2A-Version", "1.0"), ("User-Agent", "client/1.0"));

        (reply.ContentType, reply["error/code"], reply["error/data/0/reason"]).ShouldBe(("application/json", "-32001", "TASK_NOT_FOUND"));
    }

    [Fact]
    public async Task Can_cache_the_card()
    {
        var card = await desk.As(subject).GetAsync($"{Route}.well-known/agent-card.json");

        card.Header("Cache-Control").ShouldNotBeNull().ShouldContain("max-age");
        (
            await desk.As(subject).SendAsync("GET", $"{Route}.well-known/agent-card.json", null, ("If-None-Match", card.Header("ETag")!))
        ).ShouldHave(304);
    }

    private static object Call(string method, object parameters) =>
        new
        {
            jsonrpc = "2.0",
            id = 1,
            method,
            @params = parameters,
        };

    private static SendMessageRequest Reply(AgentTask task, string text)
    {
        var request = Say(text);
        request.Message.TaskId = task.Id;
        return request;
    }

    private A2ACaller Caller(string agent) => new(desk, agent, subject);
}
