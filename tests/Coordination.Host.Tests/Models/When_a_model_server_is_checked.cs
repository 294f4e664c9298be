using Coordination.Host.CommandLine;
using Coordination.Testing.Providers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Coordination.Host.Tests;

public sealed class When_a_model_server_is_checked
{
    private const string Key = "sk-Zq81mXw04LpT7vRb";
    private const string Prices = """{"house":{"input_cost_per_token":1e-04,"output_cost_per_token":5e-04}}""";

    [Theory]
    [InlineData("openai", "OPENAI_API_KEY")]
    [InlineData("anthropic", "ANTHROPIC_API_KEY")]
    public async Task A_good_server_passes_every_check_and_is_not_asked_again_in_a_replay(string api, string variable)
    {
        await using var provider = ScriptedProvider.Start(Good);
        Dictionary<string, string?> environment = new()
        {
            ["COORDINATION_MODEL_ENDPOINT"] = $"{provider.Endpoint}",
            ["COORDINATION_MODEL"] = "house",
            ["OPENAI_API_KEY"] = "another vendor's",
            [variable] = Key,
        };

        var typed = await Typed.RunAsync(environment, ["models", "check", "--api", api, "--prices", "-", "--json"], Prices);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        typed.Error.ShouldStartWith("Making at most 12 calls to house");
        typed.Error.ShouldContain($"with the key in {variable}");
        Named("ok", typed).ShouldBe(["text", "typed", "tool", "typed-tool", "stream", "replay", "usage", "price"]);
        typed.Json.GetProperty("calls").GetInt32().ShouldBe(7);
        typed.Out.ShouldContain("700 input and 140 output tokens.");
        typed.Out.ShouldContain("The calls cost $0.14.");
        provider.Requests.Count.ShouldBe(7);
        provider.Requests.ShouldAllBe(request => request.Headers.Values.Any(value => value.EndsWith(Key, StringComparison.Ordinal)));
        typed.All.ShouldNotContain(Key);
    }

    [Fact]
    public async Task Each_missing_feature_fails_its_own_check()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.IsStreamed ? Reply.Text("Hello there.") with { Breaks = (StreamFault.EarlyEnd, 1) }
            : request.Tools.Count > 0
                ? Reply.Text("""{"sky":"Clear","isWarm":true}""") with
                {
                    Report = Testing.Providers.UsageReport.Zeros,
                }
            : request.ResponseSchema is null ? Reply.Text("Hello.") with { Report = Testing.Providers.UsageReport.Zeros }
            : Good(request)
        );

        var typed = await CheckAsync($"{provider.Endpoint}", "--json", "--prices", "-");

        typed.ExitCode.ShouldBe(ExitCode.Failed, typed.All);
        Named("failed", typed).ShouldBe(["tool", "typed-tool", "stream", "usage", "price"], typed.All);
        typed.Out.ShouldContain("never called the tool");
        typed.Out.ShouldContain("without a finish reason");
    }

    [Theory]
    [InlineData(401, "refused the key in COORDINATION_MODEL_KEY")]
    [InlineData(404, "Check the model's name")]
    [InlineData(429, "rate limits")]
    [InlineData(307, "follows no redirect")]
    [InlineData(500, "HTTP 500: Bad [hidden] or [hidden] at [hidden]")]
    public async Task A_refusal_ends_the_check_after_one_call_and_shows_no_secret(int status, string expected)
    {
        const string Token = "tokenInThePath0123456789";
        var (builder, calls) = (WebApplication.CreateEmptyBuilder(new()), 0);
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.Run(context =>
        {
            calls++;
            (context.Response.StatusCode, context.Response.Headers.Location) = (status, "/elsewhere");
            return context.Response.WriteAsync(
                $$$"""{"error":{"message":"Bad {{{Key}}} or {{{Key[..10]}}}*** at {{{context.Request.Path}}}"}}"""
            );
        });
        await server.StartAsync();

        var typed = await CheckAsync($"{server.Urls.Single()}/{Token}/v1", "--verbose");

        typed.ExitCode.ShouldBe(ExitCode.Failed, typed.All);
        typed.Out.Split('\n')[0].ShouldContain(expected);
        calls.ShouldBe(1);
        typed.All.ShouldNotContain(Key[..10]);
        typed.All.ShouldNotContain(Token);
    }

    [Fact]
    public async Task A_server_that_hangs_is_given_up()
    {
        await using var provider = ScriptedProvider.Start((_, token) => new TaskCompletionSource<Reply>().Task.WaitAsync(token));

        var typed = await CheckAsync($"{provider.Endpoint}", "--timeout", "1");

        typed.ExitCode.ShouldBe(ExitCode.Failed, typed.All);
        typed.Out.ShouldContain("No complete answer within 1 s.");
        typed.Error.ShouldContain("Made 1 call(s).");
    }

    [Theory]
    [InlineData("", "give --endpoint or set COORDINATION_MODEL_ENDPOINT")]
    [InlineData("localhost:8080", "not an http or https address")]
    [InlineData($"http://me:{Key}@model.invalid/v1", "no user, password, query")]
    [InlineData($"http://model.invalid/v1?key={Key}", "no user, password, query")]
    public async Task An_unusable_endpoint_is_refused_without_being_repeated(string endpoint, string expected)
    {
        var typed = await CheckAsync(endpoint);

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain(expected);
        typed.All.ShouldNotContain(Key);
    }

    private static Reply Good(ModelRequest request) =>
        request is { Tools.Count: > 0, ToolCalls.Count: 0 }
            ? Reply.ToolCall("get_weather", """{"city":"Oslo"}""")
            : Reply.Text("""{"sky":"Cloudy","isWarm":false}""");

    private static Task<Typed> CheckAsync(string endpoint, params string[] more) =>
        Typed.RunAsync(
            new() { ["COORDINATION_MODEL_KEY"] = Key },
            ["models", "check", "--endpoint", endpoint, "--model", "unlisted", .. more],
            Prices
        );

    private static string[] Named(string status, Typed typed) =>
        [
            .. typed
                .Json.GetProperty("checks")
                .EnumerateArray()
                .Where(check => check.GetProperty("status").GetString() == status)
                .Select(check => check.GetProperty("name").GetString()!),
        ];
}
