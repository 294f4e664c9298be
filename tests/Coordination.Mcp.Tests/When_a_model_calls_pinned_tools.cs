using System.Text.Json;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Server;

namespace Coordination.Mcp.Tests;

[Trait("tier", "wide")]
public sealed class When_a_model_calls_pinned_tools
{
    private static readonly ToolCallItem ToAda = new("mail_send", """{"to":"ada"}""");
    private static readonly ToolCallItem Status = new("mail_status");

    [Theory, InlineData("stdio"), InlineData("http")]
    public async Task Each_different_write_is_made_once_and_a_replay_needs_no_server(string transport)
    {
        await using var site = await Site.PinnedAsync(transport);
        ToolCallItem[][] turns =
        [
            [ToAda, new("mail_send", """{"to":"bob"}"""), Status],
            [ToAda],
            [Status],
        ];
        await using var provider = Site.Model(turns);
        var (mail, context) = (site.Load(), new TestAgentContext());
        async Task<string[]> TalkAsync(AgentContext attempt, PinnedServer server)
        {
            var loop = attempt.ToolLoop(provider.Client(WireFormat.Anthropic));
            loop.AllowConcurrentInvocation = true;
            return (await loop.GetResponseAsync("Go on.", new ChatOptions { Tools = [.. attempt.McpTools(server)] })).Text.Split('|');
        }

        var told = await TalkAsync(context, mail);
        await mail.DisposeAsync();
        await site.StopHttpAsync();
        site.Touch("broken");

        told[3].ShouldStartWith("This call was not made again");
        told[3].ShouldEndWith(told[0]);
        told[4].ShouldContain("status 4");
        (await TalkAsync(await context.NextAttemptAsync(), site.Load())).ShouldBe(told);
        site.Calls.Count.ShouldBe(4);
        site.Log("sessions").Count.ShouldBe(2, "one for pinning, one for all calls");
    }

    [Fact]
    public async Task An_idempotent_tool_can_set_an_earlier_value_again()
    {
        await using var site = await Site.PinnedAsync();
        var (context, red, blue) = (
            new TestAgentContext(),
            new ToolCallItem("mail_label", """{"color":"red"}"""),
            new ToolCallItem("mail_label", """{"color":"blue"}""")
        );

        await Site.TalkAsync(context, context.McpTools(site.Load()), [red], [blue], [red]);

        site.Calls.Select(call => $"{call["arguments"]!["color"]}").ShouldBe(["red", "blue", "red"]);
    }

    [Fact]
    public async Task A_keyed_tool_gets_the_same_key_after_its_server_died_and_its_scope_stops_a_reworded_call()
    {
        await using var site = await Site.PinnedAsync(send: """{"class":"keyed","keyArgument":"requestId","scope":["to"]}""");
        var context = new TestAgentContext();
        var send = context.McpTool(site.Load(), "send");

        var told = await Site.TalkAsync(
            context,
            [send],
            [new("mail_send", "{}")],
            [new("mail_send", """{"to":"ada","act":"die-once","requestId":"mine"}""")],
            [new("mail_send", """{"to":"ada","text":"again"}""")]
        );

        send.JsonSchema.GetRawText().ShouldNotContain("requestId");
        told[0].ShouldContain("is missing");
        told[1].ShouldBe("survived");
        told[2].ShouldContain(ReasonCode.IdempotencyConflict);
        site.Calls.Count.ShouldBe(2);
        site.Calls.Select(call => $"{call["arguments"]!["requestId"]}").Distinct().ShouldHaveSingleItem().Length.ShouldBe(52);
    }

    [Theory, InlineData("error"), InlineData("invalid")]
    public async Task An_error_of_the_tool_is_a_recorded_result(string act)
    {
        await using var site = await Site.PinnedAsync();
        var (mail, context) = (site.Load(), new TestAgentContext { StrictReplay = false });

        var told = await Site.TalkAsync(
            context,
            context.McpTools(mail),
            [new ToolCallItem("mail_send", $$"""{"to":"x","act":"{{act}}"}""")]
        );
        var replayed = await (await context.NextAttemptAsync()).CallMcpAsync(mail, "send", new { to = "x", act });

        told[0].ShouldStartWith("The tool reported an error.");
        replayed.IsError.ShouldBeTrue();
        replayed.Text.ShouldEndWith("No such address.");
        site.Calls.Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_tool_can_require_an_approval_or_a_decision()
    {
        await using var site = await Site.PinnedAsync();
        site.Set("label", """{"tier":"T1"}""");
        await using var provider = Site.Model([ToAda]);
        var (mail, context) = (site.Load(), new TestAgentContext());
        Task<ChatResponse> TalkAsync(AgentContext attempt) =>
            attempt
                .ToolLoop(provider.Client(WireFormat.OpenAIChat))
                .GetResponseAsync("Go on.", new ChatOptions { Tools = [new ApprovalRequiredAIFunction(attempt.McpTool(mail, "send"))] });

        (await Should.ThrowAsync<EffectFailure>(new TestAgentContext().CallMcpAsync(mail, "label")))
            .Detail.ShouldNotBeNull()
            .ShouldContain("needs a decision");
        var question = await Should.ThrowAsync<InputRequiredException>(TalkAsync(context));

        site.Calls.ShouldBeEmpty();
        (await TalkAsync(await context.NextAttemptAsync(question.QuestionId, true))).Text.ShouldBe("send 1");
    }

    [Fact]
    public async Task A_predicate_decides_which_calls_need_approval()
    {
        await using var site = await Site.PinnedAsync();
        var send = new TestAgentContext().McpTool(site.Load(), "send", new ToolApproval((string to) => to != "ada"));

        await send.InvokeAsync(new() { ["to"] = "ada" });
        await Should.ThrowAsync<InputRequiredException>(send.InvokeAsync(new() { ["to"] = "bob" }).AsTask());

        site.Calls.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Names_fit_every_provider_and_differ_between_servers()
    {
        await using var site = new Site();
        string[] names = ["files.read", "files/read", "files_read", "größe", new('a', 70), new('a', 71)];
        Array.ForEach(names, name => site.AddTool($$$"""{"name":"{{{name}}}","inputSchema":{}}"""));
        await site.McpAsync("pin", "mail", "--", "node", Site.Script);
        await site.McpAsync("pin", "post", "--", "node", Site.Script);
        var context = new TestAgentContext();
        List<AIFunction> tools = [.. context.McpTools(site.Load()), .. context.McpTools(site.Load(name: "post"))];

        await Site.TalkAsync(context, tools, [.. tools.Select(tool => new ToolCallItem(tool.Name, """{"to":"ada"}"""))]);

        tools.Select(tool => tool.Name).Distinct().Count().ShouldBe(18);
        tools.ForEach(tool => tool.Name.ShouldMatch("^[a-zA-Z0-9_-]{1,64}$"));
        names.ShouldAllBe(name => site.Calls.Count(call => $"{call["name"]}" == name) == 2);
    }

    [Fact]
    public async Task An_image_reaches_the_model_as_an_image()
    {
        await using var site = await Site.PinnedAsync();
        await using var provider = Site.Model([new ToolCallItem("mail_status", """{"act":"image"}""")]);
        var context = new TestAgentContext();

        await context
            .ToolLoop(provider.Client(WireFormat.Anthropic))
            .GetResponseAsync("Look.", new ChatOptions { Tools = [.. context.McpTools(site.Load())] });

        provider.Requests[^1].ToolCalls.ShouldHaveSingleItem().Images.ShouldBe(1);
    }

    [Fact]
    public async Task A_server_of_the_official_SDK_without_sessions_is_called()
    {
        await using var site = new Site();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var add = McpServerTool.Create(
            (int a, int b, McpServer server) => new Sum(a + b, server.NegotiatedProtocolVersion),
            new() { Name = "add", UseStructuredContent = true }
        );
        builder.Services.AddMcpServer().WithHttpTransport(http => http.Stateless = true).WithTools([add]);
        await using var app = builder.Build();
        app.MapMcp("/mcp");
        await app.StartAsync();
        (await site.McpAsync("pin", "mail", "--url", $"{app.Urls.Single()}/mcp")).Text.ShouldContain("added add");

        var result = await new TestAgentContext().CallMcpAsync(site.Load(), "add", new { A = 2, B = 3 });

        result.StructuredContent!.Value.Deserialize<Sum>(JsonSerializerOptions.Web).ShouldBe(new Sum(5, "2026-07-28"));
    }

    [Fact]
    public async Task A_unit_test_fakes_the_server_and_a_poll_counts_its_rounds()
    {
        await using var site = await Site.PinnedAsync();
        var (lockFile, calls) = (site.Lock, 0);

        var context = new TestAgentContext();
        var mail = PinnedServer.Fake(lockFile, "mail", (tool, arguments) => McpResult.FromText(++calls < 3 ? "queued" : "delivered"));

        await WaitForDeliveryAsync(mail, "42", context);
        await WaitForDeliveryAsync(mail, "42", await context.NextAttemptAsync());

        calls.ShouldBe(3);
        site.Log("starts").ShouldBeEmpty();
    }

    private static async Task WaitForDeliveryAsync(PinnedServer mail, string id, AgentContext context)
    {
        for (var round = 0; round < 10; round++)
        {
            var status = await context.CallMcpAsync(mail, "status", new { id }, repetition: round);
            if (status.Text == "delivered")
                return;
            await context.SleepAsync(TimeSpan.FromMinutes(1));
        }

        throw new PermanentFailure("The mail was not delivered.");
    }

    private sealed record Sum(int Total, string? Revision);
}
