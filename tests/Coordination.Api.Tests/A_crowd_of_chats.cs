using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Hosting;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Api.Tests;

/// <summary>A backend relays its users' chats with one token. No reply ends until the test has seen all the streams that it expects.</summary>
[Trait("req", "BKP-02"), Trait("tier", "ci")]
public sealed class A_crowd_of_chats
{
    private const int Chats = 200;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);
    private static readonly AgentContract<Shop.Reply, Shop.Reply> Talker = new("talker");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Streams_at_once_with_default_settings() => StreamsAtOnceAsync(new Site(TestDefaults.Newest));

    [Fact, Trait("needs", "servers"), Trait("tier", "wide")]
    public async Task Streams_at_once_on_servers()
    {
        var broker = await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token);
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);

        await StreamsAtOnceAsync(new Site(TestDefaults.Newest) { Servers = (broker.AbsoluteUri, database) });
    }

    [Fact, Trait("tier", "wide")]
    public async Task Meets_the_older_defaults_limits_and_is_told_which_to_raise()
    {
        await using var site = new Site("0.6");
        await site.InitializeAsync();

        var chats = Enumerable.Range(0, 100).Select(site.ChatAsync).ToList();
        await Eventually.Until(() => site.Streaming == 64 && !site.Warnings.IsEmpty, MaxWait, "64 streams and a warning", Token);
        await Eventually.Until(async () => await site.QueryAsync("SELECT count(*) || '' FROM run") is ["100"], MaxWait, "the turns", Token);
        var stream = await site.ChatAsync(100);
        var turn = await site.Backend.PostAsync("agents/talker/conversations/k/turns", new { id = "1", input = new { text = "hi" } });
        site.End.SetResult();

        stream.ShouldContain("MaxPerCaller");
        turn.ShouldBeRefused(429, "TOO_MANY_RUNS")["detail"]!.ShouldContain("`coordination admission set caller NAME --runs N`");
        (await Task.WhenAll(chats)).ShouldAllBe(reply => reply.Contains("last word"));
        site.Warnings.ShouldHaveSingleItem().ShouldMatch("talker.* 64 slots.*Concurrency");
    }

    private static async Task StreamsAtOnceAsync(Site unstarted)
    {
        await using var site = unstarted;
        await site.InitializeAsync();

        var chats = Enumerable.Range(0, Chats).Select(site.ChatAsync).ToList();
        await Eventually.Until(() => site.Streaming == Chats || chats.Exists(chat => chat.IsCompleted), MaxWait, "the streams", Token);
        var streaming = site.Streaming;
        site.End.SetResult();

        (await Task.WhenAll(chats)).Where(reply => !reply.Contains("last word")).Distinct().ShouldBeEmpty();
        streaming.ShouldBe(Chats);
        site.Warnings.ShouldBeEmpty();
    }

    private sealed class Site(string defaults) : ApiApplication, ILoggerProvider, ILogger
    {
        private const int TurnsWaitForSlots = 3049;

        private int streaming;

        public (string Broker, string Database)? Servers { get; init; }

        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<string> Warnings { get; } = [];

        /// <summary>How many clients have received the first word of their reply.</summary>
        public int Streaming => Volatile.Read(ref streaming);

        public ApiClient Backend => As("backend");

        protected override string Defaults => defaults;

        /// <summary>Returns the whole response.</summary>
        public async Task<string> ChatAsync(int number)
        {
            var body =
                $$"""{ "id": "{{number}}", "messages": [{ "id": "1", "role": "user", "parts": [{ "type": "text", "text": "hi" }] }] }""";
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = MaxWait };
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{Url}agents/talker/chat")
            {
                Content = new StringContent(body, null, "application/json"),
                Headers = { Authorization = new("Bearer", Token("backend")) },
            };
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
            var received = "";
            while (await reader.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
            {
                if (line.Contains("first word") && !received.Contains("first word"))
                    Interlocked.Increment(ref streaming);
                received += line;
            }
            return received;
        }

        protected override void Configure(WebApplicationBuilder builder)
        {
            AddTokens(builder);
            builder.Logging.AddProvider(this).AddFilter<Site>(category: null, LogLevel.Warning);
            builder.Services.AddSingleton(End).AddAgent<TalkerAgent>(Talker);
            builder.AddCoordinationApi(api => api.Serve(Talker, agent => agent.Chat = ("/text", "/text")));
        }

        protected override void ChooseStore(CoordinationOptions coordination)
        {
            if (Servers is { } servers)
                (coordination.Broker, coordination.Database) = servers;
            else
                base.ChooseStore(coordination);
        }

        protected override async Task StartAsync(CancellationToken cancellationToken)
        {
            if (Servers is not null)
                await App.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(progress: null, cancellationToken);
            await base.StartAsync(cancellationToken);
        }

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
            if (eventId.Id == TurnsWaitForSlots)
                Warnings.Enqueue(formatter(state, exception));
        }

        public void Dispose() { }
    }

    private sealed class TalkerAgent(TaskCompletionSource end) : IAgent<Shop.Reply, Shop.Reply>
    {
        public async Task<Shop.Reply> ExecuteAsync(Shop.Reply input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Publish("first word");
            await context.Effect("answer", EffectClass.Pure, null, (_, token) => end.Task.WaitAsync(token));
            context.Publish(", last word");
            return new("first word, last word");
        }
    }
}
