using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.Agents;

public sealed class When_an_agent_handles_a_failure
{
    private static readonly int[] Six = [1, 2, 3, 4, 5, 6];

    private readonly Shop shop = new();

    [Theory]
    [InlineData("calls"), InlineData("helpers"), InlineData("mixed"), InlineData("rethrowing helpers"), InlineData("throttled")]
    [InlineData("for each"), InlineData("any"), InlineData("each"), InlineData("backoffs"), InlineData("models")]
    public async Task One_declaration_covers_the_parallel_failures_that_await_does_not_show(string how)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("No JSON."));
        // Later defaults keep a backoff from the agent.
        await using var embedded = await Embedded.StartAsync(
            agent: agent => agent.StrictReplay = true,
            defaults: how == "backoffs" ? "0.6" : TestDefaults.Newest
        );
        var run = await embedded.SubmitAsync(async context =>
        {
            try
            {
                await QuotesAsync(context);
            }
            catch (EffectFailure failure)
            {
                context.Missing("quotes", failure);
                await shop.PayAsync(context, 5);
            }

            return $"{await context.AskPersonAsync<bool>("go", new("Go on?"))}";
        });

        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("True");
        (await embedded.EndAsync(run)).Missing.ShouldBe(["step: quotes"]);
        shop.Refunds.ShouldBe([5]);

        async Task QuotesAsync(AgentContext context)
        {
            using var throttle = new SemaphoreSlim(1);
            await (
                how switch
                {
                    "calls" => Task.WhenAll(Six.Select(i => FailAsync(context, i))),
                    "helpers" => Task.WhenAll(Six.Select(i => QuoteAsync(context, i))),
                    "mixed" => Task.WhenAll(QuoteAsync(context, 1), FailAsync(context, 2), StockAsync()),
                    "rethrowing helpers" => Task.WhenAll(Six.Select(RethrowAsync)),
                    "throttled" => Task.WhenAll(Six.Select(AdmitAsync)),
                    "for each" => Parallel.ForEachAsync(
                        Six,
                        new ParallelOptions { MaxDegreeOfParallelism = 6 },
                        async (i, _) => await QuoteAsync(context, i)
                    ),
                    "any" => await Task.WhenAny(Six.Select(i => FailAsync(context, i))),
                    "each" => await Task.WhenEach(Six.Select(i => FailAsync(context, i))).FirstAsync(),
                    "models" => Task.WhenAll(Six[..2].Select(_ => context.Ask<Job>(provider.Client(WireFormat.OpenAIChat), Shop.Prompt))),
                    _ => Task.WhenAll(
                        Six.Select(i =>
                            context.Read<int>(
                                "quote",
                                new { i },
                                _ => throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromHours(1) }
                            )
                        )
                    ),
                }
            );

            async Task<int> StockAsync() => await FailAsync(context, 3, "stock");

            async Task RethrowAsync(int i)
            {
                try
                {
                    await FailAsync(context, i);
                }
                catch (EffectFailure)
                {
                    context.Publish("failed");
                    throw;
                }
            }

            async Task AdmitAsync(int i)
            {
                await throttle.WaitAsync();
                try
                {
                    await FailAsync(context, i);
                }
                finally
                {
                    throttle.Release();
                }
            }
        }
    }

    [Theory]
    [InlineData("before"), InlineData("unawaited before"), InlineData("beside"), InlineData("in the same helper")]
    [InlineData("awaited later"), InlineData("unawaited after")]
    public async Task A_failure_that_it_has_swallowed_still_fails_the_step_with_the_remedy(string when)
    {
        await using var embedded = await Embedded.StartAsync(defaults: "0.5");
        var run = await embedded.SubmitAsync(async context =>
        {
            Task<int> SmsAsync() => FailAsync(context, 0, "sms");

            async Task BothAsync()
            {
                try
                {
                    await SmsAsync();
                }
                catch (EffectFailure) { }

                await FailAsync(context, 1);
            }

            await (when == "before" ? Shop.SwallowAsync(SmsAsync, 0) : Task.CompletedTask);
            await (when == "unawaited before" ? Task.WhenAny(SmsAsync()) : Task.CompletedTask);
            var later = when == "awaited later" ? SmsAsync() : Task.FromResult(0);
            try
            {
                await Task.WhenAll(
                    when == "in the same helper" ? BothAsync() : QuoteAsync(context, 1),
                    QuoteAsync(context, 2),
                    when == "beside" ? Shop.SwallowAsync(SmsAsync, 0) : Task.CompletedTask
                );
            }
            catch (EffectFailure failure)
            {
                context.Missing("quotes", failure);
            }

            await (when == "unawaited after" ? Task.WhenAny(SmsAsync()) : Task.CompletedTask);
            return $"{await Shop.SwallowAsync(() => later, 0)}";
        });

        var end = await embedded.EndAsync(run);

        end.Status.ShouldBe("failed");
        end.Detail!.ShouldMatch(@"^sms@1: NON_RETRYABLE: Down\..*context\.Missing");
    }

    [Fact]
    public async Task A_declaration_without_a_failure_covers_the_loser_of_a_race()
    {
        var declared = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            var quote = context.Read<int>(
                "quote",
                null,
                async _ =>
                {
                    await declared.Task;
                    throw new PermanentFailure("Down.");
                }
            );
            await Task.WhenAny(quote, context.SleepAsync(TimeSpan.Zero));
            context.Missing("a quote");
            declared.SetResult();
            return await shop.PayAsync(context, 5);
        });

        (await embedded.OutputAsync(run)).ShouldBe("paid 5");
    }

    [Fact]
    public async Task A_declaration_inside_an_effect_stands_when_a_replay_skips_the_effect()
    {
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            await context.Effect(
                "offer",
                EffectClass.Idempotent,
                null,
                async (_, _) => context.Missing("a quote", await Should.ThrowAsync<EffectFailure>(FailAsync(context, 1)))
            );
            return $"{await context.AskPersonAsync<bool>("go", new("Go on?"))}";
        });

        await embedded.AnswerAsync(run, true);

        (await embedded.EndAsync(run)).Missing.ShouldBe(["step: a quote"]);
    }

    private static Task<int> FailAsync(AgentContext context, int i, string name = "quote") =>
        context.Read<int>(name, new { i }, _ => throw new PermanentFailure("Down."));

    private static async Task<int> QuoteAsync(AgentContext context, int i) =>
        await context.Read("supplier", new { i }, _ => Task.FromResult(i)) + await FailAsync(context, i);
}
