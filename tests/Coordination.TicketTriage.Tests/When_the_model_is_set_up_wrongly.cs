using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Coordination.TicketTriage.Tests;

/// <summary>The sample as a process, with one ticket that the rules would refund.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class When_the_model_is_set_up_wrongly : IAsyncDisposable
{
    private const string Key = "sk-secret-right";
    private const string Ticket = """
        {"id":"T-1","customer":"ana@mail.example","subject":"Refund","body":"Please refund my order.","receivedAt":"2026-03-02",
         "order":{"id":"A-1","amountCents":1900,"deliveredAt":"2026-03-01"},"chargebacks":0}
        """;

    private readonly string folder = Directory.CreateTempSubdirectory("ticket-triage").FullName;
    private readonly WebApplication server;
    private int calls;
    private int callsWhileLoading;
    private int callsUntilRevoked = int.MaxValue;

    public When_the_model_is_set_up_wrongly()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        server = builder.Build();
        server.Run(async http => await (await AnswerAsync(http.Request)).ExecuteAsync(http));
    }

    [Theory]
    [InlineData("gateway", "tiny", "sk-secret-wrong", "HTTP 401", "Chat__ApiKey")]
    [InlineData("gateway", "tiny", "sk-secret\nwrong", "character", "Chat__ApiKey")]
    [InlineData("gateway", "tinny", Key, "No model tinny", "--chat-model")]
    [InlineData("any-name", "tinny", Key, "tiny:latest", "--chat-model")]
    [InlineData("nothing", "tiny", Key, "Status: 404", "--chat-endpoint")]
    [InlineData("web-page", "tiny", Key, "not a chat completion", "--chat-endpoint")]
    public async Task The_sample_stops_with_the_cause_before_it_pays(string path, string model, string key, string cause, string setting)
    {
        var result = await RunAsync(await StartAsync(path), model, key);

        result.ExitCode.ShouldBe(2, result.Output + result.Errors);
        result.Errors.ShouldContain(cause);
        result.Errors.ShouldContain(setting);
        File.Exists(Path.Combine(folder, "refunds.jsonl")).ShouldBeFalse();
    }

    [Fact]
    public async Task An_address_where_nothing_listens_stops_the_sample()
    {
        using var reserved = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        var result = await RunAsync($"http://{reserved.LocalEndPoint}/v1", "tiny", Key);

        result.ExitCode.ShouldBe(2, result.Output + result.Errors);
        result.Errors.ShouldContain("--chat-endpoint");
        File.Exists(Path.Combine(folder, "refunds.jsonl")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("any-name", "tiny", 1)]
    [InlineData("gateway", "unlisted", 0)]
    public async Task A_name_without_its_tag_an_unlisted_route_and_a_loading_server_are_accepted(string path, string model, int loading)
    {
        callsWhileLoading = loading;

        var result = await RunAsync(await StartAsync(path), model, Key);

        result.ExitCode.ShouldBe(0, result.Output + result.Errors);
        result.Output.ShouldContain("Fallbacks to the rules: 0 of 1 tickets.");
        File.ReadLines(Path.Combine(folder, "refunds.jsonl")).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_key_that_is_revoked_after_the_start_ends_in_exit_code_1_with_the_cause()
    {
        callsUntilRevoked = 1;

        var result = await RunAsync(await StartAsync("gateway"), "tiny", Key);

        result.ExitCode.ShouldBe(1, result.Output + result.Errors);
        result.Errors.ShouldContain("HTTP 401");
        result.Output.ShouldContain("Fallbacks to the rules: 1 of 1 tickets");
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private async Task<string> StartAsync(string path)
    {
        await server.StartAsync();
        return $"{server.Urls.Single()}/{path}";
    }

    private async Task<(int ExitCode, string Output, string Errors)> RunAsync(string endpoint, string model, string key)
    {
        var file = Path.Combine(folder, "tickets.jsonl");
        await File.WriteAllTextAsync(file, Ticket.ReplaceLineEndings(""));
        var result = await SampleProgram.RunToExitAsync(
            folder,
            ["--tickets", file, "--chat-endpoint", endpoint, "--chat-model", model],
            key
        );
        (result.Output + result.Errors).ShouldNotContain("sk-secret");
        return result;
    }

    // Like llama.cpp, the server lists its models without a key. Its errors repeat the key, as those of some gateways do.
    private async Task<Answer> AnswerAsync(HttpRequest request)
    {
        switch (request.Path.Value)
        {
            case "/gateway/models" or "/any-name/models":
                return new(200, """{"data":[{"id":"tiny:latest"}]}""");
            case "/web-page/chat/completions":
                return new(200, "<html></html>");
            case not ("/gateway/chat/completions" or "/any-name/chat/completions"):
                return new(404, "");
        }

        using var body = await JsonDocument.ParseAsync(request.Body);
        var model = body.RootElement.GetProperty("model").GetString();
        var call = Interlocked.Increment(ref calls);
        var prompt = body.RootElement.GetProperty("messages").GetRawText();
        var content =
            prompt.Contains("In which mood", StringComparison.Ordinal) ? """{"mood":"Calm"}"""
            : prompt.Contains("look like fraud", StringComparison.Ordinal) ? """{"suspicion":"None"}"""
            : """{"kind":"Refund"}""";
        var message = new { role = "assistant", content };
        return call <= callsWhileLoading ? Error(503, "Loading model")
            : call > callsUntilRevoked || request.Headers.Authorization != $"Bearer {Key}" ? Error(401, "Wrong key")
            : request.Path == "/gateway/chat/completions" && model is not ("tiny" or "unlisted") ? Error(404, $"No model {model}")
            : new(
                200,
                JsonSerializer.Serialize(
                    new
                    {
                        id = "1",
                        created = 1,
                        model = "tiny:latest",
                        choices = new[] { new { message, finish_reason = "stop" } },
                    }
                )
            );

        Answer Error(int status, string text) =>
            new(status, JsonSerializer.Serialize(new { error = new { message = $"{text} for {request.Headers.Authorization}" } }));
    }

    private sealed record Answer(int Status, string Body)
    {
        public Task ExecuteAsync(HttpContext http)
        {
            (http.Response.StatusCode, http.Response.ContentType) = (Status, "application/json");
            return http.Response.WriteAsync(Body, http.RequestAborted);
        }
    }
}
