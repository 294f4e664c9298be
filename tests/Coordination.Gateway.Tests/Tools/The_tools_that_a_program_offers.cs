using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Tools;

[Trait("tier", "wide")]
public sealed class The_tools_that_a_program_offers
{
    private static readonly Reply[] TwoMails = [Reply.ToolCall("mail", """{"to":"ann"}"""), Reply.ToolCall("mail", """{"to":"bob"}""")];
    private readonly List<string> mailed = [];

    [Fact]
    public async Task Fail_the_step_before_anything_is_paid_if_one_needs_a_scope()
    {
        await using var host = await BareHost.StartAsync(async agent => $"{await agent.ModelAsync(["mail"], unscoped: ["mail"])}");

        (await host.RunAsync()).Failure.ShouldMatch("'mail' needs a scope.*once");
        host.Provider.Requests.ShouldBeEmpty();
    }

    [Theory, InlineData("0.7", "ping"), InlineData("0.7", "other"), InlineData("0.6", "mail")]
    public async Task Need_no_scope_without_parameters_or_an_offer_or_under_older_defaults(string defaults, string unscoped)
    {
        await using var host = await BareHost.StartAsync(
            async agent => $"{(await agent.ModelAsync(["mail", "ping"], [unscoped])).Member("error") is null}",
            defaults: defaults
        );

        var run = await host.RunAsync();

        run.Output.ShouldBe("True");
        run.Warnings.ShouldBeEmpty();
    }

    [Theory, InlineData("keyed"), InlineData("irreversible")]
    public async Task Fail_the_step_instead_of_dropping_a_call_if_the_program_has_not_named_them_as_unscoped(string kind)
    {
        await using var host = await BareHost.StartAsync(agent => MailAsync(agent, new { name = "mail", @class = kind }), TwoMails);

        (await host.RunAsync()).Failure.ShouldMatch("mail@1.*other arguments.*scope");
        mailed.ShouldBe(["ann"]);
    }

    [Theory, InlineData("0.7", "idempotent", false, 2), InlineData("0.7", "idempotent", true, 1)]
    [InlineData("0.7", "irreversible", true, 1), InlineData("0.6", "idempotent", false, 1), InlineData("0.6", "irreversible", false, 1)]
    public async Task Make_a_call_with_other_arguments_or_mark_the_run(string defaults, string kind, bool once, int mails)
    {
        await using var host = await BareHost.StartAsync(
            agent =>
                MailAsync(
                    agent,
                    new
                    {
                        name = "mail",
                        @class = kind,
                        once,
                    }
                ),
            TwoMails,
            defaults
        );

        var run = await host.RunAsync();

        run.Output!.Contains("IDEMPOTENCY_CONFLICT", StringComparison.Ordinal).ShouldBe(mails == 1);
        (mailed.Count, run.Warnings.Length).ShouldBe((mails, 2 - mails));
    }

    [Theory, InlineData("runs another agent"), InlineData("no prompt follows"), InlineData("returns early")]
    public async Task Are_judged_at_the_first_prompt_whatever_an_unwrapped_one_would_do(string course)
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["mail", "helper"], areWrapped: false);
                mailed.Add("ann");
                for (
                    var prompts = course switch
                    {
                        "runs another agent" => 2,
                        "returns early" => 1,
                        _ => 0,
                    };
                    prompts > 0;
                    prompts--
                )
                    await agent.ModelAsync();
                await agent.ResumeAsync();
                return "";
            },
            [Reply.Of(new ToolCallItem("mail"), new ToolCallItem("helper"))]
        );

        (await host.RunAsync()).Failure.ShouldContain("'mail' would run outside the journal");
        (host.Provider.Requests.Count, mailed.Count).ShouldBe((0, 0));
    }

    private async Task<string> MailAsync(BareAgent agent, object tool)
    {
        var results = "";
        foreach (var to in (string[])["ann", "bob"])
        {
            await agent.ModelAsync(["mail"]);
            results += await agent.ToolAsync(
                tool,
                to,
                () =>
                {
                    mailed.Add(to);
                    return new { value = "sent" };
                }
            );
        }

        await agent.ResumeAsync();
        return results;
    }
}
