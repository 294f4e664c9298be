using System.Net;
using System.Net.ServerSentEvents;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using static Coordination.Host.Tests.Feed.FeedInstallation;
using static Coordination.Host.Tests.Feed.Watching;

namespace Coordination.Host.Tests.Feed;

/// <summary>What the feed of a conversation does on both databases.</summary>
public abstract class ConversationFeedContract(FeedInstallation site)
{
    private protected static readonly AgentContract<Job, Result> Writer = new("writer");

    private protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private protected AgentConversation<Job, Result> Chat { get; } = site.Runs.Conversation(Writer, $"{Guid.NewGuid()}");

    [Fact]
    public async Task Shows_waiting_messages_at_once_resumes_from_any_cursor_and_keeps_its_lines_when_the_runs_are_gone()
    {
        var seen = Gate();
        var opened = Chat.ReadAsync(null, one => one.Kind == FeedEventKind.Text);
        var run = await SendAsync(async context =>
        {
            context.Publish("Hello");
            await seen.Task;
            context.Publish(", world");
        });
        var events = await opened;
        await SendAsync(_ => throw new PermanentFailure("No answer."));
        events.AddRange(await Chat.ReadAsync(events[^1].Cursor, one => one.Name == "input"));
        seen.SetResult();
        await Chat.ReadAsync(null, EndOf(2));
        events.AddRange(await Chat.ReadAsync(events[^1].Cursor, EndOf(2)));

        events.TextOf().ShouldBe("Hello, world");
        Lasting(events)
            .Select(one => $"{one.Turn} {one.Status ?? one.Name}")
            .ShouldBe(["1 input", "2 input", "1 reply", "1 completed", "2 failed"]);
        events.TextOf("reply").ShouldBe("""{"text":"done"}""");
        foreach (var (index, one) in events.Index().SkipLast(1))
        {
            // A reader that has only the input of a finished turn is spared its provisional events.
            var rest = index == 0 ? Lasting(events[1..]) : ByTurn(events[(index + 1)..]);
            ByTurn(await Chat.ReadAsync(one.Cursor, EndOf(2))).ShouldBe(ByTurn(rest));
        }

        await site.ExecuteAsync("DELETE FROM §feed_event WHERE run_id = @run", run);
        await site.ExecuteAsync("DELETE FROM §run WHERE run_id = @run", run);
        ByTurn(await Chat.ReadAsync(null, EndOf(2))).ShouldBe(ByTurn(Lasting(events)));
        ByTurn(await Chat.ReadAsync(events[2].Cursor, EndOf(2))).ShouldBe(ByTurn(Lasting(events[1..])));

        static IEnumerable<FeedEvent> Lasting(IEnumerable<FeedEvent> all) => all.Where(one => one is { StepId: null, Name: not null });
        static FeedEvent[] ByTurn(IEnumerable<FeedEvent> all) => [.. all.OrderBy(one => one.Turn).Select(one => one with { Cursor = "" })];
    }

    [Fact]
    public async Task Reports_a_deletion_and_skips_no_line_of_the_next_conversation_with_the_key()
    {
        await SendAsync(_ => Task.CompletedTask);
        var old = (await Chat.ReadAsync(null, EndOf(1)))[^1].Cursor;
        var watching = Chat.ReadAsync(old, _ => true);
        await Chat.DeleteAsync(Cancel);
        var gap = (await watching).ShouldHaveSingleItem();
        await SendAsync(_ => Task.CompletedTask);
        (await Chat.ReadAsync(gap.Cursor, EndOf(1)))[0].Name.ShouldBe("input");

        var events = await Chat.ReadAsync(old, EndOf(1));

        (gap.Kind, gap.Reason).ShouldBe((FeedEventKind.Gap, "deleted"));
        events.Select(one => one.Name ?? one.Reason).ShouldBe(["deleted", "input", "reply", "end"]);
    }

    [Fact]
    public async Task Is_served_only_for_the_key_and_tenant_that_the_application_returns()
    {
        await SendAsync(_ => Task.CompletedTask);
        var input = (await Chat.ReadAsync(null, EndOf(1)))[0].Cursor;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore().AddSingleton(site.Runs);
        await using var app = builder.Build();
        app.MapConversationFeed(
            "/",
            Writer,
            http => Task.FromResult<string?>(http.Request.Query["key"]),
            http => http.Request.Query["tenant"]
        );
        await app.StartAsync(Cancel);
        using var client = new HttpClient { BaseAddress = new(app.Urls.Single()) };

        (await FirstAsync($"?key={Chat.Key}&after={input}")).ShouldEndWith("""\u0022done\u0022}","turn":1}""");
        (await FirstAsync($"?key={Chat.Key}&after={input}&tenant=other")).ShouldContain("deleted");
        (await FirstAsync($"?key=other&after={input}")).ShouldContain("deleted");
        (await FirstAsync($"?after={input}")).ShouldBe("NotFound");
        (await FirstAsync($"?key={new string('k', 2_000)}")).ShouldBe("BadRequest");
        foreach (var cursor in new[] { "5d41402abc4b-17", $"{input}.0", $"{Guid.Empty:N}.1.2.0", $"{Guid.Empty:N}.0.0.-1" })
            (await FirstAsync($"?key={Chat.Key}&after={cursor}")).ShouldBe("BadRequest");
        await app.StopAsync(Cancel);

        async Task<string> FirstAsync(string query)
        {
            using var response = await client.GetAsync(new Uri(query, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead, Cancel);
            if (response.StatusCode != HttpStatusCode.OK)
                return $"{response.StatusCode}";
            var items = SseParser.Create(await response.Content.ReadAsStreamAsync(Cancel)).EnumerateAsync(Cancel);
            return (await items.FirstAsync(Cancel).AsTask().WaitAsync(TeamInstallation.MaxWait, Cancel)).Data;
        }
    }

    private protected async Task<Guid> SendAsync(Func<AgentContext, Task> script) =>
        await Chat.SendAsync(site.Does(script), $"{Guid.NewGuid()}", cancellationToken: Cancel);
}

public sealed class The_feed_of_a_conversation_in_one_process(Embedded site) : ConversationFeedContract(site), IClassFixture<Embedded>;
