using System.Diagnostics;
using A2A;
using static Coordination.Api.Tests.A2ACaller;

namespace Coordination.Api.Tests;

public sealed class An_A2A_agent(Shop shop)
{
    private const string Support = "agents/support/a2a/";

    private readonly string subject = $"{Guid.NewGuid():N}";

    [Theory, InlineData("a2a/"), InlineData("a2a")]
    public async Task Has_a_card_with_or_without_the_last_slash(string end)
    {
        using var caller = Caller();

        var card = await new A2ACardResolver(new Uri($"{shop.Url}agents/support/{end}"), caller.Http).GetAgentCardAsync();

        var served = card.SupportedInterfaces.ShouldHaveSingleItem();
        (card.Name, served.Url, served.ProtocolBinding, served.ProtocolVersion).ShouldBe(("support", shop.Url + Support, "JSONRPC", "1.0"));
        card.SecuritySchemes!["bearer"].HttpAuthSecurityScheme!.Scheme.ShouldBe("Bearer");
    }

    [Fact]
    public async Task Is_closed_without_the_token_or_the_role()
    {
        (await new ApiClient(shop.Url, null).GetAsync($"{Support}.well-known/agent-card.json")).ShouldHave(401);
        (await new ApiClient(shop.Url, null).PostAsync(Support, "{}")).ShouldHave(401);
        (await shop.As(subject).GetAsync("agents/staff/a2a/.well-known/agent-card.json")).ShouldBeRefused(403, "FORBIDDEN");
        (await shop.As(subject).PostAsync("agents/staff/a2a/", "{}")).ShouldBeRefused(403, "FORBIDDEN");
    }

    [Fact]
    public async Task Answers_the_request_of_the_guide()
    {
        const string Request = """
            {"jsonrpc": "2.0", "id": 1, "method": "SendMessage", "params": {"message":
              {"messageId": "m1", "role": "ROLE_USER", "parts": [{"text": "Hello"}]}}}
            """;

        var reply = (await shop.As(subject).PostAsync(Support, Request, ("A2A-Version", "1.0"))).ShouldHave(200);

        (reply["id"], reply["result/task/artifacts/0/parts/0/text"]).ShouldBe(("1", "You said: Hello"));
        (await shop.As(subject).PostAsync(Support, Request)).Text.ShouldBe(reply.Text);
        (await shop.As(subject).PostAsync(Support, Request.Replace("Hello", "Bye")))["error/code"].ShouldBe("-32602");
        (await shop.As(subject).PostAsync(Support, Request, ("A2A-Version", "2.0")))["error/code"].ShouldBe("-32009");
    }

    [Fact]
    public async Task Completes_a_task_with_a_question_for_the_dotnet_client()
    {
        using var caller = Caller();

        var (task, text) = await caller.StreamAsync(Say("ask confirm"));
        (task.Status.Message!.Parts[0].Text, text).ShouldBe(("May I pay?", "You said: "));
        QuestionOf(task).GetProperty("schema").GetProperty("type").GetString().ShouldBe("boolean");
        await RefusedAsync(A2AErrorCode.InvalidParams, caller.StreamAsync(Answer(task, "no boolean")));
        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(Answer(task, true, "another context")));
        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(Data(new { answer = true }, task: task.Id)));
        var end = await caller.StreamAsync(Answer(task, true, task.ContextId), text);

        (end.Task.Status.State, end.Text).ShouldBe((TaskState.Completed, "You said: True"));
        ReplyOf(await caller.GetAsync(task.Id)).ShouldBe(end.Text);
        await RefusedAsync(A2AErrorCode.UnsupportedOperation, caller.SendAsync(Answer(task, true)));
        await RefusedAsync(A2AErrorCode.UnsupportedOperation, caller.SubscribeAsync(task.Id));
        await RefusedAsync(A2AErrorCode.TaskNotCancelable, caller.CancelAsync(task.Id));
    }

    [Fact, Trait("tier", "ci")]
    public async Task Completes_a_task_with_a_question_for_the_JavaScript_client()
    {
        var script = Path.Combine(ManualBlock.Root, "tests", "Coordination.Api.Tests", "clients", "a2a.mjs");
        string[] arguments = [script, shop.Url + Support, $"Bearer {ApiApplication.Token(subject)}"];
        using var node = Process.Start(
            new ProcessStartInfo("node", arguments)
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        try
        {
            var output = await Task.WhenAll(node.StandardOutput.ReadToEndAsync(), node.StandardError.ReadToEndAsync())
                .WaitAsync(ApiApplication.Deadline);

            output[0].ShouldNotBeEmpty(output[1]);
            JsonSerializer
                .Deserialize<string[]>(output[0])
                .ShouldBe([
                    "TASK_STATE_INPUT_REQUIRED: You said: ",
                    "TASK_STATE_INPUT_REQUIRED: You said: ",
                    "TASK_STATE_COMPLETED: You said: True",
                    "TASK_STATE_COMPLETED: You said: True",
                    "TASK_NOT_CANCELABLE",
                    "UNSUPPORTED_OPERATION",
                ]);
        }
        finally
        {
            node.Kill();
        }
    }

    [Fact]
    public async Task Queues_the_tasks_of_a_context_and_cancels_one()
    {
        const string Hostile = "two\n\ndata: {\"error\": 1}\r\n\u2028<script>";
        using var caller = Caller();
        var first = await caller.SendAsync(Say("ask confirm", "a/b"));
        var message = Say(Hostile, "a/b");
        message.Configuration = new() { ReturnImmediately = true };

        var second = await caller.SendAsync(message);
        (second.Status.State, second.ContextId).ShouldBe((TaskState.Submitted, "a/b"));
        (await caller.CancelAsync(first.Id)).Status.State.ShouldBe(TaskState.Canceled);

        (await caller.StreamAsync(message)).Text.ShouldBe($"You said: {Hostile}");
        (await caller.CancelAsync(first.Id)).Status.State.ShouldBe(TaskState.Canceled);
    }

    [Fact]
    public async Task Hides_a_question_that_the_caller_may_not_answer()
    {
        using var staff = new A2ACaller(shop, "support", subject, "approver");
        using var caller = Caller();
        var task = await staff.SendAsync(Say("ask staff"));

        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(Answer(task, true)));

        var seen = (await caller.GetAsync(task.Id)).Status;
        (seen.State, seen.Message).ShouldBe((TaskState.Working, null));
    }

    [Fact]
    public async Task Without_conversations_takes_a_data_part()
    {
        using var caller = Caller("clerk");
        var order = Data(new { @do = "delegate" });

        var (task, _) = await caller.StreamAsync(order);
        (await caller.SendAsync(order)).Id.ShouldBe(task.Id);

        (await caller.StreamAsync(Answer(task, true, task.ContextId))).Text.ShouldBe("True");
        await RefusedAsync(A2AErrorCode.ContentTypeNotSupported, caller.SendAsync(Say("ask")));
        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(Data(new { @do = 1 })));
        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(Data(new { @do = "ask" }, "context")));
        var failed = (await caller.SendAsync(Data(new { @do = "fail" }))).Status;
        failed.State.ShouldBe(TaskState.Failed);
        failed.Message!.Parts[0].Text!.ShouldNotContain("ledger");
    }

    [Fact]
    public async Task Without_chat_replies_with_a_data_part()
    {
        using var caller = Caller("desk");

        var task = await caller.SendAsync(Data(new { prompt = "Hello" }));

        task.Artifacts![0].Parts[0].Data!.Value.GetProperty("text").GetString().ShouldBe("You said: Hello");
    }

    [Theory, InlineData("support"), InlineData("desk"), InlineData("clerk")]
    public async Task Shows_a_task_to_no_other_caller_tenant_or_entry(string agent)
    {
        using var owner = Caller(agent);
        var task = await owner.SendAsync(agent == "clerk" ? Data(new { @do = "ask" }) : Data(new { prompt = "ask confirm" }));
        using var otherCaller = new A2ACaller(shop, agent, $"other-{subject}", "approver,operator");
        using var otherTenant = new A2ACaller(shop, agent, subject, "approver,operator", "globex");
        using var otherEntry = Caller(
            agent == "clerk" ? "closed"
            : agent == "desk" ? "support"
            : "desk"
        );
        var unknown = await RefusedAsync(A2AErrorCode.TaskNotFound, owner.GetAsync($"{Guid.NewGuid()}"));

        foreach (var other in new[] { otherCaller, otherTenant, otherEntry })
        {
            Task[] calls =
            [
                other.GetAsync(task.Id),
                other.CancelAsync(task.Id),
                other.SubscribeAsync(task.Id),
                other.SendAsync(Answer(task, false)),
                other.SendAsync(Answer(task, false, task.ContextId)),
                other.StreamAsync(Answer(task, false, task.ContextId)),
            ];
            foreach (var call in calls)
                (await RefusedAsync(A2AErrorCode.TaskNotFound, call)).Message.ShouldBe(unknown.Message);
        }

        (await owner.SendAsync(Answer(task, true)))
            .Artifacts![0]
            .Parts.Select(part => $"{part.Text}{part.Data}")
            .Single()
            .ShouldContain("True");
    }

    [Theory, InlineData("other-", "acme"), InlineData("", "globex")]
    public async Task Shares_no_context_with_another_caller_or_tenant(string prefix, string tenant)
    {
        using var owner = Caller();
        using var other = new A2ACaller(shop, "support", prefix + subject, tenants: tenant);
        var message = Say("ask confirm", "context");
        var task = await owner.SendAsync(message);

        // In the owner's conversation, these would queue behind its question.
        ReplyOf(await other.SendAsync(Say("one", task.ContextId))).ShouldBe("You said: one");
        (await other.StreamAsync(Say("two", task.ContextId))).Text.ShouldBe("You said: two");

        (await other.SendAsync(message)).Id.ShouldNotBe(task.Id);
    }

    [Theory]
    [InlineData("{", -32700)]
    [InlineData("[]", -32600)]
    [InlineData("""{"jsonrpc": "2.0", "method": "GetTask"}""", -32600)]
    [InlineData("""{"jsonrpc": "2.0", "id": {}, "method": "GetTask"}""", -32600)]
    public async Task Refuses_what_is_no_request(string body, int code)
    {
        var reply = (await shop.As(subject).PostAsync(Support, body)).ShouldHave(200);

        (reply["error/code"], reply.Json.GetProperty("id").ValueKind).ShouldBe(($"{code}", JsonValueKind.Null));
    }

    [Theory]
    [InlineData("Other", "{}", -32601)]
    [InlineData("message/send", "{}", -32009)]
    [InlineData("ListTasks", """{"pageSize": 0}""", -32602)]
    [InlineData("ListTasks", """{"pageToken": "x"}""", -32602)]
    [InlineData("ListTasks", """{"status": "DONE"}""", -32602)]
    [InlineData("GetTask", """{"id": "x", "historyLength": -1}""", -32602)]
    [InlineData("GetExtendedAgentCard", "{}", -32004)]
    [InlineData("CreateTaskPushNotificationConfig", "{}", -32003)]
    [InlineData("GetTask", """{"id": "x"}""", -32001)]
    [InlineData("SendMessage", "7", -32602)]
    [InlineData("SendMessage", """{"configuration": {"taskPushNotificationConfig": {}}}""", -32003)]
    [InlineData("SendMessage", """{"message": {"messageId": "m", "role": "ROLE_AGENT", "parts": [{"text": "a"}]}}""", -32602)]
    [InlineData("SendMessage", """{"message": {"messageId": "m", "role": "ROLE_USER", "parts": []}}""", -32602)]
    [InlineData("SendMessage", """{"message": {"messageId": "m", "role": "ROLE_USER", "parts": [{"raw": "AA=="}]}}""", -32005)]
    [InlineData("SendMessage", """{"message": {"messageId": "m", "role": "ROLE_USER", "parts": [{"text": "a"}, {"data": {}}]}}""", -32602)]
    [InlineData("SendMessage", """{"message": {"messageId": "\n", "role": "ROLE_USER", "parts": [{"text": "a"}]}}""", -32602)]
    [InlineData("SendMessage", """{"message": {"messageId": "m", "taskId": 1, "role": "ROLE_USER", "parts": [{"text": "a"}]}}""", -32602)]
    public async Task Refuses_what_it_does_not_serve(string method, string parameters, int code)
    {
        var request = new
        {
            jsonrpc = "2.0",
            id = "r",
            method,
            @params = JsonElement.Parse(parameters),
        };

        var reply = (await shop.As(subject).PostAsync(Support, request)).ShouldHave(200);

        (reply["id"], reply["error/code"]).ShouldBe(("r", $"{code}"), reply.Text);
        (await shop.QueryAsync($"SELECT name FROM coord_v1_runs WHERE requester = 'http:{subject}'")).ShouldBeEmpty();
    }

    private A2ACaller Caller(string agent = "support") => new(shop, agent, subject);
}
