using System.Text.Json;
using Coordination.Testing.Providers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Models;

[Collection(nameof(ClientCalls))]
[Trait("tier", "wide")]
public sealed class The_options_of_a_model_client(ModelHosts hosts)
{
    private static readonly Reply Good = Reply.Text("One two");

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Are_refused_by_name_unless_the_backend_allows_them(string sdk)
    {
        var (host, call) = (await hosts.OfAsync(sdk), new ClientCall("chat") { Backend = "main" });
        (ClientCall, string)[] cases =
        [
            (call with { Headers = new() { ["X-Route"] = "secret" } }, "'x-route'. Add it to COORDINATION_MODEL_MAIN_ALLOWED_HEADERS"),
            (call with { Query = new() { ["region"] = "secret" } }, "'region'. Add it to COORDINATION_MODEL_MAIN_ALLOWED_QUERY"),
            (call with { Project = "secret" }, "'openai-project'"),
            (
                call with
                {
                    Headers = new() { ["Authorization"] = "Bearer secret" },
                },
                "Remove the key from the client: the gateway sends that of COORDINATION_MODEL_MAIN_KEY"
            ),
            (call with { Headers = new() { ["Host"] = "secret.invalid" } }, "COORDINATION_MODEL_MAIN_URL"),
            (call with { Route = "azure", Backend = "azure", Model = "other" }, "deployment 'other'"),
        ];
        foreach (var (refused, expected) in cases)
        {
            var (run, requests) = await host.CallAsync(refused, Good);

            run.Detail.ShouldNotBeNull().ShouldContain(expected);
            run.Detail.ShouldNotContain("secret");
            requests.ShouldBeEmpty();
        }
    }

    [Fact]
    public async Task Are_dropped_with_a_warning_under_the_old_defaults()
    {
        var host = await hosts.OfAsync("python", "0.5");
        var call = new ClientCall("chat")
        {
            Backend = "main",
            Project = "p",
            TimeoutMs = 1,
        };

        var outcome = await host.CallAsync(call, Good);

        outcome.Answer.ShouldNotBeNull();
        outcome.Requests.ShouldHaveSingleItem().Headers.ContainsKey("OpenAI-Project").ShouldBeFalse();
        (await JournalAsync(host, outcome)).ShouldSatisfyAllConditions(
            journal => journal.ShouldContain("openai-project"),
            journal => journal.ShouldContain("has ignored the timeout")
        );
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Reach_Azure_OpenAI_and_Gemini_in_their_forms(string sdk)
    {
        var host = await hosts.OfAsync(sdk);
        foreach (var route in (string[])["chat", "azure"])
        {
            var azure = (await host.CallAsync(new(route) { Backend = "azure" }, Good)).Requests.ShouldHaveSingleItem();

            azure.Target.ShouldBe("/openai/deployments/first/chat/completions?api-version=2024-10-21");
            (azure.Headers["api-key"], azure.Headers.ContainsKey("Authorization")).ShouldBe(("azure-key", false));
        }

        var gemini = (await host.CallAsync(new("chat") { Backend = "gemini" }, Good)).Requests.ShouldHaveSingleItem();

        (gemini.Target, gemini.Headers["Authorization"]).ShouldBe(("/v1beta/openai/chat/completions", "Bearer gemini-key"));
    }

    [Fact]
    public async Task Keep_their_secrets_from_the_journal_even_if_the_provider_repeats_them()
    {
        var host = await hosts.OfAsync("typescript");
        var echo = Reply.Error(ProviderError.ModelNotFound) with
        {
            Rewrite = json => json.Replace("first", "proxy-key proxy-secret own+secret"),
        };

        var outcome = await host.CallAsync(
            new("chat")
            {
                Backend = "proxy",
                Headers = new() { ["X-Route"] = "own+secret" },
            },
            echo
        );

        outcome.Requests.ShouldHaveSingleItem().Headers["Proxy-Auth"].ShouldBe("Bearer proxy-secret");
        outcome.Error.ShouldNotBeNull().ShouldContain("[key] [key] [key]");
        (await JournalAsync(host, outcome)).ShouldNotContain("proxy-");
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Repeat_a_request_that_hangs_beyond_the_timeout(string sdk)
    {
        var host = await hosts.OfAsync(sdk);
        await host.CallAsync(new("chat"), Good);

        var outcome = await host.CallAsync(new("chat") { TimeoutMs = 3_000, Catches = false }, new Reply { Hangs = true }, Good);

        outcome.Answer.ShouldNotBeNull().ShouldContain("One two");
    }

    [Theory]
    [MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Give_the_client_s_own_error_after_the_backend_s_timeouts(string sdk)
    {
        var outcome = await (await hosts.OfAsync(sdk)).CallAsync(new("messages") { Backend = "hasty" }, new Reply { Hangs = true });

        outcome.Error.ShouldNotBeNull().ShouldContain("TimeoutError");
        outcome.IsFailure.ShouldBeTrue();
    }

    [Fact]
    public async Task Do_not_gain_stream_options_at_a_server_that_refuses_them()
    {
        var (host, call) = (await hosts.OfAsync("typescript"), new ClientCall("chat", Streams: true) { Backend = "proxy" });
        var refusal = Reply.Error(ProviderError.ModelNotFound) with
        {
            Status = 422,
            Rewrite = json => json.Replace("first", "stream_options"),
        };

        var (first, second) = (await host.CallAsync(call, refusal, Good), await host.CallAsync(call, Good));

        first.Answer.ShouldNotBeNull();
        first.Requests.Concat(second.Requests).Select(request => request.Json.ContainsKey("stream_options")).ShouldBe([true, false, false]);
    }

    private static async Task<string> JournalAsync(ModelHost host, ClientOutcome outcome) =>
        JsonSerializer.Serialize(
            await host.Test.Services.GetRequiredService<JournalReader>().OfRunAsync(outcome.Run.RunId, -1, 1_000, default)
        );
}
