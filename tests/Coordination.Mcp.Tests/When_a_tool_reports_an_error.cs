using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Mcp.Tests;

public sealed class When_a_tool_reports_an_error
{
    private const string NotDone = """{"errorMeansNotDone":true}""";
    private static readonly ToolCallItem Send = new("mail_send", """{"to":"ada","act":"unless-labelled"}""");
    private static readonly ToolCallItem Label = new("mail_label");

    [Theory]
    [InlineData("{}", "send,label")]
    [InlineData(NotDone, "send,label,send")]
    public async Task It_is_called_again_only_if_the_lock_file_says_that_nothing_was_done(string settings, string calls)
    {
        await using var site = await Site.PinnedAsync(send: settings);
        var context = new TestAgentContext();

        var told = await Site.TalkAsync(context, context.McpTools(site.Load()), [Send], [Label], [Send], [Send]);
        var replay = await context.NextAttemptAsync();
        (await Site.TalkAsync(replay, replay.McpTools(site.Load()), [Send], [Label], [Send], [Send])).ShouldBe(told);

        told[0].ShouldContain("No label.");
        NamesOf(site).ShouldBe(calls);
    }

    [Fact]
    public async Task A_corrected_call_takes_over_the_scope()
    {
        await using var site = await Site.PinnedAsync(send: """{"errorMeansNotDone":true,"scope":["to"]}""");
        var context = new TestAgentContext();

        var told = await Site.TalkAsync(
            context,
            context.McpTools(site.Load()),
            [Send],
            [new("mail_send", """{"to":"ada","text":"a"}""")],
            [new("mail_send", """{"to":"ada","text":"b"}""")]
        );

        told[2].ShouldContain("IDEMPOTENCY_CONFLICT");
        site.Calls.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData("send")]
    [InlineData("status")]
    public async Task A_model_repeats_it_three_times_until_another_write_intervenes(string tool)
    {
        await using var site = await Site.PinnedAsync(send: tool == "send" ? NotDone : null);
        var context = new TestAgentContext();
        var eight = Enumerable.Repeat<ToolCallItem[]>([new($"mail_{tool}", """{"to":"ada","act":"error"}""")], 8);

        await Site.TalkAsync(context, context.McpTools(site.Load()), [.. eight, [Label], .. eight]);

        NamesOf(site).ShouldBe($"{tool},{tool},{tool},label,{tool},{tool},{tool}");
    }

    [Fact]
    public async Task Two_refused_writes_do_not_renew_each_other()
    {
        await using var site = await Site.PinnedAsync(send: NotDone);
        var context = new TestAgentContext();
        var turns = Enumerable.Range(0, 10).Select(turn => (ToolCallItem[])[new("mail_send", $$"""{"to":"{{turn % 2}}","act":"error"}""")]);

        await Site.TalkAsync(context, context.McpTools(site.Load()), [.. turns]);

        site.Calls.Count.ShouldBe(6);
    }

    [Theory, InlineData("0.6", 1), InlineData(Testing.TestDefaults.Newest, 2)]
    public async Task An_agent_s_own_code_can_call_it_again_and_reads_what_it_has_written(string defaults, int reads)
    {
        await using var site = await Site.PinnedAsync(send: NotDone);
        var (context, mail, send) = (
            new TestAgentContext { Defaults = defaults },
            site.Load(),
            new { to = "ada", act = "unless-labelled" }
        );

        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            (await context.CallMcpAsync(mail, "status")).Text.ShouldBe("status 1");
            (await context.CallMcpAsync(mail, "status")).Text.ShouldBe($"status {reads}");
            (await Should.ThrowAsync<EffectFailure>(context.CallMcpAsync(mail, "send", send))).Message.ShouldContain("No label.");
            await context.CallMcpAsync(mail, "label");
            (await context.CallMcpAsync(mail, "send", send)).Text.ShouldBe("sent");
            (await context.CallMcpAsync(mail, "status")).Text.ShouldBe($"status {reads + 4}");
        }

        site.Calls.Count.ShouldBe(reads + 4);
    }

    [Theory, InlineData("{}"), InlineData(NotDone)]
    public async Task An_equal_write_after_a_success_fails_the_step_and_names_the_option_that_repeats_it(string settings)
    {
        await using var site = await Site.PinnedAsync(send: settings);
        var (context, mail) = (new TestAgentContext { Defaults = Testing.TestDefaults.Newest }, site.Load());
        await context.CallMcpAsync(mail, "send", new { to = "ada" });
        await context.CallMcpAsync(mail, "send", new { to = "ada" }, repetition: 1);

        var failure = await Should.ThrowAsync<PermanentFailure>(() => context.CallMcpAsync(mail, "send", new { to = "ada" }));

        failure.Message.ShouldContain("its own number as repetition");
        site.Calls.Count.ShouldBe(2);
    }

    private static string NamesOf(Site site) => string.Join(',', site.Calls.Select(call => call["name"]));
}
