using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.Edges.Tests;

/// <summary>M9: a broker takes a message for which there is no queue and drops it. Here the row stays, with its reason.</summary>
[Trait("needs", "servers")]
[Trait("depends", "server-version")]
public sealed class Missing_queues
{
    private const string Later = "edge-later";

    [Fact]
    [Trait("req", "OBX-01")]
    public async Task Leave_the_row_pending_with_its_reason_until_there_is_one()
    {
        var (desk, broker) = await EndpointHost.OpenAsync();
        await using var _ = desk;
        await using var letters = await Letters.OpenAsync(broker);
        var (waiting, neighbour) = (Guid.CreateVersion7(), Guid.CreateVersion7());

        await desk.AcceptAsync(desk.Message(waiting, Later), desk.Message(neighbour));

        await Eventually.Until(async () => (await PendingAsync(desk)).Any(row => row.Attempts >= 2), EndpointHost.Soon, "two refusals");
        var pending = (await PendingAsync(desk)).ShouldHaveSingleItem();
        pending.Endpoint.ShouldBe(Later);
        pending.Error.ShouldContain(Later);
        (await desk.EffectsAsync()).ShouldContainKeyAndValue(neighbour, 1);
        (await desk.ParkedAsync()).ShouldBeEmpty();

        await letters.DeclareAsync(Later);
        await letters.BindAsync(Later);

        await Eventually.Until(async () => await letters.CountAsync(Later) == 1, EndpointHost.Soon, "the message in its queue");
        await Eventually.Until(async () => (await PendingAsync(desk)).Count == 0, EndpointHost.Soon, "an empty outbox");
    }

    [Fact]
    public async Task That_never_come_get_the_message_parked_after_its_tries()
    {
        var (desk, _) = await EndpointHost.OpenAsync(outbox: options =>
        {
            options.MaxAttempts = 3;
            options.RetryDelay = TimeSpan.FromMilliseconds(50);
        });
        await using var closing = desk;

        await desk.AcceptAsync(desk.Message(Guid.CreateVersion7(), Later));

        var parked = await desk.OneParkedAsync();
        parked.Direction.ShouldBe("out");
        parked.Reason.ShouldBe(ReasonCode.RetryBudgetExhausted);
        parked.Detail.ShouldContain(Later);
        (await PendingAsync(desk)).ShouldBeEmpty();
    }

    /// <summary>The first hour: somebody submits, or starts an agent, before there was ever a host.</summary>
    [Fact]
    public async Task Of_the_host_are_waited_for_however_long_it_takes()
    {
        var (desk, broker) = await EndpointHost.OpenAsync(outbox: options =>
        {
            options.MaxAttempts = 2;
            options.RetryDelay = TimeSpan.FromMilliseconds(50);
        });
        await using var closing = desk;
        await using var letters = await Letters.OpenAsync(broker);

        await desk.AcceptAsync(Enumerable.Range(0, 5).Select(_ => desk.Message(Guid.CreateVersion7(), Wire.RunsEndpoint)));
        await Eventually.Until(
            async () => (await PendingAsync(desk)).Count(row => row.Error.Contains("start one", StringComparison.Ordinal)) >= 3,
            EndpointHost.Soon,
            "more tries than a message has"
        );
        (await PendingAsync(desk)).ShouldAllBe(row => row.Attempts == 0);

        await letters.DeclareAsync(Wire.RunsEndpoint);
        await letters.BindAsync(Wire.RunsEndpoint);

        await Eventually.Until(async () => await letters.CountAsync(Wire.RunsEndpoint) == 5, TimeSpan.FromSeconds(10), "all in the queue");
        (await desk.ParkedAsync()).ShouldBeEmpty();
    }

    private static Task<IReadOnlyList<(string Endpoint, int Attempts, string Error)>> PendingAsync(EndpointHost desk) =>
        desk.QueryAsync(
            "SELECT endpoint, attempts, coalesce(last_error, '') FROM coordination.outbox",
            row => (row.GetString(0), row.GetInt32(1), row.GetString(2))
        );
}
