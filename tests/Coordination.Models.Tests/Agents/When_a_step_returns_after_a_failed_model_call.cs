using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.Agents;

public sealed class When_a_step_returns_after_a_failed_model_call
{
    private const string Mark = "returned after a model call had failed";
    private readonly Shop shop = new();

    [Theory]
    [InlineData("nothing"), InlineData("a value"), InlineData("a checkpoint"), InlineData("a rejected answer"), InlineData("a function")]
    public async Task The_run_lists_it_as_missing_and_is_marked_if_no_call_has_followed(string what)
    {
        var (missing, isMarked) = await RunAsync(what);

        missing.ShouldHaveSingleItem().ShouldStartWith("step: a model's answer: ");
        isMarked.ShouldBeTrue();
    }

    [Theory, InlineData("an effect"), InlineData("a read"), InlineData("a model"), InlineData("a question"), InlineData("a failed effect")]
    public async Task A_later_call_shows_that_the_agent_has_handled_it(string what)
    {
        var (missing, isMarked) = await RunAsync(what);

        missing.ShouldBeEmpty();
        isMarked.ShouldBeFalse();
    }

    [Fact]
    public async Task A_declaration_is_listed_in_its_place()
    {
        var (missing, isMarked) = await RunAsync("a declaration");

        missing.ShouldBe(["step: the summary"]);
        isMarked.ShouldBeFalse();
    }

    [Fact]
    public async Task Older_defaults_only_mark_the_run()
    {
        var (missing, isMarked) = await RunAsync("nothing", "0.6");

        missing.ShouldBeEmpty();
        isMarked.ShouldBeTrue();
    }

    private async Task<(IReadOnlyList<string> Missing, bool IsMarked)> RunAsync(string what, string defaults = TestDefaults.Newest)
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.UserTexts[0] == "Long." ? Reply.Error(ProviderError.ContextTooLong) : Reply.Text("No JSON.")
        );
        await using var embedded = await Embedded.StartAsync(defaults: defaults);
        var model = provider.Client(WireFormat.OpenAIChat);
        var run = await embedded.SubmitAsync(async context =>
        {
            if (what != "a function")
                return await SwallowAsync(context);
            var text = await context.Effect(Shop.Refund, new { cents = 1 }, (_, _) => SwallowAsync(context));
            await context.AskPersonAsync<bool>("go", new("Go on?"));
            return text;
        });
        if (what is "a question" or "a function")
            await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("One moment.");
        var details = await embedded.JournalAsync(run, "detail");
        return ((await embedded.EndAsync(run)).Missing, details.Any(detail => detail.Contains(Mark, StringComparison.Ordinal)));

        async Task<string> SwallowAsync(AgentContext context)
        {
            try
            {
                await (
                    what == "a rejected answer" ? (Task)context.Ask<Job>(model, Shop.Prompt) : Shop.TalkAsync(context, model, [], "Long.")
                );
            }
            catch (EffectFailure failure)
            {
                await FollowAsync(context, failure);
            }

            return "One moment.";
        }

        async Task FollowAsync(AgentContext context, EffectFailure failure)
        {
            if (what == "a value")
                context.Now();
            if (what == "a declaration")
                context.Missing("the summary", failure);
            await (
                what switch
                {
                    "a checkpoint" => context.KeepAsync("stage", 1),
                    "an effect" => shop.PayAsync(context, 5),
                    "a failed effect" => Should.ThrowAsync<EffectFailure>(
                        context.Effect<int>(Shop.Refund, new { cents = 5 }, (_, _) => throw new PermanentFailure("Declined."))
                    ),
                    "a read" => context.Read("stock", new { }, _ => Task.FromResult(1)),
                    "a model" => Shop.TalkAsync(context, model, [], "Short."),
                    "a question" => context.AskPersonAsync<bool>("go", new("Go on?")),
                    _ => Task.CompletedTask,
                }
            );
        }
    }
}
