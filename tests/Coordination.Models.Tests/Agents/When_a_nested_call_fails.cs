using Coordination.Contracts;
using Coordination.Models.Tests.Replay;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

public sealed class When_a_nested_call_fails
{
    private const string Closed = "The account is closed.";

    private static readonly object DidNotHappen = new { verdict = "did-not-happen" };

    private readonly Shop shop = new();
    private int calls;

    [Theory]
    [InlineData("effect"), InlineData("twice"), InlineData("wrapped"), InlineData("aggregate"), InlineData("parallel")]
    [InlineData("translated"), InlineData("child run"), InlineData("model"), InlineData("itself")]
    public async Task After_a_question_the_model_is_told_and_nobody_is_asked_whether_the_tool_has_acted(string how)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("refund"));
        await using var checker = ScriptedProvider.Start(_ => Reply.Text("""{"name":"ada"}"""));
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            var refund = Shop.Tool(context, "refund", EffectClass.Idempotent, () => RefundAsync(context));
            var loop = context.ToolLoop(provider.Client(WireFormat.OpenAIChat));
            return (await loop.GetResponseAsync("Go.", new ChatOptions { Tools = [refund] })).Text;
        });

        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldContain(Closed);

        async Task RefundAsync(AgentContext context)
        {
            await context.AskPersonAsync<bool>("approve", new("Refund?"));
            try
            {
                await (
                    how switch
                    {
                        "twice" => context.Effect("settle", EffectClass.Idempotent, null, (_, _) => RefuseAsync(context)),
                        "parallel" => (Task)Task.WhenAll(RefuseAsync(context), RefuseAsync(context, "book")),
                        "child run" => context.CallAsync<Done>("pay", "agent", embedded.Define(_ => throw new PermanentFailure(Closed))),
                        "model" => context.Ask<Job>(checker.Client(WireFormat.OpenAIChat), Shop.Prompt, _ => Closed),
                        "itself" => throw new PermanentFailure(Closed),
                        _ => RefuseAsync(context),
                    }
                );
            }
            catch (EffectFailure failure) when (how is "wrapped" or "aggregate" or "translated")
            {
                throw how switch
                {
                    "wrapped" => new InvalidOperationException("The refund has failed.", failure),
                    "aggregate" => new AggregateException(failure, new PermanentFailure("No.")),
                    _ => (Exception)new PermanentFailure(failure.Message),
                };
            }
        }
    }

    [Theory, InlineData(EffectClass.Keyed), InlineData(EffectClass.Probed), InlineData(EffectClass.Irreversible)]
    public async Task A_call_that_may_have_acted_is_in_doubt_until_a_person_says_that_it_has_not(EffectClass effectClass)
    {
        var failure = await ResolveAsync(context =>
            context.Effect(
                new EffectTool("refund", effectClass) { SettleTime = TimeSpan.Zero },
                null,
                (_, _) => RefuseAsync(context),
                (_, _) => Task.FromResult<ProbeAnswer<int>>(new ProbeAnswer<int>.Unknown())
            )
        );

        (failure.Code, failure.Detail, calls).ShouldBe((ReasonCode.NonRetryable, Closed, 1));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task So_is_one_that_has_sent_a_modifying_request(bool isAnswered)
    {
        using var impatient = new CancellationTokenSource();
        await using var target = ScriptedProvider.Start(
            async (_, token) =>
            {
                await (isAnswered ? Task.CompletedTask : Task.WhenAll(impatient.CancelAsync(), Task.Delay(Timeout.Infinite, token)));
                return Reply.Text("Sent.");
            }
        );
        var posts = 0;

        var failure = await ResolveAsync(context =>
            context.Effect(
                "refund",
                EffectClass.Idempotent,
                null,
                async (_, _) =>
                {
                    posts++;
                    var client = target.Client(WireFormat.OpenAIChat);
                    await Shop.SwallowAsync(() => client.GetResponseAsync("Pay.", cancellationToken: impatient.Token), new());
                    await context.Read<int>("account", null, _ => throw new PermanentFailure(Closed, ReasonCode.QualityRejected));
                }
            )
        );

        (failure.Code, posts).ShouldBe((ReasonCode.QualityRejected, 1));
    }

    [Fact]
    public async Task So_is_one_that_throws_an_unknown_exception_instead()
    {
        var failure = await ResolveAsync(context =>
            context.Effect(
                "refund",
                EffectClass.Idempotent,
                null,
                async (_, _) => await Shop.SwallowAsync(() => RefuseAsync(context), 0) > 0 ? 1 : throw new InvalidOperationException()
            )
        );

        failure.Detail.ShouldBe(Closed);
    }

    [Fact]
    public async Task So_is_one_whose_time_limit_has_passed()
    {
        var failure = await ResolveAsync(context =>
            context.Effect(
                "refund",
                EffectClass.Idempotent,
                null,
                (_, outer) =>
                    context.WithTimeoutAsync(
                        "reply",
                        TimeSpan.FromDays(1),
                        token => context.AskPersonAsync<bool>("go", new("Go?"), token),
                        outer
                    )
            )
        );

        failure.Code.ShouldBe(ReasonCode.DeadlineExceeded);
    }

    [Fact]
    public async Task A_refused_message_is_a_certain_failure()
    {
        var refusal = new RunMessageException(MessageRefusal.IdConflict, "The id is taken.");

        var failure = await Should.ThrowAsync<EffectFailure>(
            new TestAgentContext().Effect("notify", EffectClass.Idempotent, null, (_, _) => Task.FromException(refusal))
        );

        failure.Detail.ShouldBe(refusal.Message);
    }

    [Fact]
    public async Task A_stop_before_the_refusal_leaves_it_certain()
    {
        var first = new TestAgentContext { Stops = { StopTarget.Tool("pay") } };
        await Should.ThrowAsync<SuspendSignal>(RefundAsync(first));

        (await Should.ThrowAsync<EffectFailure>(RefundAsync(await first.NextAttemptAsync()))).Detail.ShouldBe(Closed);

        Task RefundAsync(AgentContext context) => context.Effect("refund", EffectClass.Idempotent, null, (_, _) => RefuseAsync(context));
    }

    [Fact]
    public async Task A_transaction_is_rolled_back_and_fails_for_certain()
    {
        await using var services = await Ledger.CreateAsync();
        var context = new TestAgentContext { Services = services };

        var failure = await Should.ThrowAsync<EffectFailure>(context.Transaction<Ledger>("book", null, (_, _) => RefuseAsync(context)));

        (failure.Tool, failure.Detail).ShouldBe(("book@1", Closed));
    }

    [Fact]
    public async Task The_failure_names_the_nested_effects_that_have_happened()
    {
        var context = new TestAgentContext();

        var failure = await Should.ThrowAsync<EffectFailure>(
            context.Effect(
                "settle",
                EffectClass.Idempotent,
                null,
                async (_, _) =>
                {
                    await shop.PayAsync(context, 5);
                    await RefuseAsync(context);
                }
            )
        );

        failure.Detail.ShouldBe($"{Closed} These nested effects have happened: refund@1.");
    }

    /// <summary>Answers the question about the effect in doubt, and returns the failure of the next attempt.</summary>
    private static async Task<EffectFailure> ResolveAsync(Func<AgentContext, Task> agent)
    {
        var first = new TestAgentContext();
        var question = await Should.ThrowAsync<InputRequiredException>(agent(first));
        question.Question.ShouldStartWith("Did refund@1 happen?");
        return await Should.ThrowAsync<EffectFailure>(agent(await first.NextAttemptAsync(question.QuestionId, DidNotHappen)));
    }

    private Task<int> RefuseAsync(AgentContext context, string tool = "pay")
    {
        calls++;
        return context.Effect<int>(tool, EffectClass.Keyed, null, (_, _) => throw new PermanentFailure(Closed));
    }
}
