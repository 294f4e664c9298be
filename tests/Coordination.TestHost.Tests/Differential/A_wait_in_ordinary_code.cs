using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Polly;
using Polly.CircuitBreaker;

namespace Coordination.TestHost.Tests.Differential;

public sealed class A_wait_in_ordinary_code
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> calls = new();

    [Theory]
    [InlineData("0.6", "withdraw deposit refund deposit")]
    [InlineData(TestDefaults.Newest, "withdraw deposit deposit")]
    public async Task Does_not_reach_the_compensation_of_a_saga_if_it_is_a_backoff(string defaults, string expected)
    {
        var run = await ScriptedRun.OfAsync((_, context, _) => TransferAsync(context, TimeSpan.FromSeconds(7)), defaults);

        (run.Status, string.Join(' ', calls)).ShouldBe((RunInfo.Completed, expected));
    }

    [Fact]
    public async Task Suspends_a_test_context_for_a_backoff_whose_time_the_next_attempt_skips()
    {
        var context = new TestAgentContext();

        (await Record.ExceptionAsync(() => TransferAsync(context, Hour))).ShouldNotBeNull().Message.ShouldContain("backoff");
        context.IsSuspended.ShouldBeTrue();
        await TransferAsync(await context.NextAttemptAsync(), Hour);

        calls.ShouldBe(["withdraw", "deposit", "deposit"]);
    }

    [Fact]
    public async Task Ends_at_a_time_limit_that_passes_during_a_backoff()
    {
        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                var started = context.Now();
                await Should.ThrowAsync<TimeoutException>(
                    context.WithTimeoutAsync("pay", Hour, _ => Act(context, "card", Busy(20 * Hour)), token)
                );
                await Act(context, "wallet");
                return $"{(context.Now() - started).Hours}";
            }
        );

        (run.Result, string.Join(' ', calls)).ShouldBe(("1", "card wallet"));
        (run.Run.EndedAt - TimeProvider.System.GetUtcNow()).ShouldNotBeNull().ShouldBeLessThan(2 * Hour);
    }

    [Fact]
    public async Task Is_not_needed_for_the_backoff_of_a_read_that_has_lost_a_race()
    {
        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                await Task.WhenAny(context.Read("slow", null, _ => Call("slow", Busy(20 * Hour))), context.SleepAsync(Hour, token));
                return "done";
            }
        );

        (run.Result, string.Join(' ', calls)).ShouldBe(("done", "slow"));
    }

    [Fact]
    public async Task Stays_cancelled_in_a_retry_once_the_agent_has_compensated()
    {
        var run = await ScriptedRun.OfAsync(
            async (_, context, _) =>
            {
                using var limit = new CancellationTokenSource();
                if (context.Attempt > 1)
                    limit.CancelAfter(TimeSpan.FromSeconds(1));
                try
                {
                    await context.Model(new SlowAtFirst(calls, limit)).GetResponseAsync("Deposit?", cancellationToken: limit.Token);
                    return await Act(context, "deposit");
                }
                catch
                {
                    await Act(context, "refund");
                    throw;
                }
            }
        );

        (run.Status, string.Join(' ', calls)).ShouldBe((RunInfo.Failed, "model refund"));
    }

    [Theory, InlineData("a question"), InlineData("a sleep"), InlineData("a backoff")]
    public async Task Is_no_failure_to_a_circuit_breaker(string wait)
    {
        var state = new CircuitBreakerStateProvider();
        var breaker = new ResiliencePipelineBuilder()
            .AddCircuitBreaker(
                new()
                {
                    MinimumThroughput = 2,
                    FailureRatio = 0.5,
                    BreakDuration = Hour,
                    StateProvider = state,
                }
            )
            .Build();
        await breaker.ExecuteAsync(_ => default, TestContext.Current.CancellationToken);

        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                await breaker.ExecuteAsync(
                    async inner =>
                        await (
                            wait == "a question" ? context.AskPersonAsync("approve", new PersonQuestion<bool>("Pay?"), inner)
                            : wait == "a sleep" ? context.SleepAsync(Hour, inner)
                            : Act(context, "card", Busy(Hour))
                        ),
                    token
                );
                return "done";
            }
        );

        (run.Result, state.CircuitState).ShouldBe(("done", CircuitState.Closed));
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task Fails_the_step_instead_of_the_process_if_it_outlives_the_agent_in_async_void(string defaults)
    {
        var run = await ScriptedRun.OfAsync(
            (_, context, token) =>
            {
                RemindLater(context, token);
                return Task.FromResult("done");
            },
            defaults
        );

        run.Status.ShouldBe(RunInfo.Failed);
        run.Result.ShouldNotBeNull().ShouldContain($"async void method or lambda in {nameof(A_wait_in_ordinary_code)}");
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task Suspends_the_step_in_async_void_like_anywhere_else(string defaults)
    {
        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                RemindLater(context, token);
                await context.SleepAsync(2 * Hour, token);
                return await Act(context, "ship");
            },
            defaults
        );

        (run.Status, string.Join(' ', calls)).ShouldBe((RunInfo.Completed, "remind ship"));
    }

    [Theory]
    [InlineData("0.6", "before before failed before before reading after after")]
    [InlineData(TestDefaults.Newest, "before before reading after after")]
    public async Task Neither_repeats_a_log_nor_is_logged_as_a_failure(string defaults, string expected)
    {
        ILogger injected = null!;

        await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                Array.ForEach([context.Logger, injected], logger => logger.LogWarning("before"));
                try
                {
                    await context.AskPersonAsync("approve", new PersonQuestion<bool>("Pay?"), token);
                }
                catch (Exception error)
                {
                    injected.LogError(error, "failed");
                    throw;
                }

                await context.Read("rate", null, _ => Call("reading"));
                Array.ForEach([context.Logger, injected], logger => logger.LogWarning("after"));
                return "done";
            },
            defaults,
            coordination =>
                coordination
                    .Services.AddSingleton<ILoggerProvider>(new Lines(calls))
                    .AddOptions<WorkerOptions>()
                    .Configure<ILogger<A_wait_in_ordinary_code>>((_, logger) => injected = logger)
        );

        string.Join(' ', calls).ShouldBe(expected);
    }

    [Theory]
    [InlineData("0.6", false, 1, 1), InlineData("0.6", true, 1, 0)]
    [InlineData(TestDefaults.Newest, false, 2, 0), InlineData(TestDefaults.Newest, true, 1, 0)]
    public async Task Is_followed_by_a_fresh_read_or_a_mark_unless_one_read_is_enough(string defaults, bool once, int reads, int warnings)
    {
        var balance = new EffectTool("balance", EffectClass.Pure) { Once = once };

        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                await context.Read(balance, null, _ => Call("balance"));
                await context.SleepAsync(Hour, token);
                return await context.Read(balance, null, _ => Call("balance"));
            },
            defaults
        );

        (run.Status, calls.Count, run.Warnings.Count).ShouldBe((RunInfo.Completed, reads, warnings));
    }

    private static TransientFailure Busy(TimeSpan retryAfter) => new("Busy.") { RetryAfter = retryAfter };

#pragma warning disable MA0155 // The test's subject.
    private async void RemindLater(AgentContext context, CancellationToken token)
#pragma warning restore MA0155
    {
        await context.SleepAsync(Hour, token);
        await Act(context, "remind");
    }

    private async Task<string> TransferAsync(AgentContext context, TimeSpan retryAfter)
    {
        await Act(context, "withdraw");
        try
        {
            return await Act(context, "deposit", Busy(retryAfter));
        }
        catch
        {
            await Act(context, "refund");
            throw;
        }
    }

    private Task<string> Act(AgentContext context, string name, Exception? firstError = null) =>
        context.Effect(name, EffectClass.Keyed, null, (_, _) => Call(name, firstError));

    private Task<string> Call(string name, Exception? firstError = null)
    {
        var error = calls.Contains(name) ? null : firstError;
        calls.Enqueue(name);
        return error is null ? Task.FromResult(name) : Task.FromException<string>(error);
    }

    /// <summary>The caller's time limit passes during the first call.</summary>
    private sealed class SlowAtFirst(ConcurrentQueue<string> calls, CancellationTokenSource limit) : IChatClient
    {
        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            calls.Enqueue("model");
            if (calls.Count == 1)
            {
                await limit.CancelAsync();
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            return new(new ChatMessage(ChatRole.Assistant, "Yes."));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }

    private sealed class Lines(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (formatter(state, exception) is "before" or "failed" or "after")
                lines.Enqueue(formatter(state, exception));
        }

        public void Dispose() { }
    }
}
