using System.Net.ServerSentEvents;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Monitor.Tests.Runs;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Live;

[Trait("kind", "security")]
public sealed class When_a_customer_follows_a_conversation(ClerkOnSqlite clerk) : IClassFixture<ClerkOnSqlite>, IAsyncLifetime
{
    private static readonly AgentContract<Line, JsonElement> Desk = new("clerk");
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly string customer = $"{Guid.NewGuid()}";
    private WebApplication app = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RunClient Runs => clerk.Host.Runs;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore().AddSingleton(Runs);
        app = builder.Build();
        app.MapConversationFeed("/plain", Desk, CustomerOfAsync);
        app.MapConversationFeed(
            "/events",
            Desk,
            CustomerOfAsync,
            admitQuestion: (_, asked) => Task.FromResult(asked.QuestionId == "address")
        );
        await app.StartAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync(CancellationToken.None);
        await app.DisposeAsync();
    }

    [Theory, InlineData("own"), InlineData("child"), InlineData("doubt")]
    public async Task The_feed_says_only_that_the_turn_waits(string asker)
    {
        await SendAsync(context =>
            asker == "doubt" ? context.Effect("fraud-report", EffectClass.Irreversible, null, (_, _) => throw new TimeoutException())
            : asker == "child" && context.IsInConversation ? context.CallAsync<JsonElement>("check", "clerk", new { }, Cancel)
            : context.AskPersonAsync(
                "fraud",
                new PersonQuestion<bool>("Fraud score 0.9. Refund anyway?") { Assignee = "fraud team" },
                Cancel
            )
        );

        var events = await ReadAsync("/plain", until: "\"question\"");

        string.Concat(events).ShouldNotContain("fraud");
        JsonElement
            .Parse(events[^1])
            .EnumerateObject()
            .Select(member => member.Name)
            .ShouldBe(["cursor", "kind", "runId", "stepId", "at", "status", "turn"]);
        var watched = Runs.Conversation(Desk, customer).WatchAsync(cancellationToken: Cancel);
        (await watched.FirstAsync(one => one.Kind == FeedEventKind.Question, Cancel)).Text!.ShouldContain("fraud");
    }

    [Fact]
    public async Task The_feed_does_not_say_why_a_turn_waited_or_ended()
    {
        var turn = await SendAsync(context =>
            context.Read<int>(
                "score",
                null,
                _ => throw new TransientFailure("The fraud service is down.") { RetryAfter = TimeSpan.FromMinutes(5) }
            )
        );
        var events = await ReadAsync("/plain", until: "\"suspended\"");

        await Runs.CancelAsync(turn, "staff", force: true, cancellationToken: Cancel);
        await Runs.WaitAsync(turn.RunId, MaxWait, Cancel);
        var cursor = JsonElement.Parse(events[^1]).GetProperty("cursor").GetString();
        events.AddRange(await ReadAsync($"/plain?after={cursor}", until: "\"end\""));

        string.Concat(events).ShouldNotContain("fraud");
        string.Concat(events).ShouldNotContain("reason");
        (await Runs.WatchAsync(turn, cancellationToken: Cancel).ToListAsync(Cancel)).ShouldContain(one => $"{one.Text}".Contains("fraud"));
    }

    [Theory, InlineData("address", true), InlineData("fraud", false)]
    public async Task An_option_admits_chosen_questions(string questionId, bool isShown)
    {
        await SendAsync(context => Task.FromResult(context.AskPerson<bool>(questionId, "Is that right?")));

        var events = await ReadAsync("/events", until: "\"question\"");

        (events[^1].Contains("Is that right?"), events[^1].Contains(questionId)).ShouldBe((isShown, isShown));
    }

    private Task<string?> CustomerOfAsync(HttpContext http) => Task.FromResult<string?>(customer);

    private Task<RunHandle<JsonElement>> SendAsync(Func<AgentContext, Task> work)
    {
        clerk.Script.Work = async (context, _) =>
        {
            await work(context);
            return new { done = true };
        };
        return Runs.Conversation(Desk, customer).SendAsync(new Line("Refund me."), "1", cancellationToken: Cancel);
    }

    private async Task<List<string>> ReadAsync(string path, string until)
    {
        using var deadline = new CancellationTokenSource(MaxWait);
        using var client = new HttpClient();
        await using var stream = await client.GetStreamAsync(new Uri(app.Urls.Single() + path), deadline.Token);
        List<string> events = [];
        await foreach (var item in SseParser.Create(stream).EnumerateAsync(deadline.Token))
        {
            events.Add(item.Data);
            if (item.Data.Contains(until, StringComparison.Ordinal))
                break;
        }
        return events;
    }

    private sealed record Line(string Text);
}
