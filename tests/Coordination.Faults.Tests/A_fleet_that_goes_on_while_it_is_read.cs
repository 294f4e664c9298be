using Coordination.Faults.Checker;

namespace Coordination.Faults.Tests;

/// <summary>
/// Agents announce themselves at any moment, also between two tables the checker reads. Seed 4242 of the fault suite once ended with three messages that were
/// handled and that nobody had sent: they had been sent and handled after one table was read and before the other was.
/// </summary>
[Collection(Fleets.OneAtATime)]
[Trait("needs", "servers")]
public sealed class A_fleet_that_goes_on_while_it_is_read
{
    [Fact]
    public async Task Is_judged_as_it_was_at_one_moment()
    {
        var ct = TestContext.Current.CancellationToken;
        var logs = Directory.CreateTempSubdirectory("coordination-reader-");
        await using var world = await World.WithUndisturbedBrokerAsync(ct);
        await using (var fleet = new ProcessFleet(world, SuiteSettings.Short, logs.FullName))
        {
            await fleet.MigrateAsync(ct);
        }

        await world.WatchAsync(ct);
        var announced = 0;
        async Task AnnounceAsync()
        {
            await using var command = world.Store.CreateCommand(
                """
                WITH sent AS (
                  INSERT INTO faults.outbox_log (message_id, endpoint, type, timer, mandatory, at)
                  VALUES (gen_random_uuid(), 'coordination-registry', 'agent.announced.v1', false, true, clock_timestamp()) RETURNING message_id)
                INSERT INTO coordination.inbox (bucket, consumer_id, message_id, received_at) SELECT 1, gen_random_uuid(), message_id, clock_timestamp() FROM sent
                """
            );
            await command.ExecuteNonQueryAsync(ct);
            announced++;
        }

        await AnnounceAsync();
        await using var store = await Moment.OfAsync(world.Store, ct, meanwhile: AnnounceAsync);
        await using var ledger = await Moment.OfAsync(world.Ledger, ct);
        var evidence = await EvidenceReader.ReadAsync(store, ledger, [], ct);

        announced.ShouldBeGreaterThan(5);
        Messages.NothingIsHandledThatNobodySent(evidence).ShouldBeEmpty();
        Messages.EveryStoredMessageIsHandledOnce(evidence).ShouldBeEmpty();
        evidence.Handled.Count.ShouldBe(1);
        logs.Delete(recursive: true);
    }
}
