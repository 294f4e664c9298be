using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;
using MassTransit;
using MassTransit.SagaStateMachine;

namespace Coordination.Sagas.Tests.LifeCycles;

[Trait("tier", "wide")]
public sealed partial class The_declared_life_cycles
{
    private static IEnumerable<Transition> OfSteps =>
        Enum.GetValues<StepStatus>().SelectMany(from => StepLifeCycle.After(from).Select(to => OfStep(from, to)));

    [Fact]
    [Trait("kind", "counterexample")]
    [Trait("tier", "ci")]
    public void Have_exactly_the_transitions_that_random_runs_and_their_steps_take()
    {
        var untaken = Declaration.OfRuns.Transitions.Concat(OfSteps).ToHashSet();
        var violations = new Dictionary<string, int>();
        // The fixed seeds take every transition, which fresh ones might miss by chance.
        foreach (var seed in Enumerable.Range(0, 5_000).Union(Enumerable.Range(TestSeed.First(0), RunPropertyTests.Iterations)))
        {
            foreach (var (taken, decision) in new RandomRun(seed).Decisions())
            {
                untaken.Remove(taken);
                if (Declaration.OfRuns.Violation(taken, decision.Refusal is not null) is { } violation)
                    violations.TryAdd(violation, seed);
                foreach (var step in decision.StepTransitions)
                {
                    untaken.Remove(OfStep(step.From, step.To));
                    if (!step.IsDeclared)
                        violations.TryAdd($"{OfStep(step.From, step.To)} is not declared", seed);
                }
            }
        }

        violations.Select(one => $"{one.Key} (seed {one.Value})").Concat(untaken.Select(one => $"{one} was never taken")).ShouldBeEmpty();
    }

    [Fact]
    public void Handle_or_ignore_every_event_in_every_stored_status()
    {
        Unhandled(Declaration.RunMachine, Enum.GetNames<RunStatus>()).ShouldBeEmpty();
        Unhandled(Declaration.BallotMachine, Enum.GetNames<BallotStatus>()).ShouldBeEmpty();

        static IEnumerable<string> Unhandled(StateMachine machine, string[] statuses) =>
            statuses.SelectMany(status =>
                machine.Events.Except(machine.NextEvents(machine.GetState(status))).Select(one => $"{status}: {one.Name}")
            );
    }

    [Fact]
    public void Are_the_graphs_that_MassTransit_draws()
    {
        ShouldMatch(Declaration.RunMachine.GetGraph(), Declaration.OfRuns);
        ShouldMatch(Declaration.BallotMachine.GetGraph(), Declaration.OfBallots);

        static void ShouldMatch(StateMachineGraph graph, Declaration declared) =>
            graph
                .Edges.Select(edge => (NameOf(edge.From), NameOf(edge.To)))
                .ShouldBe(
                    declared.Transitions.SelectMany(one => new[] { (one.From, one.Message), (one.Message, one.To) }).Distinct(),
                    ignoreOrder: true
                );

        static string NameOf(Vertex vertex) => vertex.VertexType == typeof(State) ? vertex.Title : vertex.TargetType.Name;
    }

    [Fact]
    public void Are_the_diagrams_in_the_manual()
    {
        var page = PathOf("../../../docs/reference/life-cycles.md");
        var diagrams = new Queue<string>([
            Diagram(Declaration.OfRuns.Transitions),
            Diagram(OfSteps.Prepend(new Transition(Declaration.Initial, "", $"{default(StepStatus)}"))),
            Diagram(Declaration.OfBallots.Transitions),
        ]);

        SnapshotFile.ShouldMatch(StateDiagram().Replace(File.ReadAllText(page), _ => diagrams.Dequeue()), page);
        diagrams.ShouldBeEmpty();
    }

    private static string Diagram(IEnumerable<Transition> transitions) =>
        "stateDiagram-v2\n"
        + string.Concat(transitions.Select(one => $"    {(one.From == Declaration.Initial ? "[*]" : one.From)} --> {one.To}\n").Distinct());

    private static Transition OfStep(StepStatus from, StepStatus to) => new($"{from}", "step", $"{to}");

    private static string PathOf(string relative, [CallerFilePath] string source = "") =>
        Path.Combine(Path.GetDirectoryName(source)!, relative);

    [GeneratedRegex("stateDiagram-v2[^`]*", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex StateDiagram();
}
