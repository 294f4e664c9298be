using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Mcp.Tests;

[Trait("tier", "wide")]
public sealed class When_a_server_misbehaves
{
    [Theory]
    [InlineData("stdio", "truncated", "sent a malformed response")]
    [InlineData("stdio", "shapeless", "sent a malformed response")]
    [InlineData("stdio", "deep", "nested more than 30 levels")]
    [InlineData("stdio", "huge", "sent a message of more than")]
    [InlineData("stdio", "task", "started a task")]
    [InlineData("stdio", "input", "asked for sampling, elicitation or roots")]
    [InlineData("stdio", "internal", "answered with JSON-RPC error -32603")]
    [InlineData("http", "truncated", "sent no valid MCP response")]
    [InlineData("http", "huge", "sent a message of more than")]
    [InlineData("http", "die", "closed the connection")]
    public async Task After_sending_a_person_is_asked_and_a_parallel_call_goes_on(string transport, string act, string cause)
    {
        await using var site = await Site.PinnedAsync(transport);
        var mail = site.Load();
        var parallel = new TestAgentContext().CallMcpAsync(mail, "send", new { to = "bob", act = "wait" });
        await Eventually.Until(() => site.Calls.Count == 1, Site.MaxWait, "the parallel call");

        var doubt = await Should.ThrowAsync<InputRequiredException>(
            new TestAgentContext().CallMcpAsync(mail, "send", new { to = "ada", act })
        );
        site.Touch("go");

        doubt.Question.ShouldContain(cause);
        doubt.Question.ShouldNotContain("UNREVIEWED");
        (await parallel).Text.ShouldBe("waited");
        site.Calls.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_server_that_dies_in_a_call_is_restarted_and_the_person_s_result_is_used()
    {
        await using var site = await Site.PinnedAsync();
        var (mail, context, arguments) = (site.Load(), new TestAgentContext(), new { to = "ada", act = "die" });

        var doubt = await Should.ThrowAsync<InputRequiredException>(context.CallMcpAsync(mail, "send", arguments));
        var resumed = await context.NextAttemptAsync(doubt.QuestionId, new { verdict = "happened", result = "sent" });

        doubt.Question.ShouldContain("MCP server 'mail' exited with code 3");
        (await resumed.CallMcpAsync(mail, "send", arguments)).Text.ShouldBe("sent");
        (await resumed.CallMcpAsync(mail, "status")).Text.ShouldBe("status 1");
        site.Calls.Count.ShouldBe(2);
    }

    [Theory, InlineData("stdio"), InlineData("http")]
    public async Task A_call_that_hangs_times_out(string transport)
    {
        await using var site = await Site.PinnedAsync(transport, send: """{"timeoutSeconds":1}""");
        var mail = site.Load();

        var doubt = await Should.ThrowAsync<InputRequiredException>(
            new TestAgentContext().CallMcpAsync(mail, "send", new { to = "ada", act = "hang" })
        );

        doubt.Question.ShouldContain("did not answer in time");
        (await new TestAgentContext().CallMcpAsync(mail, "status")).IsError.ShouldBeFalse();
    }

    [Fact]
    public async Task A_frozen_process_is_replaced()
    {
        await using var site = await Site.PinnedAsync(send: """{"timeoutSeconds":1}""");
        PinnedServerOptions options = null!;
        var mail = site.Load(given => options = given);
        await Should.ThrowAsync<InputRequiredException>(
            new TestAgentContext().CallMcpAsync(mail, "send", new { to = "ada", act = "freeze" })
        );
        // Only the frozen process gets little time.
        options.ConnectTimeout = TimeSpan.FromMilliseconds(100);
        var replaced = new TestAgentContext().CallMcpAsync(mail, "status");
        await Eventually.Until(() => !Site.IsRunning(site.Log("starts")[0]), Site.MaxWait, "the frozen process to be killed");
        options.ConnectTimeout = Site.MaxWait;
        await ((Task)replaced).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        (await new TestAgentContext().CallMcpAsync(mail, "status")).IsError.ShouldBeFalse();
    }

    [Theory]
    [InlineData("stdio", "exited with code 7")]
    [InlineData("http", "does not accept connections")]
    public async Task Before_sending_the_call_fails_without_doubt(string transport, string cause)
    {
        await using var site = await Site.PinnedAsync(transport);
        site.Touch("broken");
        await site.StopHttpAsync();
        var context = new TestAgentContext();

        var failure = await Should.ThrowAsync<EffectFailure>(context.CallMcpAsync(site.Load(), "send", new { to = "ada" }));

        (failure.Code, failure.Detail).ShouldBe((ReasonCode.Degraded, $"MCP server 'mail' {cause}."));
        context.Question.ShouldBeNull();
    }

    [Fact]
    public async Task A_handshake_that_hangs_ends_at_the_connect_timeout()
    {
        await using var site = await Site.PinnedAsync("http");
        site.Touch("stuck");

        var checks = await Task.WhenAll(
                site.McpAsync("check", "--connect-timeout", "0.5"),
                site.McpAsync("pin", "mute", "--connect-timeout", "0.5", "--", "sleep", "600")
            )
            .WaitAsync(Site.MaxWait);

        checks.ShouldAllBe(check => check.ExitCode == 5 && check.Text.Contains("did not answer in time", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_variable_that_is_not_set_is_named()
    {
        await using var site = await Site.PinnedAsync();
        var mail = site.Load(options => options.Variables = _ => null);

        var failure = await Should.ThrowAsync<EffectFailure>(new TestAgentContext().CallMcpAsync(mail, "send", new { to = "ada" }));

        failure.Detail.ShouldBe("MCP server 'mail' needs the variable MAIL_TOKEN, which is not set.");
    }

    [Theory, InlineData(401, false), InlineData(413, false), InlineData(307, true), InlineData(502, true)]
    public async Task Only_a_client_error_of_HTTP_proves_that_nothing_was_done(int status, bool isInDoubt)
    {
        await using var site = await Site.PinnedAsync("http");
        var context = new TestAgentContext();

        var error = await Record.ExceptionAsync(() =>
            context.CallMcpAsync(
                site.Load(),
                "send",
                new
                {
                    to = "ada",
                    act = "status",
                    status,
                }
            )
        );

        (context.Question is not null).ShouldBe(isInDoubt);
        (context.Question?.Question ?? error!.Message).ShouldContain($"answered HTTP {status}");
        site.Log("requests").ShouldAllBe(request => $"{request["url"]}" == "/mcp");
    }

    [Fact]
    public async Task A_forgotten_HTTP_session_is_opened_again()
    {
        await using var site = await Site.PinnedAsync("http");
        var (mail, context) = (site.Load(), new TestAgentContext());
        await context.CallMcpAsync(mail, "status");
        site.Touch("restarted");

        (await context.CallMcpAsync(mail, "send", new { to = "ada" })).Text.ShouldBe("send 2");
    }

    [Theory, InlineData("stdio"), InlineData("http")]
    public async Task It_cannot_make_the_worker_sample_or_elicit(string transport)
    {
        await using var site = await Site.PinnedAsync(transport);

        var result = await new TestAgentContext().CallMcpAsync(site.Load(), "status", new { act = "ask" });

        result.Text.ShouldBe("-32601,-32601,-32601");
        site.Log("sessions").ShouldAllBe(capabilities => capabilities.ToJsonString(null) == "{}");
    }

    [Fact]
    public async Task Its_log_is_bounded_and_redacted_and_it_gets_only_the_variables_of_the_file()
    {
        await using var site = await Site.PinnedAsync();
        Environment.SetEnvironmentVariable("COORDINATION_MCP_TEST_SECRET", "of the worker");
        var log = new Lines();
        var services = new ServiceCollection().AddSingleton<ILogger<PinnedServer>>(log);
        await using (
            var provider = services.AddMcpServers(site.Lock, options => options.Variables = _ => Site.Token).BuildServiceProvider()
        )
        {
            var mail = provider.GetRequiredKeyedService<PinnedServer>("mail");
            (await new TestAgentContext().CallMcpAsync(mail, "status", new { act = "noisy" })).Text.ShouldBe("quiet");
            await Eventually.Until(
                () => log.Any(line => line.Contains("dropped", StringComparison.Ordinal)),
                Site.MaxWait,
                "the limit of the log"
            );
        }

        var start = site.Log("starts").ShouldHaveSingleItem();
        $"{start["env"]!["MAIL_TOKEN"]}".ShouldBe(Site.Token);
        start["env"]!["COORDINATION_MCP_TEST_SECRET"].ShouldBeNull();
        log.Count.ShouldBeLessThan(400);
        log.ShouldAllBe(line => line.Length < 1_100 && !line.Contains(Site.Token, StringComparison.Ordinal));
        await Eventually.Until(() => !Site.IsRunning(start), Site.MaxWait, "the server to end with its worker");
    }

    private sealed class Lines : ConcurrentQueue<string>, ILogger<PinnedServer>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Enqueue(formatter(state, exception));
    }
}
