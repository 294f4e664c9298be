using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Locks;

[Trait("kind", "counterexample")]
public sealed class Any_history_of_locks
{
    [Theory, InlineData(false), InlineData(true)]
    [Trait("req", "LCK-01"), Trait("req", "LCK-05"), Trait("req", "STA-01")]
    public async Task Has_one_holder_at_a_time_ends_every_run_loses_no_update_and_leaves_no_request(bool losesWakeUps)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var seed in Enumerable.Range(TestSeed.First(0), RunPropertyTests.Iterations / 3))
        {
            var world = new LockWorld(seed, losesWakeUps);
            try
            {
                await world.RunAsync();
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"Seed {seed} fails.", error);
            }
            seen.UnionWith(world.Seen);
        }

        string[] cases =
        [
            "lock delay",
            "lock-revoked",
            "lock-revoked of a run",
            "lock-revoked of a run below a holder",
            "lock-granted of a run below a holder",
            "step-suspended below a holder",
            "step-compensated below a holder",
            "record-written below a holder",
        ];
        cases.Except(seen, StringComparer.Ordinal).ShouldBeEmpty();
    }
}
