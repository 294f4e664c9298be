using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Models;

[Trait("tier", "wide")]
public sealed class When_a_program_calls_a_model(ModelHosts hosts) : IClassFixture<ModelHosts>
{
    private const string AiSdk = "typescript ai";

    private static readonly AgentContract<Question, string> Asker = new("asker");
    private static readonly AgentContract<Question, string> Hasty = new("hasty");
    private static readonly AgentContract<Question, string> Impatient = new("impatient");
    private static readonly AgentContract<Question, string[]> Racer = new("racer");
    private static readonly AgentContract<Line, string> Talker = new("talker");
    private static readonly string[] FormatNames = ["chat", "responses", "messages"];

    public static MatrixTheoryData<string, string> Formats => new(SdkNames, FormatNames);

    public static MatrixTheoryData<string, string, bool> Calls => new(SdkNames, FormatNames, [false, true]);

    private static IEnumerable<string> SdkNames => Sdk.Names.Select(row => row.Data).Append(AiSdk);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task It_pays_once_with_the_gateways_key_and_the_transcript_has_the_call(string sdk, string format, bool streams)
    {
        var host = await HostAsync(sdk, _ => Reply.Text("Because it is späť 😀."));

        var (answer, run) = await host.Test.RunToEndAsync(await SubmitAsync(host, new(format, streams)), Token);

        answer.ShouldBe("Because it is späť 😀.");
        var request = host.Requests.ShouldHaveSingleItem();
        request.IsStreamed.ShouldBe(streams);
        request.Headers[format == "messages" ? "x-api-key" : "Authorization"].ShouldEndWith("main-key");
        run.Cost.Own.ShouldBe(new Spend(MicroUsd: 3_000, Tokens: 120, Calls: 1, UnknownCalls: 0, EstimatedCalls: 0));
        var call = (await host.TranscriptAsync(run.RunId)).Where(entry => entry.Call is not null).ShouldHaveSingleItem().Call!;
        call.Prompt.Concat(call.Answer).SelectMany(message => message.Parts).Select(part => part.Text).ShouldBe(["Why?", answer]);
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Cached_tokens_count_as_input_once(string sdk, string format, bool streams)
    {
        var host = await HostAsync(
            sdk,
            _ =>
                Reply.Text("So.") with
                {
                    Usage = new(1_000, 20) { CachedInput = 600, CacheCreation = 300 },
                }
        );

        (await host.Test.RunToEndAsync(await SubmitAsync(host, new(format, streams)), Token)).Run.Cost.Own.Tokens.ShouldBe(1_020);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task A_cancelled_stream_replays_the_words_that_had_arrived(string sdk, string format)
    {
        var (answer, requests) = ("", 0);
        // On a busy machine, the agent's time limit can expire before both words have arrived.
        for (var seconds = 1; seconds <= 9 && answer != "One two"; seconds *= 3)
        {
            var host = await HostAsync(
                sdk,
                _ => Reply.Text("One two three") with { BeforeWord = (index, stop) => Task.Delay(index < 2 ? 0 : Timeout.Infinite, stop) }
            );
            var question = new Question(format, Streams: true, Seconds: seconds);

            var run = await host.Test.Runs.SubmitAsync(Impatient, question, null, plan => plan.Within(TimeSpan.FromDays(1)), Token);

            (answer, requests) = ((await host.Test.RunToEndAsync(run, Token)).Value, host.Requests.Length);
            "One two".ShouldStartWith(answer);
        }

        (answer, requests).ShouldBe(("One two", 1));
    }

    [Theory]
    [InlineData("typescript", "messages")]
    public async Task A_stream_that_the_agent_leaves_replays_its_first_word(string sdk, string format)
    {
        var host = await HostAsync(
            sdk,
            _ => Reply.Text("One two three") with { BeforeWord = (index, stop) => Task.Delay(index < 2 ? 0 : 100, stop) }
        );

        var run = await host.Test.Runs.SubmitAsync(Hasty, new(format, true), null, plan => plan.Within(TimeSpan.FromDays(1)), Token);

        (await host.Test.RunToEndAsync(run, Token)).Value.ShouldBe("One");
        host.Requests.Length.ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Equal_calls_that_race_replay_in_their_order(string sdk, string format, bool streams)
    {
        var host = await HostAsync(sdk, _ => Reply.Text($"It is {Guid.NewGuid()}"));

        var answers = await RaceAsync(host, new(format, streams));

        answers.DistinctBy(answer => answer[2..]).Count().ShouldBe(4);
        host.Requests.Length.ShouldBe(4);
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Its_calls_keep_to_the_limit_of_their_backend(string sdk)
    {
        var (open, overlaps) = (0, 0);
        var host = await HostAsync(
            sdk,
            _ =>
            {
                Interlocked.Add(ref overlaps, Interlocked.Increment(ref open) - 1);
                return Reply.Text("One two") with { BeforeWord = PaceAsync };
            }
        );

        await RaceAsync(host, new("chat", Streams: true, "narrow"));

        (host.Requests.Length, overlaps).ShouldBe((4, 0));

        async Task PaceAsync(int word, CancellationToken stop)
        {
            await Task.Delay(20, stop);
            Interlocked.Add(ref open, -word);
        }
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task A_turn_can_include_the_message_of_one_that_it_has_interrupted(string sdk)
    {
        var host = await HostAsync(sdk, request => Reply.Text(string.Join('+', request.UserTexts)));
        var conversation = host.Test.Runs.Conversation(Talker, "bob");
        await conversation.SendAsync(new("Wait."), "1", cancellationToken: Token);
        await host.Test.AdvanceAsync(TimeSpan.Zero, Token);

        var run = await conversation.SendAsync(new("No."), "2", new() { WhenBusy = WhenBusy.Interrupt }, Token);

        (await host.Test.RunToEndAsync(run, Token)).Value.ShouldBe("bob 2 1 Wait.+No.");
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task It_never_sees_a_rate_limit_or_half_of_a_broken_stream(string sdk, string format)
    {
        var replies = new Queue<Reply>([
            Reply.Error(ProviderError.RateLimited),
            Reply.Text("Half an answer") with
            {
                Breaks = (StreamFault.EarlyEnd, 2),
            },
            Reply.Text("All of it"),
        ]);
        var host = await HostAsync(sdk, _ => replies.Dequeue());

        (await host.Test.RunToEndAsync(await SubmitAsync(host, new(format, Streams: true)), Token)).Value.ShouldBe("All of it");
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task It_can_catch_a_refusal_with_the_providers_code(string sdk, string format, bool streams)
    {
        var host = await HostAsync(sdk, _ => Reply.Error(ProviderError.ContextTooLong));

        var (answer, run) = await host.Test.RunToEndAsync(await SubmitAsync(host, new(format, streams, Catches: true)), Token);

        (answer, run.IsDegraded, host.Requests.Length).ShouldBe(("context_length_exceeded", true, 1));
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task A_fallback_answers_under_its_own_name_and_key(string sdk, string format)
    {
        var host = await HostAsync(
            sdk,
            request => request.Model == "first" ? Reply.Error(ProviderError.QuotaExhausted) : Reply.Text("Me.")
        );

        var (answer, run) = await host.Test.RunToEndAsync(await SubmitAsync(host, new(format, format != "chat", "chain")), Token);

        (answer, run.IsDegraded).ShouldBe(("Me.", true));
        host.Requests[^1].Model.ShouldBe("second");
        host.Requests.ShouldAllBe(request =>
            request.Headers.Values.Any(value => value.EndsWith("main-key")) == (request.Model == "second")
        );
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task A_call_beyond_the_budget_is_not_sent(string sdk)
    {
        var host = await HostAsync(sdk, _ => Reply.Text("Dear."));

        var run = await host.Test.Runs.SubmitAsync(Asker, new("chat", false), null, plan => plan.Budget(usd: 0.001m, strict: true), Token);

        (await Should.ThrowAsync<InvalidOperationException>(() => host.Test.RunToEndAsync(run, Token))).Message.ShouldContain("budget");
        host.Requests.ShouldBeEmpty();
    }

    [Theory, Trait("tier", "wide"), Trait("req", "BKP-11")]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task The_provider_bills_a_key_at_most_its_budget_and_the_held_run_goes_on_next_month(string sdk)
    {
        // A call costs $0.005, so the budget pays for one.
        var host = await HostAsync(sdk, _ => Reply.Text("Dear.") with { Usage = new(0, 50) });
        var (test, budgets) = (host.Test, host.Test.Services.GetRequiredService<BudgetClient>());
        await budgets.SetAsync(
            BudgetScope.Key("default/shop-*"),
            BudgetPeriod.Month,
            "ana",
            usd: 0.009m,
            strict: true,
            cancellationToken: Token
        );

        var (paid, held, other) = (await AskAsync("shop-1"), await AskAsync("shop-1"), await AskAsync("shop-2"));
        await test.RunToEndAsync(paid, Token);
        await test.RunToEndAsync(other, Token);

        string[] statuses = [await StatusAsync(paid), await StatusAsync(held), await StatusAsync(other)];
        statuses.ShouldBe([RunInfo.Completed, RunInfo.Running, RunInfo.Completed]);
        host.Requests.Length.ShouldBe(2);
        await test.AdvanceAsync(TimeSpan.FromDays(32), Token);
        (await StatusAsync(held), host.Requests.Length).ShouldBe((RunInfo.Completed, 3));

        async Task<Guid> AskAsync(string key)
        {
            var run = await test.Runs.SubmitAsync(Asker, new("chat", false), new() { FairnessKey = key }, cancellationToken: Token);
            await test.AdvanceAsync(TimeSpan.Zero, Token);
            return run.RunId;
        }

        async Task<string> StatusAsync(Guid run) => (await test.Runs.GetAsync(run, Token))!.Status;
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task An_unknown_backend_fails_the_run_with_the_variable_to_set(string sdk)
    {
        var host = await HostAsync(sdk, _ => Reply.Text("Unused."));

        var run = await host.Test.RunToEndAsync((await SubmitAsync(host, new("chat", false, "other"))).RunId, Token);

        run.Reason.ShouldBe(ReasonCode.NonRetryable);
        run.Detail.ShouldNotBeNull().ShouldContain("COORDINATION_MODEL_OTHER_URL");
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task A_conversation_keeps_its_items_its_state_and_the_acts_of_a_failed_turn(string sdk)
    {
        var host = await HostAsync(sdk, request => Reply.Text(string.Join('+', request.UserTexts)));
        var conversation = host.Test.Runs.Conversation(Talker, "ann");

        (await SayAsync("Hi.")).Outputs.Values.Single().GetString().ShouldBe("ann 1 1 Hi.");
        (await SayAsync("Fail.")).Status.ShouldBe(RunInfo.Failed);
        (await SayAsync("Again.")).Outputs.Values.Single().GetString().ShouldBe("ann 3 2 Hi.+Fail.+Again.");
        host.Requests[^1].Json["messages"]![0]!.ToJsonString().ShouldBe("""{"role":"user","content":[{"type":"text","text":"Hi."}]}""");
        host.Requests[^1].Json["messages"]![3]!["content"]!.GetValue<string>().ShouldBe("""[Called note with {"page":7}.]""");
        await SayAsync("Forget.");
        (await SayAsync("Bye.")).Outputs.Values.Single().GetString().ShouldBe("ann 5 4 Hi.+Forget.+Bye.");

        async Task<RunInfo> SayAsync(string text) =>
            await host.Test.RunToEndAsync((await conversation.SendAsync(new(text), text, cancellationToken: Token)).RunId, Token);
    }

    private static Task<RunHandle<string>> SubmitAsync(ModelHost host, Question question) =>
        host.Test.Runs.SubmitAsync(Asker, question, null, plan => plan.Within(TimeSpan.FromDays(1)), Token);

    private static async Task<string[]> RaceAsync(ModelHost host, Question question)
    {
        var run = await host.Test.Runs.SubmitAsync(Racer, question, null, plan => plan.Within(TimeSpan.FromDays(1)), Token);
        return (await host.Test.RunToEndAsync(run, Token)).Value;
    }

    private Task<ModelHost> HostAsync(string sdk, Func<ModelRequest, Reply> script) =>
        hosts.OfAsync(sdk == AiSdk ? [.. Sdk.Named("typescript").Models, "ai"] : Sdk.Named(sdk).Models, script);

    private sealed record Line(string Text);

    private sealed record Question(string Format, bool Streams, string Backend = "main", bool Catches = false, int Seconds = 1);
}
