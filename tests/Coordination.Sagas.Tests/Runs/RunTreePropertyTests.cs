using CsCheck;

namespace Coordination.Sagas.Tests.Runs;

/// <summary>Random trees of runs that fail, are cancelled and undone in any order.</summary>
[Trait("kind", "counterexample")]
[Trait("req", "BKP-06")]
[Trait("tier", "ci")]
public sealed class RunTreePropertyTests
{
    private static readonly Gen<int[]> Choices = Gen.Int[0, 5039].Array[0, 250];

    [Fact]
    [Trait("req", "WAL-10")]
    public void A_tree_is_undone_once_from_its_end_to_its_beginning_unless_it_has_passed_a_pivot() =>
        Choices.Sample(
            choices =>
            {
                var tree = new RunTreeWorld(choices);
                tree.LetAllEnd();
                tree.Check();
            },
            iter: RunPropertyTests.Iterations,
            print: choices => string.Join(',', choices)
        );

    [Fact]
    [Trait("req", "CTR-09")]
    public void Every_run_of_a_tree_ends_in_time_though_no_worker_answers() =>
        Choices.Sample(
            choices =>
            {
                var tree = new RunTreeWorld(choices);
                tree.Happen(atMost: choices.Length / 3);
                tree.LetTimersFire();
            },
            iter: RunPropertyTests.Iterations / 4,
            print: choices => string.Join(',', choices)
        );
}
