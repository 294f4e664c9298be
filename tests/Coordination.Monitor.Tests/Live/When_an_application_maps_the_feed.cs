using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Claims;
using System.Text.Json;
using Coordination.AspNetCore;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Monitor.Tests.Live;

/// <summary>Server-sent events over Kestrel, from the monitor and from an application that has only a client.</summary>
[Trait("req", "OPS-01")]
public sealed class When_an_application_maps_the_feed(When_an_application_maps_the_feed.Backbone backbone)
    : IClassFixture<When_an_application_maps_the_feed.Backbone>,
        IDisposable
{
    private const string Reader = "viewer,payload-reader,of:*";
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource deadline = new(TimeSpan.FromSeconds(60));
    private readonly HttpClient http = new();
    private readonly string script = $"s{Guid.NewGuid():N}";

    private CancellationToken Cancel => deadline.Token;

    [Fact]
    public async Task Text_arrives_while_it_is_written_and_a_reconnect_continues_after_the_last_event_until_204()
    {
        await using var app = await StartAsync(Open);
        var run = await SubmitAsync();
        backbone.Cues.Send(script, "one\n\ndata: <b>\r\n");

        using var first = await GetAsync(app, $"/runs/{run}/events");
        var text = await EventsOf(first).FirstAsync(item => KindOf(item) == "text", Cancel);

        first.Content.Headers.ContentType!.MediaType.ShouldBe("text/event-stream");
        first.Content.Headers.ContentEncoding.ShouldNotContain("gzip");
        first.Headers.GetValues("X-Accel-Buffering").ShouldBe(["no"]);
        (text.EventType, text.EventId).ShouldBe(("message", text.Data.GetProperty("cursor").GetString()));
        text.Data.GetProperty("text").GetString().ShouldBe("one\n\ndata: <b>\r\n");
        text.Data.GetProperty("stepId").GetString().ShouldBe("write");

        backbone.Cues.Send(script, "two", Cues.Finish);
        using var second = await GetAsync(app, $"/runs/{run}/events?after=stale", lastEventId: text.EventId);
        var rest = await EventsOf(second).ToListAsync(Cancel);

        rest.Where(item => KindOf(item) == "text").Select(item => item.Data.GetProperty("text").GetString()).ShouldBe(["two"]);
        (KindOf(rest[^1]), rest[^1].Data.GetProperty("status").GetString()).ShouldBe(("end", "completed"));
        (await StatusAsync(app, $"/runs/{run}/events?after={rest[^1].EventId}")).ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task An_unknown_run_or_a_bad_cursor_is_refused_before_the_stream_starts()
    {
        await using var app = await StartAsync(Open);
        var run = await SubmitAsync();
        backbone.Cues.Send(script, Cues.Finish);

        (await StatusAsync(app, $"/runs/{Guid.NewGuid()}/events")).ShouldBe(HttpStatusCode.NotFound);
        (await StatusAsync(app, "/runs/seven/events")).ShouldBe(HttpStatusCode.BadRequest);
        (await StatusAsync(app, $"/runs/{run}/events?after=%00")).ShouldBe(HttpStatusCode.BadRequest);
        Should.Throw<ArgumentException>(() => app.MapRunFeed("/runs/{id}/events")).Message.ShouldContain("runId");
    }

    [Fact, Trait("kind", "security")]
    public async Task Nothing_is_served_until_the_application_decides_who_may_read()
    {
        var run = await SubmitAsync();
        backbone.Cues.Send(script, Cues.Finish);
        var reports = new Reports("ada", run);
        await using var app = await StartAsync(app =>
        {
            app.MapRunFeed("/runs/{runId}/events", (http, runId) => reports.IsOwnerAsync(http.User, runId)).RequireAuthorization();
            app.MapRunFeed("/undecided/{runId}");
            app.MapGroup("/staff/{runId}").RequireAuthorization(policy => policy.RequireUserName("bob")).MapRunFeed("/events");
            app.MapRunFeed("/filtered/{runId}")
                .AllowAnonymous()
                .AddEndpointFilter(async (call, next) => call.GetArgument<Guid>(0) == run ? Results.Conflict() : await next(call));
        });

        (await StatusAsync(app, $"/undecided/{run}", "ada")).ShouldBe(HttpStatusCode.InternalServerError);
        (await StatusAsync(app, $"/runs/{run}/events")).ShouldBe(HttpStatusCode.Unauthorized);
        (await StatusAsync(app, $"/runs/{run}/events", "bob")).ShouldBe(HttpStatusCode.NotFound);
        (await StatusAsync(app, $"/runs/{run}/events", "ada")).ShouldBe(HttpStatusCode.OK);
        (await StatusAsync(app, $"/staff/{run}/events", "ada")).ShouldBe(HttpStatusCode.Forbidden);
        (await StatusAsync(app, $"/staff/{run}/events", "bob")).ShouldBe(HttpStatusCode.OK);
        (await StatusAsync(app, $"/filtered/{run}")).ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task A_silent_stream_has_heartbeats_and_ends_cleanly_when_the_application_stops()
    {
        await using var app = await StartAsync(Open, new FeedTimeouts { Heartbeat = Soon });
        using var response = await GetAsync(app, $"/runs/{await SubmitAsync()}/events");
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Cancel));
        while ((await lines.ReadLineAsync(Cancel)).ShouldNotBeNull() != ": heartbeat") { }

        app.Lifetime.StopApplication();

        (await lines.ReadToEndAsync(Cancel)).ShouldNotContain("\"end\"");
        backbone.Cues.Send(script, Cues.Finish);
    }

    [Fact]
    public async Task A_stream_ends_after_its_lifetime_so_that_the_client_is_authorized_again()
    {
        await using var app = await StartAsync(Open, new FeedTimeouts { Lifetime = Soon });
        using var response = await GetAsync(app, $"/runs/{await SubmitAsync()}/events");

        (await response.Content.ReadAsStringAsync(Cancel)).ShouldStartWith("retry: 1000\n\n");
        backbone.Cues.Send(script, Cues.Finish);
    }

    [Theory, InlineData("stalls"), InlineData("leaves")]
    public async Task The_feed_is_released_when_the_client(string does)
    {
        var (connected, released) = (
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            new TaskCompletionSource()
        );
        await using var app = await StartAsync(
            app => app.MapGet("/endless", () => new FeedStream(EndlessAsync)),
            does == "stalls" ? new FeedTimeouts { Write = TimeSpan.FromSeconds(2) } : null
        );
        using var leaving = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 });
        using var response = await leaving.GetAsync($"{app.Urls.First()}/endless", HttpCompletionOption.ResponseHeadersRead, Cancel);
        connected.SetResult();

        if (does == "leaves")
            response.Dispose();

        await released.Task.WaitAsync(Cancel);

        async IAsyncEnumerable<FeedEvent> EndlessAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            try
            {
                await connected.Task;
                while (does == "stalls")
                    yield return new FeedEvent
                    {
                        Cursor = "1",
                        Kind = FeedEventKind.Text,
                        RunId = Guid.Empty,
                        Text = new string('x', 100_000),
                    };
                await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            }
            finally
            {
                released.SetResult();
            }
        }
    }

    [Fact]
    public async Task While_the_database_is_down_the_browser_is_told_to_reconnect()
    {
        using var refusing = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        refusing.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var database = $"Host=127.0.0.1;Port={((IPEndPoint)refusing.LocalEndPoint!).Port};Username=nobody";
        await using var app = await StartAsync(Open, services: all => all.AddCoordinationClient(database));

        using var response = await GetAsync(app, $"/runs/{Guid.NewGuid()}/events");

        (response.StatusCode, await response.Content.ReadAsStringAsync(Cancel)).ShouldBe((HttpStatusCode.OK, "retry: 1000\n\n"));
    }

    [Fact, Trait("kind", "security"), Trait("req", "OPS-02")]
    public async Task The_monitor_streams_text_to_payload_readers_of_the_tenant_and_audits_each_stream_once()
    {
        var host = backbone.Host;
        backbone.Cues.Send(script, "sec", "ret", Cues.Finish);
        var run = await host.Runs.SubmitAsync(Narrator.PlanOf($"{script}-parent", script), cancellationToken: Cancel);
        await host.Runs.WaitAsync(run, TimeSpan.FromSeconds(60), Cancel);

        (await host.TextAsync($"runs/{run}/feed", "admin,of:*")).Status.ShouldBe(403);
        (await host.TextAsync($"runs/{run}/feed", "viewer,payload-reader,of:red")).Status.ShouldBe(404);
        (await host.TextAsync($"runs/{run}/feed?after=x", Reader)).Status.ShouldBe(400);
        using var request = MonitorHost.Request($"runs/{run}/feed", Reader);
        using var response = await host.Http.SendAsync(request, Cancel);

        var texts = await EventsOf(response).Where(item => KindOf(item) == "text").ToListAsync(Cancel);
        string.Concat(texts.Select(item => item.Data.GetProperty("text").GetString())).ShouldBe("Asking the others.\nsecret");
        var audit = (await host.GetAsync($"runs/{run}/audit", Reader)).GetProperty("rows").EnumerateArray();
        audit.Select(row => row.GetProperty("kind").GetString()).ShouldBe(["payload.read"]);
        await Eventually.Until(() => host.Get<LiveFeed>().Count == 0, TimeSpan.FromSeconds(30), "a free place", Cancel);
    }

    public void Dispose()
    {
        deadline.Dispose();
        http.Dispose();
    }

    private static void Open(WebApplication app) => app.MapRunFeed("/runs/{runId}/events").AllowAnonymous();

    private static string? KindOf(SseItem<JsonElement> item) => item.Data.GetProperty("kind").GetString();

    private Task<Guid> SubmitAsync() => backbone.Host.Runs.SubmitAsync(Narrator.PlanOf(script), cancellationToken: Cancel);

    private async Task<WebApplication> StartAsync(
        Action<WebApplication> map,
        FeedTimeouts? timeouts = null,
        Action<IServiceCollection>? services = null
    )
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Production });
        builder.WebHost.UseUrls("http://127.0.0.1:0").ConfigureKestrel(kestrel => kestrel.Limits.MinResponseDataRate = null);
        builder.Logging.ClearProviders();
        builder.Services.AddAuthentication(TestUsers.Scheme).AddScheme<AuthenticationSchemeOptions, TestUsers>(TestUsers.Scheme, null);
        builder.Services.AddAuthorization().AddResponseCompression(compression => compression.MimeTypes = ["text/*"]);
        builder.Services.AddSingleton(timeouts ?? new FeedTimeouts());
        (services ?? (all => all.AddSingleton(backbone.Host.Runs)))(builder.Services);
        var app = builder.Build();
        app.UseResponseCompression();
        map(app);
        await app.StartAsync(Cancel);
        return app;
    }

    private async Task<HttpResponseMessage> GetAsync(WebApplication app, string path, string? user = null, string? lastEventId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, app.Urls.First() + path);
        request.Headers.Add("Accept-Encoding", "gzip");
        request.Headers.Add(TestUsers.UserHeader, user);
        request.Headers.Add("Last-Event-ID", lastEventId);
        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);
    }

    private async Task<HttpStatusCode> StatusAsync(WebApplication app, string path, string? user = null)
    {
        using var response = await GetAsync(app, path, user);
        return response.StatusCode;
    }

    private IAsyncEnumerable<SseItem<JsonElement>> EventsOf(HttpResponseMessage response) =>
        SseParser
            .Create(response.Content.ReadAsStream(Cancel), (_, data) => JsonSerializer.Deserialize<JsonElement>(data))
            .EnumerateAsync(Cancel);

    public sealed class Backbone : IAsyncLifetime
    {
        internal Cues Cues { get; } = new();

        internal MonitorHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Host = await MonitorHost.EmbeddedAsync(set =>
            {
                set.WithAgents = false;
                set.Services = all => Narrator.AddTo(all, Cues);
                set.Monitor = monitor =>
                    monitor.TenantsOf = user =>
                        user.FindAll("role").Select(role => role.Value.Split(':')).Where(role => role is ["of", _]).Select(role => role[1]);
            });

        public ValueTask DisposeAsync() => Host.DisposeAsync();
    }

    private sealed class Reports(string owner, Guid run)
    {
        public Task<bool> IsOwnerAsync(ClaimsPrincipal user, Guid runId) => Task.FromResult(user.Identity?.Name == owner && runId == run);
    }
}
