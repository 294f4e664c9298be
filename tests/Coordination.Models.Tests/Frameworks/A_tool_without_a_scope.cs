using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Frameworks;

public sealed class A_tool_without_a_scope
{
    private static readonly Reply[] Mails = [MailTo("ann"), MailTo("bob")];
    private readonly List<string> mailed = [];

    private AIFunction Mailer => AIFunctionFactory.Create((string to) => mailed.Add(to), "mail");

    [Theory]
    [
        InlineData(EffectClass.Keyed, false, false),
        InlineData(EffectClass.Irreversible, true, false),
        InlineData(EffectClass.Keyed, true, true)
    ]
    public async Task Fails_the_step_before_the_model_is_called_if_a_repeat_could_do_harm(
        EffectClass kind,
        bool isLoop,
        bool isSometimesApproved
    )
    {
        await using var provider = Shop.Provider(Mails);
        var approval = isSometimesApproved ? new ToolApproval((string to) => to == "eve") : null;

        var failure = await Replayed.FailureAsync(context =>
            TalkAsync(context, provider, context.Tool(Mailer, new("mail", kind), approval), isLoop)
        );

        failure.ShouldMatch("'mail' needs a scope.*Scope.*Once");
        provider.Requests.ShouldBeEmpty();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Is_told_apart_by_all_its_arguments_if_it_is_idempotent(bool isLoop)
    {
        await using var provider = Shop.Provider([.. Mails, MailTo("ann")]);

        var run = await Replayed.RunAsync(
            Replayed.ThenAsk(context => TalkAsync(context, provider, context.Tool(Mailer, new("mail", EffectClass.Idempotent)), isLoop))
        );

        mailed.ShouldBe(["ann", "bob", "ann"]);
        run.Warnings.ShouldBeEmpty();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Makes_each_call_if_a_person_approves_all_of_them(bool isMarked)
    {
        await using var provider = Shop.Provider(Mails);

        var run = await Replayed.RunAsync(context =>
        {
            var tool = context.Tool(Mailer, new("mail"), isMarked ? null : new ToolApproval(() => true));
            return TalkAsync(context, provider, isMarked ? new ApprovalRequiredAIFunction(tool) : tool);
        });

        mailed.ShouldBe(["ann", "bob"]);
        (run.Questions, run.Warnings.Count).ShouldBe((2, 0));
    }

    [Fact]
    public async Task Makes_each_call_that_the_agent_s_own_loop_has_approved()
    {
        await using var provider = Shop.Provider(Mails);

        var run = await Replayed.RunAsync(
            Replayed.ThenAsk(async context =>
            {
                var client = context.Model(provider.Client(WireFormat.OpenAIChat)).AsBuilder().UseFunctionInvocation().Build();
                var options = new ChatOptions { Tools = [new ApprovalRequiredAIFunction(context.Tool(Mailer, new("mail")))] };
                List<ChatMessage> messages = [.. Shop.Prompt];
                while (true)
                {
                    var response = await client.GetResponseAsync(messages, options);
                    if (
                        response.Messages.SelectMany(one => one.Contents).OfType<ToolApprovalRequestContent>().ToList() is not [var request]
                    )
                        return response.Text;
                    messages.AddRange([.. response.Messages, new(ChatRole.User, [request.CreateResponse(approved: true)])]);
                }
            })
        );

        mailed.ShouldBe(["ann", "bob"]);
        run.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Fails_the_step_instead_of_dropping_a_call_that_its_approval_has_let_pass()
    {
        await using var provider = Shop.Provider(Mails);

        var failure = await Replayed.FailureAsync(context =>
            TalkAsync(context, provider, context.Tool(Mailer, new("mail"), new ToolApproval(() => false)))
        );

        failure.ShouldMatch("mail@1.*other arguments.*scope");
        mailed.ShouldBe(["ann"]);
    }

    [Theory, InlineData("0.7", true, null), InlineData("0.7", false, "welcome"), InlineData("0.6", false, null)]
    public async Task Is_one_effect_with_Once_or_a_key_or_under_older_defaults(string defaults, bool once, string? key)
    {
        await using var provider = Shop.Provider(Mails);

        var run = await Replayed.RunAsync(
            context => TalkAsync(context, provider, context.Tool(Mailer, new("mail") { Once = once, Key = key })),
            defaults
        );

        run.Output.ShouldContain("IDEMPOTENCY_CONFLICT");
        mailed.ShouldBe(["ann"]);
    }

    [Fact]
    public async Task May_be_offered_if_it_has_no_parameters()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("mail"));
        var function = AIFunctionFactory.Create((CancellationToken _) => mailed.Add("all"), "mail");

        await Replayed.RunAsync(context => TalkAsync(context, provider, context.Tool(function, new("mail"))));

        mailed.ShouldBe(["all"]);
    }

    private static Reply MailTo(string to) => Reply.ToolCall("mail", $$"""{"to":"{{to}}"}""");

    private static async Task<string> TalkAsync(AgentContext context, ScriptedProvider provider, AITool tool, bool isLoop = true) =>
        isLoop
            ? (await context.ToolLoop(provider.Client(WireFormat.OpenAIChat)).GetResponseAsync("Go.", new() { Tools = [tool] })).Text
            : await Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [tool]);
}
