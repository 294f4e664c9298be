using System.Collections.Concurrent;

namespace Coordination.Models.Tests.Replay;

/// <summary>The law of replay: one uninterrupted execution explains everything that the world saw. COORDINATION_REPLAY_PROGRAMS sets the number of programs.</summary>
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
[Trait("tier", "ci")]
public sealed class Any_program
{
    private static readonly int Programs = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_REPLAY_PROGRAMS"), out var wanted)
        ? wanted
        : 300;

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_awaits_only_its_context_ends_as_if_it_had_never_been_interrupted(bool isStrict) =>
        (await FailuresAsync(percent: 45, seed => new Trial(seed, Hops.None, isStrict), (trial, _) => trial.Holds == 0)).ShouldBeEmpty();

    [Fact]
    public async Task That_is_killed_at_the_last_checkpoint_of_a_helper_continues_there_in_every_replay() =>
        (await new Trial(530, Hops.None, isStrict: true).RunAsync()).ShouldBeTrue();

    [Fact]
    public async Task That_nests_checkpoint_loops_keeps_the_values_after_the_inner_loop() =>
        (await new Trial(156, Hops.None, isStrict: false).RunAsync()).ShouldBeTrue();

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_names_its_branches_may_await_anything_outside_races(bool isStrict) =>
        (await FailuresAsync(percent: 22, seed => new Trial(seed, Hops.Named, isStrict), (trial, _) => trial.Holds == 0)).ShouldBeEmpty();

    [Theory]
    [InlineData(Hops.InRaces, true), InlineData(Hops.InRaces, false)]
    [InlineData(Hops.Unnamed, true), InlineData(Hops.Unnamed, false)]
    [InlineData(Hops.DecideRaces, true), InlineData(Hops.DecideRaces, false)]
    public async Task That_the_history_cannot_follow_may_be_held_but_is_never_wrong(Hops hops, bool isStrict) =>
        (await FailuresAsync(percent: 8, seed => new Trial(seed, hops, isStrict), (_, _) => true)).ShouldBeEmpty();

    [Fact]
    public async Task That_throttles_its_branches_is_not_held_by_default() =>
        (
            await FailuresAsync(percent: 8, seed => new Trial(seed, Hops.Throttled, isStrict: false), (trial, _) => trial.Holds == 0)
        ).ShouldBeEmpty();

    [Theory, InlineData(Change.Input, true), InlineData(Change.Reads, false), InlineData(Change.Arguments, false)]
    public async Task That_a_deployment_changes_is_held_before_it_acts_and_ends_after_the_rollback(Change change, bool isStrict) =>
        (await FailuresAsync(percent: 9, seed => new Trial(seed, Hops.None, isStrict, change), (_, hasEnded) => hasEnded)).ShouldBeEmpty();

    private static async Task<string> FailuresAsync(int percent, Func<int, Trial> create, Func<Trial, bool, bool> isAccepted)
    {
        var failures = new ConcurrentQueue<string>();
        await Parallel.ForAsync(
            0,
            Programs * percent / 100,
            new ParallelOptions { MaxDegreeOfParallelism = 12 },
            async (seed, _) =>
            {
                var trial = create(seed);
                try
                {
                    (isAccepted(trial, await trial.RunAsync()) || trial.Program.MayBlockSiblings).ShouldBeTrue("the step was held");
                }
                catch (Exception wrong)
                {
                    failures.Enqueue(
                        $"\n{await trial.ReportAsync()}\n  {wrong.Message.ReplaceLineEndings(" ")} {wrong.InnerException?.Message}"
                    );
                }
            }
        );
        return string.Concat(failures);
    }
}
