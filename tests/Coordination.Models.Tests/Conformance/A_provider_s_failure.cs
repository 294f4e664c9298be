using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Conformance;

public sealed class A_provider_s_failure
{
    private static readonly Reply Done = Reply.Text("done");

    public static MatrixTheoryData<Sdk, bool> Clients => new(Sdks.All, Sdks.WholeAndStreamed);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task That_is_transient_is_retried_wherever_it_arrives(bool isStreamed, bool withHandler) =>
        Task.WhenAll(
            from sdk in Sdks.All
            from isInside in (bool[])[false, true]
            // Anthropic and Gemini put an error into a successful response only in a stream.
            where !isInside || isStreamed || sdk is not (Sdk.Anthropic or Sdk.Google)
            select ShouldRecoverAsync(
                sdk,
                isStreamed,
                withHandler,
                Reply.Error(ProviderError.ServerError) with
                {
                    FailsInsideSuccess = isInside,
                }
            )
        );

    [Fact]
    public Task That_is_an_empty_object_or_a_cancelled_response_is_retried() =>
        Task.WhenAll(
            ShouldRecoverAsync(Sdk.Google, false, true, Done with { Edit = answer => answer.AsObject().Clear() }),
            ShouldRecoverAsync(Sdk.OpenAIResponses, false, true, Done with { Edit = answer => answer.AsObject().Clear() }),
            ShouldRecoverAsync(
                Sdk.OpenAIResponses,
                false,
                true,
                Reply.Text("half") with
                {
                    Edit = answer => answer["status"] = "cancelled",
                }
            )
        );

    [Fact]
    public async Task Is_not_erased_by_a_parallel_call_with_other_instructions()
    {
        var failed = new TaskCompletionSource();
        await using var provider = ScriptedProvider.Start(
            async (request, token) =>
            {
                await (request.System == "a" ? Task.CompletedTask : failed.Task.WaitAsync(token));
                return request.System == "a" ? Reply.Error(ProviderError.ContextTooLong) : Done;
            }
        );
        await using var host = await Embedded.StartAsync(defaults: "0.5");

        var run = await host.SubmitAsync(async context =>
        {
            var (first, second) = (Ask("a"), Ask("b"));
            await Shop.SwallowAsync(() => first, null!);
            failed.TrySetResult();
            return (await second).Text;

            Task<ChatResponse> Ask(string instructions) =>
                context.Ask(provider.Chat(Sdk.OpenAIChat), Shop.Prompt, new() { Instructions = instructions });
        });

        (await host.EndAsync(run)).Status.ShouldBe("failed");
    }

    [Fact]
    public async Task That_is_a_rate_limit_is_waited_for_without_counting()
    {
        var refusals = Enumerable.Repeat(Reply.Error(ProviderError.RateLimited, TimeSpan.FromSeconds(1)), 4).ToArray();

        await Task.WhenAll(
            Sdks.All.SelectMany(sdk => Sdks.WholeAndStreamed.Select(isStreamed => ShouldRecoverAsync(sdk, isStreamed, true, refusals)))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task That_is_a_rate_limit_of_Gemini_is_retried_after_the_delay_in_its_body(bool withHandler)
    {
        await using var provider = Sdks.InTurn(Reply.Error(ProviderError.RateLimited, TimeSpan.FromSeconds(3.5)), Done);
        var context = new TestAgentContext();
        var start = context.Now();

        await context.Ask(provider.Chat(Sdk.Google, withHandler: withHandler), Shop.Prompt);

        (context.Now() - start).ShouldBeGreaterThan(TimeSpan.FromSeconds(3));
    }

    [Theory, MemberData(nameof(Clients))]
    public async Task That_is_permanent_ends_the_call_at_once_and_names_its_cause(Sdk sdk, bool isStreamed)
    {
        await using var provider = Sdks.InTurn(Reply.Error(ProviderError.ContextTooLong));

        var failure = await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Model(provider.Chat(sdk)).AskAsync(isStreamed));

        (failure.Code, failure.Detail, provider.Requests.Count).ShouldBe(
            (ReasonCode.NonRetryable, "HTTP 400 (context_length_exceeded).", 1)
        );
    }

    [Theory]
    [InlineData("exceed_context_size_error", "The request is too large.")]
    [InlineData("invalid_request_error", "This model's maximum prompt length is 131072 but the request contains 537812 tokens.")]
    [InlineData(null, "The number of tokens to keep from the initial prompt is greater than the context length.")]
    public void That_is_a_prompt_beyond_the_context_window_has_one_code(string? code, string message) =>
        ProviderErrors.Reported(code, message).Code.ShouldBe("context_length_exceeded");

    [Theory, MemberData(nameof(Clients))]
    public async Task That_is_an_empty_account_goes_to_the_fallback_at_once(Sdk sdk, bool isStreamed)
    {
        ProviderError[] errors = sdk == Sdk.Ollama ? [] : [ProviderError.QuotaExhausted, ProviderError.SpendingLimit];
        Reply[] inside =
            sdk == Sdk.Gateway ? [Reply.Error(ProviderError.PaymentRequired) with { FailsInsideSuccess = true }]
            : sdk == Sdk.OpenAIResponses ? [Reply.Error(ProviderError.QuotaExhausted) with { FailsInsideSuccess = true }]
            : [];
        foreach (var reply in errors.Append(ProviderError.PaymentRequired).Select(error => Reply.Error(error)).Concat(inside))
        {
            await using var provider = Sdks.InTurn(reply);
            await using var fallback = Sdks.InTurn(Done);

            var alone = await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Model(provider.Chat(sdk)).AskAsync(isStreamed));
            var answer = await new TestAgentContext().Model(provider.Chat(sdk).Or(fallback.Chat(Sdk.OpenAIChat))).AskAsync(isStreamed);

            (alone.ProviderCode, answer.Text, provider.Requests.Count).ShouldBe(("insufficient_quota", "done", 2), $"{reply.Failure}");
        }
    }

    [Fact]
    public async Task That_Gemini_reports_for_a_bad_prompt_leaves_the_breaker_closed()
    {
        await using var gemini = Sdks.InTurn([.. Enumerable.Repeat(Reply.Error(ProviderError.ContextTooLong), 8), Done]);
        await using var fallback = Sdks.InTurn(Reply.Text("fallback"));
        await using var host = await Embedded.StartAsync(services => services.AddBackend("gemini"));
        var chain = gemini.Chat(Sdk.Google).AtBackend("gemini").Or(fallback.Chat(Sdk.OpenAIChat));

        for (var i = 0; i < 8; i++)
            (await host.EndAsync(await SubmitAsync())).Status.ShouldBe("failed");

        (await host.OutputAsync(await SubmitAsync())).ShouldBe("done");

        Task<Guid> SubmitAsync() => host.SubmitAsync(async context => (await context.Ask(chain, Shop.Prompt)).Text);
    }

    [Theory]
    [InlineData(ProviderError.ContextTooLong, FailureClass.Permanent)]
    [InlineData(ProviderError.QuotaExhausted, FailureClass.Permanent)]
    [InlineData(ProviderError.RateLimited, FailureClass.Transient)]
    public async Task That_Google_s_SDK_throws_outside_the_journal_is_classified_by_its_status(ProviderError error, string expected)
    {
        await using var provider = Sdks.InTurn(Reply.Error(error));

        var thrown = await Should.ThrowAsync<HttpRequestException>(provider.Chat(Sdk.Google).AskAsync(isStreamed: false));

        FailureClassifier.Classify(thrown, new AgentOptions()).Class.ShouldBe(expected);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task That_Gemini_reports_as_a_blocked_prompt_or_a_malformed_call_is_no_answer(bool isStreamed)
    {
        await using var blocking = Sdks.InTurn(Reply.Filtered());
        await using var stumbling = Sdks.InTurn(new Reply { Finish = Finish.MalformedCall }, Done);

        var blocked = await new TestAgentContext().Model(blocking.Chat(Sdk.Google)).AskAsync(isStreamed);
        var typed = await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Ask<Done>(blocking.Chat(Sdk.Google), Shop.Prompt));
        var retried = await new TestAgentContext().Model(stumbling.Chat(Sdk.Google)).AskAsync(isStreamed);

        (blocked.FinishReason, typed.ProviderCode, blocking.Requests.Count).ShouldBe((ChatFinishReason.ContentFilter, "content_filter", 2));
        retried.Text.ShouldBe("done");
    }

    private static async Task ShouldRecoverAsync(Sdk sdk, bool isStreamed, bool withHandler, params Reply[] failures)
    {
        await using var provider = Sdks.InTurn([.. failures, Done]);

        var answer = await new TestAgentContext().Model(provider.Chat(sdk, withHandler: withHandler)).AskAsync(isStreamed);

        (answer.Text, provider.Requests.Count).ShouldBe(("done", failures.Length + 1), $"{sdk}");
    }
}
