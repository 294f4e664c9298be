using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Tools;

[Trait("tier", "wide")]
public sealed class A_framework_s_approval
{
    private static readonly object Mail = new { name = "mail", @class = "irreversible" };
    private readonly List<string> mailed = [];

    [Theory, InlineData(false), InlineData(true)]
    public async Task Is_one_question_for_each_call_whatever_ids_the_framework_invents(bool suspends)
    {
        string[] recipients = ["ann", "ann", "bob", "ann"];
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["mail"]);
                List<bool> answers = [];
                foreach (var to in recipients)
                    answers.Add(await agent.ApproveAsync("mail", to));
                foreach (var to in recipients.Where((_, index) => answers[index]))
                    await agent.ToolAsync(Mail, to, () => Send(to));
                await agent.ResumeAsync();
                return string.Join(' ', answers);
            },
            [Reply.Of(recipients.Select(CallTo))],
            suspends: suspends
        );

        var run = await host.RunAsync(false, true, true, true);

        run.Output.ShouldBe("False True True True");
        mailed.ShouldBe(["ann", "bob", "ann"], "an approval identifies a call that has no scope");
        run.Questions.Select(question => question.QuestionId).ShouldBeUnique();
        run.Questions.ShouldAllBe(question => question.QuestionId.StartsWith("approval:"));
        run.Questions[1].Question.ShouldBe("""May the agent call mail with {"to":"ann"} again (call 2)?""");
        run.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Does_not_replace_the_tool_s_own_approval()
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["mail"]);
                await agent.ApproveAsync("mail", "ann");
                return $"{await agent.ToolAsync(Mail, "ann", () => Send("ann"), new { needed = true, assignee = "legal" })}";
            },
            [Reply.Of(CallTo("ann"))]
        );

        var run = await host.RunAsync(true, false);

        run.Questions.Select(question => question.Assignee).ShouldBe([null, "legal"]);
        mailed.ShouldBeEmpty();
    }

    [Fact]
    public async Task Needs_arguments_that_are_an_object()
    {
        await using var host = await BareHost.StartAsync(async agent =>
        {
            agent.Scope.Add("approve", new { name = "mail", args = "ann" });
            return (await agent.Scope.NextAsync()).Value("error").Text("message");
        });

        (await host.RunAsync()).Output.ShouldBe("'args' must be an object.");
    }

    private static ToolCallItem CallTo(string to) => new("mail", $$"""{"to":"{{to}}"}""");

    private object Send(string to)
    {
        mailed.Add(to);
        return new { value = "sent" };
    }
}
