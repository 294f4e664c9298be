using Coordination.Persistence.Tests;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using static Coordination.Host.Tests.Feed.Watching;

namespace Coordination.Host.Tests.Feed;

[Trait("needs", "servers")]
public sealed class The_feed_of_a_conversation_on_servers : ConversationFeedContract, IClassFixture<FeedInstallation.OnServers>
{
    private readonly FeedInstallation.OnServers site;

    public The_feed_of_a_conversation_on_servers(FeedInstallation.OnServers site)
        : base(site) => this.site = site;

    [Fact]
    public async Task Reads_a_thousand_turns_in_pages_and_polls_for_many_conversations_at_once()
    {
        var run = await SendAsync(_ => Task.CompletedTask);
        await site.Runs.WaitAsync(new RunHandle<FeedInstallation.Result>(run), TeamInstallation.MaxWait, Cancel);
        await site.ExecuteAsync(
            """
            WITH copies AS (
                INSERT INTO §conversation_turn
                SELECT c.* FROM §conversation_turn t, generate_series(2, 1000) n,
                    jsonb_populate_record(t, jsonb_build_object('number', n, 'run_id', gen_random_uuid(), 'message_id', n)) c
                WHERE t.run_id = @run RETURNING conversation_id)
            UPDATE §conversation SET last_turn = 1000, settled_turn = 1000 WHERE id IN (SELECT conversation_id FROM copies)
            """,
            run
        );
        var direct = new NpgsqlConnectionStringBuilder(site.Database);
        await using var counter = new RoundTripCounter(direct.Host!, direct.Port);
        var through = new NpgsqlConnectionStringBuilder(site.Database) { Host = "127.0.0.1", Port = counter.Port };
        await using var program = new ServiceCollection().AddCoordinationClient(through.ConnectionString).BuildServiceProvider();
        var runs = program.GetRequiredService<RunClient>();
        var events = await runs.Conversation(Writer, Chat.Key).ReadAsync(null, EndOf(1_000));

        var catchingUp = await counter.CountAsync(() => runs.Conversation(Writer, Chat.Key).ReadAsync(null, EndOf(1_000)));
        // With the cursor of another conversation, each reader gets a gap from its first poll.
        var polling = await counter.CountAsync(() =>
            Task.WhenAll(Enumerable.Range(0, 500).Select(key => runs.Conversation(Writer, $"{key}").ReadAsync(events[0].Cursor, _ => true)))
        );

        TestContext.Current.TestOutputHelper?.WriteLine($"Round trips: {catchingUp} to catch up, {polling} to poll.");
        events.Select(one => one.Turn ?? 0).ShouldBe(Enumerable.Range(3, 3_000).Select(index => index / 3));
        catchingUp.ShouldBeLessThanOrEqualTo(25);
        polling.ShouldBeLessThanOrEqualTo(50);
    }
}
