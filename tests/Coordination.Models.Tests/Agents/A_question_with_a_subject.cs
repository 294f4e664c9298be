using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Models.Tests.Agents;

public sealed class A_question_with_a_subject
{
    private readonly Mail outbox = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public sealed record Payout(long Cents);

    public interface IMail
    {
        Task<int> RemindAsync(string key, CancellationToken token);
    }

    public static Task<bool> ApproveAsync(Payout payout, IMail mail, AgentContext context, CancellationToken token) =>
        context.AskPersonAsync<bool>(
            "approve",
            new("Pay this claim?")
            {
                Subject = payout,
                Assignee = "adjusters",
                Reminder = (TimeSpan.FromDays(3), _ => context.Effect("remind", EffectClass.Keyed, payout, mail.RemindAsync)),
                Default = (TimeSpan.FromDays(10), false),
            },
            token
        );

    [Theory, InlineData(true), InlineData(false)]
    public async Task Reminds_once_and_gets_its_default_in_a_test(bool isStrict)
    {
        var first = new TestAgentContext { StrictReplay = isStrict };

        var asked = await Should.ThrowAsync<InputRequiredException>(ApproveAsync(new(500), outbox, first, Token));
        var next = await first.NextAttemptWithDefaultAsync();

        (asked.Assignee, asked.Subject?.GetProperty("cents").GetInt32()).ShouldBe(("adjusters", 500));
        (await ApproveAsync(new(500), outbox, next, Token)).ShouldBeFalse();
        outbox.Reminders.ShouldBe(1);
        next.Slept.ShouldBe(TimeSpan.FromDays(10), TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Sends_no_reminder_after_its_answer()
    {
        (await ApproveAsync(new(500), outbox, TestAgentContext.WithAnswer("approve", true), Token)).ShouldBeTrue();

        outbox.Reminders.ShouldBe(0);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Keeps_its_answer_for_a_new_optional_member_but_not_for_another_amount(bool isStrict)
    {
        var first = new TestAgentContext { StrictReplay = isStrict };
        await Should.ThrowAsync<InputRequiredException>(AskAsync(first, new Payout(500)));
        var answered = await first.NextAttemptAsync("approve", true);

        (await AskAsync(answered, new LaterPayout(500))).ShouldBeTrue();
        var again = await Should.ThrowAsync<InputRequiredException>(AskAsync(await answered.NextAttemptAsync(), new Payout(50_000)));

        again.QuestionId.ShouldBe("approve#2");
    }

    [Fact]
    public async Task Is_refused_with_the_cause_if_it_cannot_be_asked()
    {
        var late = new PersonQuestion<bool>("Pay?")
        {
            Reminder = (TimeSpan.FromDays(2), _ => Task.CompletedTask),
            Default = (TimeSpan.FromDays(1), false),
        };

        var order = await Should.ThrowAsync<ArgumentException>(() => new TestAgentContext().AskPersonAsync("approve", late, Token));
        var size = await Should.ThrowAsync<PermanentFailure>(AskAsync(new TestAgentContext(), new string('x', 40_000)));

        order.Message.ShouldContain("Default ends the question");
        size.ReasonCode.ShouldBe(ReasonCode.ContractInvalid);
    }

    [Fact]
    public async Task Is_found_in_its_tree_and_stays_open_through_its_reminder_until_the_host_applies_its_default()
    {
        await using var host = await Embedded.StartAsync(agent: options => options.StrictReplay = true);
        var child = host.Define(async context =>
        {
            var question = new PersonQuestion<string>("Pay?")
            {
                Subject = new Payout(500),
                Assignee = "adjusters",
                Reminder = (TimeSpan.FromMilliseconds(2_100), _ => context.Effect("remind", EffectClass.Keyed, 1, outbox.RemindAsync)),
                Default = (TimeSpan.FromSeconds(3), "no"),
            };
            return await context.AskPersonAsync("approve", question, Token);
        });
        var root = await host.SubmitAsync(async context => (await context.CallAsync<Done>("ask", "agent", child, Token)).Text);

        IReadOnlyList<OpenQuestion> open = [];
        await Eventually.Until(
            async () => (open = await host.Runs.GetTreeQuestionsAsync(root, Token)).Count > 0,
            Embedded.MaxWait,
            "a question"
        );

        (open[0].RootRunId, open[0].Assignee, $"{open[0].Subject}", $"{open[0].DefaultAnswer}").ShouldBe(
            (root, "adjusters", """{"cents":500}""", "no")
        );
        (await host.OutputAsync(root)).ShouldBe("no");
        outbox.Reminders.ShouldBe(1);
    }

    [Fact]
    public async Task Ends_a_reminder_that_still_waits_when_the_default_applies()
    {
        await using var host = await Embedded.StartAsync(agent: options => options.StrictReplay = true);

        var run = await host.SubmitAsync(context =>
            context.AskPersonAsync<string>(
                "approve",
                new("Pay?")
                {
                    Reminder = (TimeSpan.FromMilliseconds(100), token => context.SleepAsync(TimeSpan.FromDays(1), token)),
                    Default = (TimeSpan.FromSeconds(1), "no"),
                },
                Token
            )
        );

        (await host.Runs.WaitAsync(new RunHandle<Done>(run), Embedded.MaxWait, Token)).Value.Text.ShouldBe("no");
    }

    [Fact]
    public async Task Keeps_its_answer_after_a_checkpoint_that_the_replay_saves_again()
    {
        var first = new TestAgentContext { StrictReplay = true };
        await Should.ThrowAsync<InputRequiredException>(KeepAndAskAsync(first));

        (await KeepAndAskAsync(await first.NextAttemptAsync("approve", true))).ShouldBeTrue();

        static async Task<bool> KeepAndAskAsync(AgentContext context)
        {
            var cents = context.Kept("cents", 0);
            if (cents == 0)
                cents = await context.Read("price", 1, _ => Task.FromResult(500));
            await context.KeepAsync("cents", cents);
            return await AskAsync(context, new Payout(cents));
        }
    }

    private static Task<bool> AskAsync(AgentContext context, object subject) =>
        context.AskPersonAsync<bool>("approve", new("Pay?") { Subject = subject }, Token);

    private sealed record LaterPayout(long Cents, string Currency = "EUR");

    private sealed class Mail : IMail
    {
        public int Reminders { get; private set; }

        public Task<int> RemindAsync(string key, CancellationToken token) => Task.FromResult(++Reminders);
    }
}
