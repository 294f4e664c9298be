using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Persistence.Tests;

/// <summary>PostgreSQL abbreviates them. No reader decodes them, so what holds here holds for the sweeps of earlier releases.</summary>
[Trait("needs", "servers")]
public sealed class The_headers_of_a_waiting_message
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Take_under_two_fifths_of_their_length_until_the_row_is_claimed()
    {
        await using var store = await PostgresStores.StartAsync(TimeSpan.FromMilliseconds(1));
        var sent = Message();
        await CommitAsync(store, sent);
        (await MetaAsync(store, "outbox")).Length.ShouldBeLessThan(MessageMeta.Write(sent)!.Length * 2 / 5);

        await store.Units.ExecuteAsync(new Statement("SELECT pg_sleep_until(max(due_at)) FROM coordination.outbox"), Ct);
        var claimed = await store.Get<IOutboxStore>().ClaimDueAsync(10, TimeSpan.FromMinutes(1), Ct);

        MessageMeta.Write(claimed.ShouldHaveSingleItem().Message).ShouldBe(MessageMeta.Write(sent));
    }

    [Theory]
    [InlineData("\u0001\u0002\u0014\t\n ä")]
    [InlineData("\",\"coord-hops\":\"")]
    public async Task Reach_a_dead_letter_unchanged_whatever_they_contain(string text)
    {
        await using var store = await PostgresStores.StartAsync(grace: null);
        var sent = Message(stepId: text) with { GroupId = null };
        await CommitAsync(store, sent);

        await store.Get<IOutboxStore>().ParkAsync(store.Relay.Commits.Single().Rows.Single().Id, ReasonCode.Degraded, "refused", Ct);

        (await MetaAsync(store, "dead_letter")).ShouldBe(MessageMeta.Write(sent));
    }

    [Fact]
    public async Task Are_those_of_the_new_timer_when_it_replaces_one_of_another_run()
    {
        await using var store = await PostgresStores.StartAsync(grace: null);
        var first = Message() with { Token = Guid.NewGuid(), Delay = TimeSpan.FromHours(1) };
        var second = Message() with { Token = first.Token, Delay = first.Delay };

        await CommitAsync(store, first);
        await CommitAsync(store, second);

        (await MetaAsync(store, "outbox")).ShouldBe(MessageMeta.Write(second));
    }

    [Fact]
    public async Task Do_not_grow_if_they_are_too_long_to_have_been_abbreviated()
    {
        await using var store = await PostgresStores.StartAsync(grace: null);
        await CommitAsync(store, Message());

        await store.Units.ExecuteAsync(new Statement("UPDATE coordination.outbox SET meta = repeat(chr(1), 2001)"), Ct);

        (await MetaAsync(store, "outbox")).Length.ShouldBe(2001);
    }

    private static OutgoingMessage Message(string stepId = "refund")
    {
        var run = Guid.NewGuid();
        return ContractOutgoing.To(
            Wire.AgentEndpoint("refund"),
            new CancelStep
            {
                RunId = run,
                StepId = "refund",
                Attempt = 1,
            },
            new Envelope
            {
                MessageId = Guid.NewGuid(),
                TransactionId = run,
                CausationId = Guid.NewGuid(),
                RunId = run,
                StepId = stepId,
                Attempt = 1,
                Sender = new Sender
                {
                    Type = "host",
                    Instance = "host-1",
                    Build = "1.0.0",
                },
                SentAt = DateTimeOffset.UnixEpoch,
                Deadline = DateTimeOffset.UnixEpoch,
            }
        );
    }

    private static async Task CommitAsync(StoreFixture store, OutgoingMessage message)
    {
        await using var work = store.Units.Create();
        work.Send(message);
        await work.CommitAsync(Ct);
    }

    private static async Task<string> MetaAsync(StoreFixture store, string table) =>
        (await store.Units.QueryAsync(new Statement($"SELECT meta FROM {store.Sql.Table(table)}"), row => row.GetString(0), Ct)).Single();
}
