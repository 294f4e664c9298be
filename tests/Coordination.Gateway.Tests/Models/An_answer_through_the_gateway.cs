using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

[Collection(nameof(ClientCalls))]
[Trait("tier", "wide")]
public sealed class An_answer_through_the_gateway(ModelHosts hosts)
{
    private static readonly Reply Good = Reply.Text("One two three");
    private static readonly Reply Runaway = Good with { BeforeWord = (index, stop) => Task.Delay(index < 2 ? 0 : Timeout.Infinite, stop) };
    private static readonly Reply Valid = Reply.Text("""{"cents":4900}""");

    [Theory]
    [InlineData(StreamEnding.KeptOpen)]
    [InlineData(StreamEnding.Cut)]
    public async Task Is_paid_once_however_its_connection_ends(StreamEnding ending)
    {
        var outcome = await (await hosts.OfAsync("typescript")).CallAsync(new("chat", Streams: true), Good with { Ending = ending });

        (outcome.Requests.Length, outcome.Run.Cost.Own.Tokens).ShouldBe((1, 120));
    }

    [Fact]
    public async Task Is_incomplete_until_each_choice_has_finished()
    {
        var call = new ClientCall("chat", Streams: true) { Body = new() { ["n"] = 2 } };

        var outcome = await (await hosts.OfAsync("typescript")).CallAsync(
            call,
            Good with
            {
                Ending = StreamEnding.WithoutTerminator,
            },
            Good
        );

        (outcome.Run.Status, outcome.Requests.Length).ShouldBe((RunInfo.Completed, 2));
    }

    [Theory]
    [InlineData("reasoning")]
    [InlineData("novel")]
    public async Task Is_live_whatever_its_deltas_are_called(string name)
    {
        var reply = Runaway with { Rewrite = json => json.Replace("\"content\"", $"\"{name}\"") };

        var outcome = await (await hosts.OfAsync("typescript")).CallAsync(new("chat", Streams: true) { StopsAt = "two" }, reply);

        outcome.Answer.ShouldNotBeNull().ShouldContain(name);
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Is_closed_when_the_agent_returns(string sdk)
    {
        var plan = Plan.Named("leaving").Step("call", "leaver", new ClientCall("chat", Streams: true));

        var (run, requests) = await (await hosts.OfAsync(sdk)).RunAsync(plan, Runaway);

        (run.Status, requests.Length, run.Cost.Own.UnknownCalls).ShouldBe((RunInfo.Completed, 1, 1));
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task That_is_an_error_keeps_its_class_outside_a_read_and_its_code_in_the_run(string sdk)
    {
        var (host, refusal) = (await hosts.OfAsync(sdk), Reply.Error(ProviderError.ContextTooLong));

        (await host.CallAsync(new("chat") { IsNested = true }, refusal)).Error.ShouldNotBeNull().ShouldContain("BadRequestError");

        var (run, _) = await host.CallAsync(new("chat") { Catches = false }, refusal);
        run.Detail.ShouldNotBeNull().ShouldContain("HTTP 400 (context_length_exceeded)");
    }

    [Fact]
    public async Task That_is_a_long_error_keeps_its_members()
    {
        var refusal = Reply.Error(ProviderError.ContextTooLong) with
        {
            Rewrite = json => json.Replace("\"message\":\"", $"\"message\":\"{new string('x', 9_000)}"),
        };

        var outcome = await (await hosts.OfAsync("python")).CallAsync(new("chat"), refusal);

        outcome.Error.ShouldNotBeNull().ShouldContain("'code': 'context_length_exceeded'");
    }

    [Fact]
    public async Task Of_an_unknown_backend_is_a_recorded_failure()
    {
        var host = await hosts.OfAsync("python");

        var (run, _) = await host.CallAsync(new("chat") { Backend = "opne" }, Good);

        run.Detail.ShouldNotBeNull().ShouldContain("no model backend 'opne'");
        (await host.TranscriptAsync(run.RunId)).ShouldNotBeEmpty();
    }

    [Fact]
    public async Task That_is_an_error_is_not_requested_again_by_the_AI_SDK_s_retries()
    {
        var call = new ClientCall("chat")
        {
            UsesAiSdk = true,
            Retries = 2,
            Catches = false,
        };

        var (run, requests) = await (await hosts.OfAsync("typescript")).CallAsync(call, Reply.Error(ProviderError.QuotaExhausted));

        requests.Length.ShouldBe(1);
        run.Detail.ShouldNotBeNull().ShouldContain("insufficient_quota");
    }

    [Theory]
    [InlineData("python", "chat", "Sure!", false)]
    [InlineData("python", "responses", """{"cents":"many"}""", false)]
    [InlineData("python", "messages", "{}", false)]
    [InlineData("typescript", "chat", """{"cents":"many"}""", false)]
    [InlineData("typescript", "responses", "", false)]
    [InlineData("typescript", "messages", "Sure!", false)]
    [InlineData("typescript", "chat", "Sure thing!", true)]
    public async Task That_does_not_fit_its_schema_is_repaired(string sdk, string route, string garbage, bool streams)
    {
        var call = new ClientCall(route, streams) { Parses = true, UsesAiSdk = streams };

        var outcome = await (await hosts.OfAsync(sdk)).CallAsync(call, Reply.Text(garbage), Valid);

        outcome.Answer.ShouldNotBeNull().ShouldContain("4900");
        outcome.Answer.ShouldNotContain("Sure");
        outcome.Requests.Select(request => request.UserTexts.Count).ShouldBe([1, 2]);
        outcome.Requests[1].UserTexts[1].ShouldStartWith("This answer was refused:");
    }

    [Fact]
    public async Task That_is_still_wrong_after_a_repair_yields_to_the_fallback_or_fails()
    {
        var (host, call) = (await hosts.OfAsync("typescript"), new ClientCall("chat") { Parses = true });

        (await host.CallAsync(call, Good, Good, Valid)).Run.Reason.ShouldBe(ReasonCode.QualityRejected);

        var outcome = await host.CallAsync(call with { Backend = "chain" }, Good, Good, Valid);
        (outcome.Requests[2].Model, outcome.Requests[2].UserTexts.Count, outcome.Run.IsDegraded).ShouldBe(("second", 1, true));
    }

    [Theory]
    [InlineData(TestDefaults.Newest, Finish.Refused)]
    [InlineData(TestDefaults.Newest, Finish.Truncated)]
    [InlineData("0.5", Finish.Complete)]
    public async Task Is_left_to_the_client_if_it_is_a_refusal_or_truncated_and_under_the_old_defaults(string defaults, Finish finish)
    {
        var host = await hosts.OfAsync("python", defaults);

        (await host.CallAsync(new("chat") { Parses = true }, Good with { Finish = finish }, Valid)).Requests.Length.ShouldBe(1);
    }
}
