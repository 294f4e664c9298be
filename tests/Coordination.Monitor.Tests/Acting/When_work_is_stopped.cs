using System.Net;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Acting;

/// <summary>People stop work by the API and let it go on, on both databases.</summary>
public abstract class When_work_is_stopped(bool postgres)
{
    [Fact, Trait("req", "BKP-06")]
    public async Task It_is_listed_with_who_and_why_until_somebody_lets_it_go_on()
    {
        await using var host = await ActingHost.StartAsync(postgres);
        using var ann = host.As("ann", "operator");

        var set = await SendAsync(
            ann,
            "stops",
            new
            {
                what = "agent",
                name = "slow",
                note = "books twice",
                seconds = 600,
            }
        );

        set.StatusCode.ShouldBe(HttpStatusCode.OK, await set.Content.ReadAsStringAsync());
        var answer = await set.JsonAsync();
        answer.GetProperty("calls").GetArrayLength().ShouldBe(0);
        var stop = (await ann.ReadAsync("stops")).GetProperty("rows").EnumerateArray().ShouldHaveSingleItem();
        var id = stop.GetProperty("id").GetGuid();
        id.ShouldBe(answer.GetProperty("stop").GetProperty("id").GetGuid());
        (Text(stop, "covers"), Text(stop, "setBy"), Text(stop, "note")).ShouldBe(("agent:slow", "ann", "books twice"));
        (stop.GetProperty("endsAt").GetDateTimeOffset() - stop.GetProperty("setAt").GetDateTimeOffset()).TotalSeconds.ShouldBe(600, 1);

        using var bob = host.As("bob", "operator");
        (await SendAsync(bob, $"stops/{id}/end")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await SendAsync(bob, $"stops/{id}/end")).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await SendAsync(bob, $"stops/{Guid.NewGuid()}/end")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await ann.ReadAsync("stops")).GetProperty("rows").GetArrayLength().ShouldBe(0);
        Text((await ann.ReadAsync("stops?all=true")).GetProperty("rows")[0], "endedBy").ShouldBe("bob");
        var lines = (await ann.ReadAsync("audit")).GetProperty("rows").EnumerateArray();
        lines
            .Select(line => (Text(line, "kind"), Text(line, "actor"), Text(line, "target"), Text(line, "reason"), Text(line, "detail")))
            .ShouldBe([
                ("stop.end", "bob", "agent:slow", null, $"stop {id}"),
                ("stop.set", "ann", "agent:slow", "books twice", $"stop {id}"),
            ]);
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task The_calls_that_had_begun_are_told()
    {
        await using var host = await ActingHost.StartAsync(postgres);
        var run = await host.RunAsync("calling", "running");
        using var ann = host.As("ann", "operator");
        await Eventually.Until(
            async () => (await ann.ReadAsync($"runs/{run}/journal")).GetProperty("rows").GetArrayLength() > 0,
            TimeSpan.FromSeconds(30),
            "the call",
            TestContext.Current.CancellationToken
        );

        var answer = await (await SendAsync(ann, "stops", new { what = "tree", name = run })).JsonAsync();

        var call = answer.GetProperty("calls").EnumerateArray().ShouldHaveSingleItem();
        (call.GetProperty("runId").GetGuid(), Text(call, "stepId"), Text(call, "tool")).ShouldBe((run, "one", "pay@1"));
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task A_request_that_is_sent_again_with_its_key_sets_one_stop()
    {
        await using var host = await ActingHost.StartAsync(postgres);
        using var ann = host.As("ann", "operator");
        var key = $"{Guid.NewGuid()}";
        var both = await Task.WhenAll(
            SendAsync(ann, "stops", new { what = "tool", name = "pay" }, key),
            SendAsync(ann, "stops", new { what = "tool", name = "pay" }, key)
        );
        foreach (var answer in both)
        {
            answer.StatusCode.ShouldBe(HttpStatusCode.OK, await answer.Content.ReadAsStringAsync());
            Text((await answer.JsonAsync()).GetProperty("stop"), "id").ShouldBe(key);
        }

        (await SendAsync(ann, "stops", new { what = "tool", name = "other" }, key)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await SendAsync(ann, "stops", new { what = "tool", name = "other" }, "x")).StatusCode.ShouldBe(HttpStatusCode.BadRequest);

        (await ann.ReadAsync("stops?all=true")).GetProperty("rows").GetArrayLength().ShouldBe(1);
        (await ann.ReadAsync("audit")).GetProperty("rows").GetArrayLength().ShouldBe(1);
    }

    [Fact, Trait("req", "IDM-02")]
    public async Task A_quoted_key_is_the_bare_one_for_a_stop_and_for_an_operation()
    {
        await using var host = await ActingHost.StartAsync(postgres);
        using var ann = host.As("ann", "operator");
        var key = $"{Guid.NewGuid()}";

        var stop = await SendAsync(ann, "stops", new { what = "tool", name = "pay" }, $"\"{key}\"");
        var operation = await SendAsync(ann, "operations", new { kind = "unknown" }, $"\"{key}\"");

        stop.StatusCode.ShouldBe(HttpStatusCode.OK);
        Text((await stop.JsonAsync()).GetProperty("stop"), "id").ShouldBe(key);
        (await operation.Content.ReadAsStringAsync()).ShouldNotContain("NO_KEY");
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task Who_may_not_or_says_nothing_that_can_be_stopped_stops_nothing()
    {
        await using var host = await ActingHost.StartAsync(postgres);
        using var ann = host.As("ann", "operator");
        using var eve = host.As("eve", "viewer,approver");
        (await SendAsync(eve, "stops", new { what = "everything" })).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        (await SendAsync(eve, $"stops/{Guid.NewGuid()}/end")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        var unsigned = await ann.PostAsJsonAsync(
            new Uri("stops", UriKind.Relative),
            new { what = "everything" },
            TestContext.Current.CancellationToken
        );
        unsigned.StatusCode.ShouldBe(HttpStatusCode.Forbidden, "another site could have sent it");
        var runs = host.Services.GetRequiredService<RunClient>();
        var over = await host.RunAsync("slow", "running");
        await runs.CancelAsync(over, "ann", force: true, cancellationToken: TestContext.Current.CancellationToken);
        await runs.WaitAsync(over, TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);

        foreach (
            var (body, member) in new (object, string)[]
            {
                (new { what = "world" }, "what"),
                (new { what = "everything", name = "x" }, "name"),
                (new { what = "agent" }, "name"),
                (new { what = "agent", name = " " }, "name"),
                (new { what = "run", name = "x" }, "name"),
                (new { what = "run", name = Guid.NewGuid() }, "name"),
                (new { what = "tree", name = Guid.NewGuid() }, "name"),
                (new { what = "run", name = over }, "name"),
                (new { what = "tree", name = over }, "name"),
                (new { what = "tool" }, "name"),
                (new { what = "everything", note = new string('x', 501) }, "note"),
                (new { what = "everything", note = "\0" }, "note"),
                (new { what = "everything", seconds = 0 }, "seconds"),
                (new { what = "everything", seconds = long.MaxValue }, "seconds"),
                (new { what = "everything", secs = 5 }, "$.secs"),
            }
        )
        {
            var refused = await SendAsync(ann, "stops", body);
            refused.StatusCode.ShouldBe(HttpStatusCode.BadRequest, $"{body}");
            var problem = (await refused.JsonAsync()).GetProperty("problems")[0];
            Text(problem, "path").ShouldBe(member, $"{body}");
            Text(problem, "message")!.ShouldNotContain("Parameter");
        }
        (await ann.ReadAsync("stops?all=true")).GetProperty("rows").GetArrayLength().ShouldBe(0);
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task Whoever_listens_hears_of_a_stop_and_of_its_end()
    {
        await using var host = await ActingHost.StartAsync(postgres);
        using var ann = host.As("ann", "operator");
        using var listening = await ann.GetStreamAsync(
            new Uri("events?topics=stops", UriKind.Relative),
            TestContext.Current.CancellationToken
        );
        using var lines = new StreamReader(listening);
        await HeardAsync(lines, "gap");

        var stop = (await (await SendAsync(ann, "stops", new { what = "everything" })).JsonAsync()).GetProperty("stop");
        await HeardAsync(lines, "stops");
        await SendAsync(ann, $"stops/{Text(stop, "id")}/end");
        await HeardAsync(lines, "stops");
    }

    private static async Task HeardAsync(StreamReader lines, string topic)
    {
        using var maxWait = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        maxWait.CancelAfter(TimeSpan.FromSeconds(20));
        while (await lines.ReadLineAsync(maxWait.Token) != $"event: {topic}") { }
    }

    private static string? Text(JsonElement of, string member) => of.GetProperty(member).GetString();

    private static Task<HttpResponseMessage> SendAsync(HttpClient client, string path, object? body = null, string? key = null)
    {
        var message = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body ?? new { }) };
        message.Headers.Add("X-Coordination", "1");
        if (key is not null)
            message.Headers.Add("Idempotency-Key", key);
        return client.SendAsync(message, TestContext.Current.CancellationToken);
    }
}

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class When_work_is_stopped_on_SQLite() : When_work_is_stopped(postgres: false)
{
    [Fact, Trait("req", "BKP-06")]
    public async Task A_request_and_its_repeat_that_share_a_commit_are_answered_with_one_stop()
    {
        await using var host = await ActingHost.StartAsync(postgres: false);
        var (stops, ct) = (host.Services.GetRequiredService<StopService>(), TestContext.Current.CancellationToken);
        var (ann, id) = (new Viewer("ann", new HashSet<MonitorRole> { MonitorRole.Operator }, "test"), Guid.NewGuid());
        Task<StopInForce> first,
            repeat;
        await using (var writer = host.Services.GetRequiredService<IUnitOfWorkFactory>().Create(alone: true))
        {
            // Both requests queue behind this writer, so the repeat finds the first one's row before it is committed.
            await writer.GetTransactionAsync(ct);
            first = stops.SetAsync(ann, id, StopTarget.Tool("pay"), note: null, length: null, ct);
            repeat = stops.SetAsync(ann, id, StopTarget.Tool("pay"), note: null, length: null, ct);
        }

        (await Task.WhenAll(first, repeat)).Select(answer => answer.Stop.Id).ShouldBe([id, id]);
        (await host.Services.GetRequiredService<StopClient>().ListAsync(ended: true, ct)).ShouldHaveSingleItem();
    }
}

[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class When_work_is_stopped_on_PostgreSQL() : When_work_is_stopped(postgres: true);
