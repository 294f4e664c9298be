using System.Net;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>The code of docs/guides/backends.md and the texts that it quotes, in one process on SQLite.</summary>
[Trait("tier", "check")]
public sealed class The_page_about_backends : IAsyncLifetime
{
    private const string Good = "Order A-17 is on its way.";
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);
    private static readonly string Page = File.ReadAllText(Path.Combine(ManualBlock.Root, "docs/guides/backends.md"));
    private static readonly Letter Question = new("A-17");
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("backends-");
    private readonly World world = new();
    private IHost host = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Database => Path.Combine(folder.FullName, "backends.db");

    private RunClient Runs => host.Services.GetRequiredService<RunClient>();

    public sealed record Letter(string Order);

    public sealed record Reply(string Text);

    public async ValueTask InitializeAsync()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(Database).AddRuns());
        builder.Services.AddBackend("openai", backend => backend.TokensPerMinute = 800_000);
        builder.Services.AddBackend("anthropic");
        builder.Services.AddBackend("bank", backend => backend.MaxConcurrency = 2);
        builder.Services.AddSingleton(world);
        builder.Services.AddAgent<Plain>("plain").AddAgent<Declared>("declared").AddAgent<Mistyped>("mistyped");
        builder.Services.AddAgent<Careful>("careful").AddAgent<Payer>("payer");
        host = builder.Build();
        await host.StartAsync(Cancel);
    }

    [Fact]
    public async Task A_call_outlasts_more_refusals_than_it_has_retries_without_any_configuration()
    {
        world.Gpt.Answer = call => call <= 3 ? throw Error(HttpStatusCode.TooManyRequests) : Good;

        var run = await EndAsync("plain");

        (run.Status, world.Gpt.Calls).ShouldBe(("completed", 4));
    }

    [Fact]
    public async Task A_tool_keeps_to_the_concurrency_of_its_backend()
    {
        var runs = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => EndAsync("payer")));

        runs.ShouldAllBe(run => run.Status == "completed");
        world.MaxAtBank.ShouldBe(2);
    }

    [Fact]
    public async Task A_backend_that_is_not_declared_fails_the_step()
    {
        var run = await EndAsync("mistyped");

        (run.Status, world.Gpt.Calls).ShouldBe(("failed", 0));
        run.Detail.ShouldNotBeNull().ShouldContain("services.AddBackend(\"opnai\")");
    }

    [Fact]
    public async Task Steps_wait_for_an_open_breaker_and_name_the_backend()
    {
        world.Gpt.Answer = _ => throw Error(HttpStatusCode.InternalServerError);
        for (var run = 0; run < 6; run++)
            await SubmitAsync("declared");

        string? waitsFor = null;
        await Eventually.Until(
            async () =>
            {
                await SubmitAsync("declared");
                return (waitsFor = await QueryAsync("SELECT waiting_on FROM coord_v1_steps WHERE waiting_on LIKE '%breaker%'")) is not null;
            },
            Soon,
            "a step to wait for the backend",
            Cancel
        );

        Page.ShouldContain($"waits for {waitsFor}\n");
    }

    [Fact]
    public async Task The_fallback_answers_after_an_error_and_the_step_is_degraded()
    {
        world.Gpt.Answer = _ => throw Error(HttpStatusCode.InternalServerError);

        var run = await EndAsync("careful");

        (run.Status, world.Gpt.Calls, world.Claude.Calls).ShouldBe(("completed", 1, 1));
        (await QueryAsync("SELECT reason FROM coord_v1_steps")).ShouldBe(ReasonCode.Degraded);
    }

    [Fact]
    public async Task The_fallback_answers_after_two_rejected_answers_and_the_step_says_why()
    {
        world.Gpt.Answer = _ => "It is on its way.";

        var run = await EndAsync("careful");

        (run.Status, world.Gpt.Calls, world.Claude.Calls).ShouldBe(("completed", 2, 1));
        Page.ReplaceLineEndings(" ").ShouldContain((await QueryAsync("SELECT detail FROM coord_v1_steps"))!);
    }

    [Fact]
    public async Task The_fallback_answers_for_a_stopped_model()
    {
        await host.Services.GetRequiredService<StopClient>().StopAsync(StopTarget.Model("gpt-4o"), by: "ana", cancellationToken: Cancel);

        var run = await EndAsync("careful");

        (run.Status, world.Gpt.Calls, world.Claude.Calls).ShouldBe(("completed", 0, 1));
    }

    [Fact]
    public async Task A_test_context_needs_no_declaration_and_falls_back()
    {
        world.Gpt.Answer = _ => throw Error(HttpStatusCode.InternalServerError);

        var reply = await new Careful(world).ExecuteAsync(Question, new TestAgentContext(), Cancel);

        (reply.Text, world.Gpt.Calls, world.Claude.Calls).ShouldBe((Good, 1, 1));
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
    }

    private static HttpRequestException Error(HttpStatusCode status) => new("The provider did not answer.", null, status);

    private static ChatMessage[] PromptFor(Letter letter) => [new(ChatRole.User, $"Where is order {letter.Order}?")];

    private Task<Guid> SubmitAsync(string agentType) =>
        Runs.SubmitAsync(Plan.Named("letter").Step("answer", agentType, Question), cancellationToken: Cancel);

    private async Task<RunInfo> EndAsync(string agentType) => await Runs.WaitAsync(await SubmitAsync(agentType), Soon, Cancel);

    private async Task<string?> QueryAsync(string sql) =>
        (await host.Services.GetRequiredService<IUnitOfWorkFactory>().QueryAsync(new Statement(sql), row => row.GetString(0), Cancel))
            is [var first, ..]
            ? first
            : null;

    private sealed class Plain(World world) : IAgent<Letter, Reply>
    {
        public async Task<Reply> ExecuteAsync(Letter letter, AgentContext context, CancellationToken cancellationToken) =>
            new((await context.Ask(world.Gpt, PromptFor(letter))).Text);
    }

    private sealed class Mistyped(World world) : IAgent<Letter, Reply>
    {
        public async Task<Reply> ExecuteAsync(Letter letter, AgentContext context, CancellationToken cancellationToken) =>
            new((await context.Ask(world.Gpt.AtBackend("opnai"), PromptFor(letter))).Text);
    }

    private sealed class Declared(World world) : IAgent<Letter, Reply>
    {
        public async Task<Reply> ExecuteAsync(Letter letter, AgentContext context, CancellationToken cancellationToken)
        {
            var (gpt, prompt) = (world.Gpt, PromptFor(letter));
            var answer = await context.Ask(gpt.AtBackend("openai"), prompt);
            return new Reply(answer.Text);
        }
    }

    private sealed class Careful(World world) : IAgent<Letter, Reply>
    {
        public async Task<Reply> ExecuteAsync(Letter letter, AgentContext context, CancellationToken cancellationToken)
        {
            var (gpt, claude, prompt) = (world.Gpt, world.Claude, PromptFor(letter));
            var model = gpt.AtBackend("openai")
                .Or(claude.AtBackend("anthropic"))
                .WithCheck(answer => answer.Text.Contains(letter.Order, StringComparison.Ordinal) ? null : "It does not name the order.");
            var reply = await context.Ask(model, prompt);
            return new Reply(reply.Text);
        }
    }

    private sealed class Payer(World world) : IAgent<Letter, Reply>
    {
        private static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Backend = "bank" };

        public Task<Reply> ExecuteAsync(Letter letter, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect(Refund, letter, (_, token) => world.RefundAsync(token));
    }

    private sealed class World
    {
        private readonly Lock gate = new();
        private int atBank;

        public Model Gpt { get; } = new("gpt-4o");

        public Model Claude { get; } = new("claude");

        public int MaxAtBank { get; private set; }

        /// <summary>The bank takes 200 ms, so that calls overlap.</summary>
        public async Task<Reply> RefundAsync(CancellationToken cancellationToken)
        {
            lock (gate)
                MaxAtBank = Math.Max(MaxAtBank, ++atBank);
            await Task.Delay(200, cancellationToken);
            lock (gate)
                atBank--;
            return new Reply("Refunded.");
        }
    }

    private sealed class Model(string name) : IChatClient
    {
        private int calls;

        public int Calls => Volatile.Read(ref calls);

        /// <summary>Returns the answer to a call, by its number.</summary>
        public Func<int, string> Answer { get; set; } = _ => Good;

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, Answer(Interlocked.Increment(ref calls)))));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata("fake", defaultModelId: name) : null;

        public void Dispose() { }
    }
}
