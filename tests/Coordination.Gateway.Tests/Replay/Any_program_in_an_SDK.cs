using System.Collections.Concurrent;
using Coordination.Models.Tests.Replay;
using Coordination.Testing;

namespace Coordination.Gateway.Tests.Replay;

/// <summary>The law of replay, across the socket: one uninterrupted execution explains everything that the world saw.</summary>
[Trait("kind", "counterexample"), Trait("run", "alone"), Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Any_program_in_an_SDK(ITestOutputHelper output)
{
    private static readonly int Programs = TestSize.Of(ordinary: 100, full: 2_000);

    private static readonly Node KeptLoop = Of(Op.KeptLoop, Of(Op.Ask), Of(Op.Read));

    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public async Task That_awaits_only_its_context_ends_as_if_it_had_never_been_interrupted(string sdk)
    {
        var trials = await CheckAsync(sdk, share: 64, mayBeHeld: false, Hops.None);

        trials.Count(trial => trial.Crashes > 0).ShouldBeGreaterThan(trials.Length / 5);
    }

    [Theory, MemberData(nameof(Sdks))]
    public Task That_has_lost_a_race_does_not_win_it_by_skipping_several_loops(string sdk) =>
        CheckAsync(sdk, Of(Op.Any, Of(Op.Seq, KeptLoop, KeptLoop), Of(Op.Read)));

    [Theory, MemberData(nameof(Sdks))]
    public Task That_sleeps_twice_after_a_skipped_loop_keeps_the_order_of_its_sleeps(string sdk) =>
        CheckAsync(sdk, Of(Op.Seq, KeptLoop, Of(Op.Seq, Of(Op.Sleep), Of(Op.Act), Of(Op.Ask))));

    [Theory, MemberData(nameof(Sdks))]
    public Task That_names_its_branches_may_await_anything_outside_races(string sdk) =>
        CheckAsync(sdk, share: 24, mayBeHeld: false, Hops.Named);

    [Theory, MemberData(nameof(Sdks))]
    public async Task That_the_history_cannot_follow_may_be_held_but_is_never_wrong(string sdk)
    {
        var trials = await CheckAsync(sdk, share: 12, mayBeHeld: true, Hops.InRaces, Hops.Unnamed, Hops.DecideRaces);

        // Only a program that ends is compared with the reference.
        trials.Count(trial => trial.Holds == 0).ShouldBeGreaterThan(trials.Length / 3);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task That_awaits_only_its_context_may_be_held_without_the_turn_protocol(string sdk)
    {
        using var relay = new ActivationRemover();
        await using var interpreter = await RemoteProgram.StartAsync(Sdk.Named(sdk).Interpreter, relay.Start);
        Trial[] trials = [.. Enumerable.Range(0, 300).Select(seed => new Trial(seed, Hops.None))];

        await RunAsync(trials.TakeWhile(_ => !trials.Any(trial => trial.Holds > 0)), [interpreter], mayBeHeld: true);

        trials.ShouldContain(trial => trial.Holds > 0);
    }

    [Fact]
    public async Task That_one_version_of_Node_has_begun_replays_on_another()
    {
        (await MajorVersionAsync(NodeEnvironment.Previous)).ShouldNotBe(await MajorVersionAsync(NodeEnvironment.Current));
        await using var current = await RemoteProgram.StartAsync(Sdk.TypeScript("interpreter.ts"));
        await using var previous = await RemoteProgram.StartAsync(Sdk.TypeScript("interpreter.ts", NodeEnvironment.Previous));

        await CheckAsync([previous, current], share: 24, mayBeHeld: false, Hops.None, Hops.None, Hops.Named);
    }

    private static Node Of(Op op, params Node[] parts) => new(op, 0, parts);

    /// <summary>Runs one program with different crashes and orders of its results.</summary>
    private static async Task CheckAsync(string sdk, Node program)
    {
        await using var interpreter = await RemoteProgram.StartAsync(Sdk.Named(sdk).Interpreter);
        var trials = Enumerable.Range(0, 12).Select(seed => new Trial(seed, Hops.None, program));

        (await RunAsync(trials, [interpreter], mayBeHeld: false)).ShouldBeEmpty(interpreter.Output);
    }

    private static async Task<string> MajorVersionAsync(string node)
    {
        using var child = new Child([node, "--version"]);
        (await child.ExitCodeAsync()).ShouldBe(0, child.Output);
        return child.Output.Trim().Split('.')[0];
    }

    /// <summary>Returns the reports of the trials that have failed.</summary>
    private static async Task<string> RunAsync(IEnumerable<Trial> trials, RemoteProgram[] interpreters, bool mayBeHeld)
    {
        var failures = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(
            trials.TakeWhile(_ => failures.Count < 10),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (trial, _) =>
            {
                try
                {
                    await trial.RunAsync(interpreters);
                    (mayBeHeld || trial.Holds == 0).ShouldBeTrue("the step was held");
                }
                catch (Exception wrong)
                {
                    var cause = $"{wrong.Message.ReplaceLineEndings(" ")} {wrong.InnerException?.Message}";
                    failures.Enqueue($"\n{await trial.ReportAsync()}\n  {cause}");
                }
            }
        );
        return string.Concat(failures);
    }

    /// <summary>Runs a family of programs, whose size is <paramref name="share"/> percent of <see cref="Programs"/>.</summary>
    private async Task<Trial[]> CheckAsync(string sdk, int share, bool mayBeHeld, params Hops[] kinds)
    {
        await using var interpreter = await RemoteProgram.StartAsync(Sdk.Named(sdk).Interpreter);
        return await CheckAsync([interpreter], share, mayBeHeld, kinds);
    }

    private async Task<Trial[]> CheckAsync(RemoteProgram[] interpreters, int share, bool mayBeHeld, params Hops[] kinds)
    {
        var seeds = Enumerable.Range(TestSeed.First(0), Programs * share / 100);
        Trial[] trials = [.. seeds.Select(seed => new Trial(seed, kinds[seed / 4 % kinds.Length]))];

        (await RunAsync(trials, interpreters, mayBeHeld)).ShouldBeEmpty(string.Join('\n', interpreters.Select(one => one.Output)));

        output.WriteLine(SuiteFigure.Line(trials.Length, "programs"));
        output.WriteLine(SuiteFigure.Line(trials.Sum(trial => trial.Crashes), "crashes"));
        return trials;
    }
}
