using Coordination.Testing;
using Stripe;

namespace Coordination.Workers.Tests.Http;

/// <summary>Stripe's library draws a random key for each request, retries on its own, and has exceptions of its own.</summary>
public sealed class An_effect_that_uses_Stripe
{
    private static HttpClient Client(bool hasHandler) => hasHandler ? new(new EffectHttpHandler(new SocketsHttpHandler())) : new();

    [Theory]
    [InlineData(true, TestDefaults.Newest, Fate.LosesAnswer, 0), InlineData(false, TestDefaults.Newest, Fate.LosesAnswer, 0)]
    [InlineData(true, TestDefaults.Newest, Fate.LosesBody, 1), InlineData(false, TestDefaults.Newest, Fate.LosesBody, 1)]
    [InlineData(true, TestDefaults.Newest, Fate.ActsAndFails, 1)]
    [InlineData(true, "0.6", Fate.LosesAnswer, 0), InlineData(false, "0.5", Fate.LosesAnswer, 0)]
    public async Task Charges_once_if_the_answer_is_lost(bool hasHandler, string defaults, Fate fate, int retries)
    {
        using var provider = new Provider(fate);
        using var http = Client(hasHandler);
        var trial = new Trial(EffectClass.Keyed, defaults);

        (await trial.RunAsync(token => provider.ChargeAsync(http, token, retries: retries))).ShouldBe(Trial.Done);

        (provider.Keys.Count, provider.Acts.Count, trial.Marks.Count).ShouldBe((2, 1, 0));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Makes_two_equal_charges_once_each_across_a_suspension(bool hasHandler)
    {
        using var provider = new Provider();
        using var http = Client(hasHandler);
        var trial = new Trial(EffectClass.Keyed);
        async Task ChargeAsync(CancellationToken token)
        {
            await provider.ChargeAsync(http, token);
            await provider.ChargeAsync(http, token);
            await trial.Context.CallAsync("child", Plan.Named("child").Step("a", "other", new { }), token);
        }

        await trial.RunAsync(ChargeAsync);
        trial.Context.IsSuspended.ShouldBeTrue();
        await trial.NextAttemptAsync();
        trial.Context.Runs["child"] = TestAgentContext.Completed("a", "done");

        (await trial.RunAsync(ChargeAsync)).ShouldBe(Trial.Done, trial.Question);
        (provider.Keys.Count, provider.Acts.Count).ShouldBe((4, 2));
    }

    [Theory]
    [InlineData(true, TestDefaults.Newest, Trial.InDoubt, 1), InlineData(false, TestDefaults.Newest, Trial.InDoubt, 1)]
    [InlineData(true, "0.6", Trial.Done, 2)]
    public async Task Does_not_charge_another_amount_unnoticed_after_a_lost_answer(
        bool hasHandler,
        string defaults,
        string end,
        int charges
    )
    {
        using var provider = new Provider(Fate.LosesAnswer);
        using var http = Client(hasHandler);
        var trial = new Trial(EffectClass.Keyed, defaults);

        (await trial.RunAsync(token => provider.ChargeAsync(http, token, cents: 100 + trial.Calls))).ShouldBe(end);

        provider.Acts.Count.ShouldBe(charges);
        (trial.Question ?? trial.Marks.Single()).ShouldContain("matches none that an earlier call has sent");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Sends_the_keys_that_its_author_has_chosen(bool hasHandler)
    {
        using var provider = new Provider(Fate.Succeeds, Fate.LosesAnswer);
        using var http = Client(hasHandler);
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(async token =>
        {
            foreach (var key in (string[])(trial.Calls == 1 ? ["may", "june"] : ["june", "may"]))
                await provider.ChargeAsync(http, token, key);
        });

        (end, provider.Acts.Count).ShouldBe((Trial.Done, 2));
        provider.Keys.ShouldBe(["may", "june", "june", "may"]);
    }

    [Fact]
    public async Task May_pass_its_key_to_two_charges()
    {
        using var provider = new Provider(Fate.Succeeds, Fate.LosesAnswer);
        using var http = Client(hasHandler: true);
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(async token =>
        {
            await provider.ChargeAsync(http, token, trial.Key, cents: 1);
            await provider.ChargeAsync(http, token, trial.Key, cents: 2);
        });

        (end, provider.Acts.Count).ShouldBe((Trial.Done, 2));
        provider.Keys.ShouldBe([trial.Key, $"{trial.Key}-2", trial.Key, $"{trial.Key}-2"]);
    }

    [Theory]
    [InlineData(true, EffectClass.Keyed), InlineData(false, EffectClass.Keyed)]
    [InlineData(true, EffectClass.Irreversible), InlineData(false, EffectClass.Irreversible)]
    public async Task Fails_at_once_if_the_card_is_declined(bool hasHandler, EffectClass effectClass)
    {
        using var provider = new Provider(Fate.Declined);
        using var http = Client(hasHandler);
        var trial = new Trial(effectClass);

        (await trial.RunAsync(token => provider.ChargeAsync(http, token, retries: 2))).ShouldBe(Trial.Failed);

        provider.Keys.Count.ShouldBe(1);
        trial.Error!.InnerException.ShouldBeOfType<StripeException>().Message.ShouldBe("Declined.");
    }

    [Theory, InlineData(EffectClass.Keyed, Trial.Failed, 2), InlineData(EffectClass.Irreversible, Trial.InDoubt, 1)]
    public async Task Ends_by_its_class_after_a_rate_limit_and_a_decline_that_it_reports_in_its_own_words(
        EffectClass effectClass,
        string expected,
        int requests
    )
    {
        using var provider = new Provider(Fate.Limited, Fate.Declined);
        using var http = Client(hasHandler: true);

        var end = await new Trial(effectClass).RunAsync(async token =>
        {
            await Record.ExceptionAsync(() => provider.ChargeAsync(http, token));
            throw new InvalidOperationException("The card does not work.");
        });

        (end, provider.Keys.Count).ShouldBe((expected, requests));
    }

    [Fact]
    public async Task Is_in_doubt_after_an_exception_without_a_request_and_names_the_remedy()
    {
        var trial = new Trial(EffectClass.Irreversible);

        (await trial.RunAsync(_ => Task.FromResult(new string('a', -trial.Calls)))).ShouldBe(Trial.InDoubt);

        trial.Question!.ShouldContain("throw PermanentFailure");
    }

    [Theory, InlineData(Fate.LosesAnswer, 1), InlineData(Fate.Succeeds, 2)]
    public async Task Is_in_doubt_after_a_refusal_if_another_request_was_not_refused(Fate first, int charges)
    {
        using var provider = new Provider(first, Fate.Unauthorized, Fate.Unauthorized, Fate.Unauthorized);
        using var http = Client(hasHandler: true);

        var end = await new Trial(EffectClass.Keyed).RunAsync(async token =>
        {
            for (var charge = 1; charge <= charges; charge++)
                await provider.ChargeAsync(http, token, cents: charge);
        });

        end.ShouldBe(Trial.InDoubt);
    }

    [Fact]
    public async Task Tries_a_declined_card_anew_if_the_agent_calls_it_again()
    {
        using var provider = new Provider(Fate.Declined);
        using var http = Client(hasHandler: true);
        var trial = new Trial(EffectClass.Keyed);

        (await trial.RunAsync(token => provider.ChargeAsync(http, token))).ShouldBe(Trial.Failed);
        (await trial.RunAsync(token => provider.ChargeAsync(http, token))).ShouldBe(Trial.Done);
    }

    [Theory, InlineData(true, Fate.LosesBody), InlineData(false, Fate.LosesBody), InlineData(false, Fate.LosesAnswer)]
    public async Task Is_not_retried_by_the_library_if_it_is_irreversible(bool hasHandler, Fate fate)
    {
        using var provider = new Provider(fate) { IgnoresKeys = true };
        using var http = Client(hasHandler);

        var end = await new Trial(EffectClass.Irreversible).RunAsync(token => provider.ChargeAsync(http, token, retries: 1));

        (end, provider.Acts.Count).ShouldBe((Trial.InDoubt, 1));
    }
}
