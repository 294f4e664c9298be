using System.Collections.Concurrent;
using Coordination.Testing;

namespace Coordination.Models.Tests.Replay;

/// <summary>
/// The law of replay: one uninterrupted execution explains everything that the world saw. COORDINATION_REPLAY_PROGRAMS raises the number of programs.
/// The six kinds of <see cref="Hops"/> share that number, and most programs are tried in both modes.
/// </summary>
/// <remarks>
/// A seed determines the program, but not the order of its threads: the programs use the thread pool and real delays, because replay must cope with those.
/// A failure may therefore need several runs to recur. It names a file with the history that led to it.
/// </remarks>
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Any_program(ITestOutputHelper output)
{
    private const int LeastPrograms = 300;

    private static readonly int Programs = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_REPLAY_PROGRAMS"), out var wanted)
        ? Math.Max(wanted, LeastPrograms)
        : LeastPrograms;

    [Theory, InlineData(true), InlineData(false)]
    public Task That_awaits_only_its_context_ends_as_if_it_had_never_been_interrupted(bool isStrict) =>
        CheckAsync(share: 46, leastUnheld: 90, seed => new Trial(seed, Hops.None, isStrict), (trial, _) => trial.Holds == 0);

    [Fact]
    public async Task That_is_killed_at_the_last_checkpoint_of_a_helper_continues_there_in_every_replay() =>
        (await new Trial(530, Hops.None, isStrict: true).RunAsync()).ShouldBeTrue();

    [Fact]
    public async Task That_nests_checkpoint_loops_keeps_the_values_after_the_inner_loop() =>
        (await new Trial(156, Hops.None, isStrict: false).RunAsync()).ShouldBeTrue();

    [Theory, InlineData(166, Hops.None), InlineData(555, Hops.None), InlineData(438, Hops.Named), InlineData(578, Hops.Named)]
    public async Task That_races_a_vote_in_code_which_a_replay_skips_may_act_afterwards(int seed, Hops hops) =>
        (await new Trial(seed, hops, isStrict: true).RunAsync()).ShouldBeTrue();

    [Theory, InlineData(408), InlineData(443), InlineData(699), InlineData(1185), InlineData(1377)]
    public async Task That_has_checkpoints_in_branches_or_functions_never_shows_a_starting_value_again(int seed)
    {
        (await new Trial(seed, Hops.None, isStrict: true).RunAsync()).ShouldBeTrue();
        (await new Trial(seed, Hops.None, isStrict: false).RunAsync()).ShouldBeTrue();
    }

    [Theory, InlineData(true), InlineData(false)]
    public Task That_names_its_branches_may_await_anything_outside_races(bool isStrict) =>
        CheckAsync(share: 22, leastUnheld: 90, seed => new Trial(seed, Hops.Named, isStrict), (trial, _) => trial.Holds == 0);

    /// <summary>Holds are rare, unless a delay decides a race: then about 40 % end without one. The minimums leave room for chance among 24 programs.</summary>
    [Theory]
    [InlineData(Hops.InRaces, true, 70), InlineData(Hops.InRaces, false, 70)]
    [InlineData(Hops.Unnamed, true, 70), InlineData(Hops.Unnamed, false, 70)]
    [InlineData(Hops.DecideRaces, true, 10)]
    public Task That_the_history_cannot_follow_may_be_held_but_is_never_wrong(Hops hops, bool isStrict, int leastUnheld) =>
        CheckAsync(share: 8, leastUnheld, seed => new Trial(seed, hops, isStrict), (_, _) => true);

    /// <summary>
    /// If a delay and a call end at almost the same moment, the history shows only an effect with a new key. So does a throttle that admits another branch, which
    /// the released replay without strictness must not hold.
    /// </summary>
    [Fact]
    public async Task That_lets_a_delay_decide_a_race_without_strict_replay_rarely_acts_in_addition_and_then_marks_its_run()
    {
        var trials = await CheckAsync(
            share: 8,
            leastUnheld: 10,
            seed => new Trial(seed, Hops.DecideRaces, isStrict: false) { MayActInAddition = true },
            (_, _) => true
        );

        var additions = trials.Count(trial => trial.HasActedInAddition);
        output.WriteLine($"{additions} acted in addition");
        additions.ShouldBeLessThanOrEqualTo(1 + (trials.Length / 100));
    }

    [Fact]
    public Task That_throttles_its_branches_is_not_held_by_default() =>
        CheckAsync(share: 8, leastUnheld: 100, seed => new Trial(seed, Hops.Throttled, isStrict: false), (trial, _) => trial.Holds == 0);

    [Theory, InlineData(Change.Input, true), InlineData(Change.Reads, false), InlineData(Change.Arguments, false)]
    public async Task That_a_deployment_changes_is_held_before_it_acts_and_ends_after_the_rollback(Change change, bool isStrict)
    {
        var trials = await CheckAsync(
            share: 9,
            leastUnheld: 80,
            seed => new Trial(seed, Hops.None, isStrict, change),
            (_, hasEnded) => hasEnded
        );

        // Programs with a checkpoint or a retry are never changed.
        ShouldReach(25, trials.Count(trial => trial.HasHeldChange), trials.Length, "were changed and held");
    }

    [Theory, InlineData(true), InlineData(false)]
    public Task That_keeps_its_models_answers_is_not_disturbed_by_edits_of_its_prompts(bool isStrict) =>
        CheckAsync(
            share: 12,
            leastUnheld: 90,
            seed => new Trial(seed, Hops.None, isStrict, Change.Prompts),
            (trial, _) => trial.Holds == 0
        );

    [Theory, InlineData(333, true), InlineData(333, false), InlineData(354, true), InlineData(354, false)]
    public async Task That_repeats_a_prompt_in_a_checkpoint_loop_is_not_disturbed_when_an_edit_is_rolled_back(int seed, bool isStrict)
    {
        var trial = new Trial(seed, Hops.None, isStrict, Change.Prompts);

        (await trial.RunAsync()).ShouldBeTrue();

        trial.Holds.ShouldBe(0);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_is_cancelled_releases_each_of_its_payments_once(bool isStrict)
    {
        var trials = await CheckAsync(
            share: 8,
            leastUnheld: 90,
            seed => new Trial(seed, Hops.None, isStrict) { CancelledAfter = 1 + (seed % 3) },
            (_, hasEnded) => hasEnded
        );

        ShouldReach(40, trials.Count(trial => trial.Releases > 0), trials.Length, "released payments");
    }

    /// <summary>Runs a family of programs, and returns their trials.</summary>
    /// <param name="share">The size of the family, in percent of <see cref="Programs"/>.</param>
    /// <param name="leastUnheld">The percentage that must end without a hold of unchanged code. Only a program that ends is compared with the reference.</param>
    /// <param name="create">Creates the trial of a seed.</param>
    /// <param name="isAccepted">Judges a trial, given whether its program ended.</param>
    private async Task<Trial[]> CheckAsync(int share, int leastUnheld, Func<int, Trial> create, Func<Trial, bool, bool> isAccepted)
    {
        Trial[] trials = [.. Enumerable.Range(TestSeed.First(0), Programs * share / 100).Select(create)];
        var failures = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(
            trials,
            new ParallelOptions { MaxDegreeOfParallelism = 12 },
            async (trial, _) =>
            {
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

        string.Concat(failures).ShouldBeEmpty();
        ShouldReach(leastUnheld, trials.Count(trial => trial.Holds == 0), trials.Length, "ended without a hold");
        return trials;
    }

    private void ShouldReach(int percent, int count, int total, string what)
    {
        var summary = $"{count} of {total} programs from seed {TestSeed.First(0)} {what}";
        output.WriteLine(summary);
        count.ShouldBeGreaterThanOrEqualTo(total * percent / 100, summary);
    }
}
