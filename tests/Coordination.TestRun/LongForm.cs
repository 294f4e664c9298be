using Coordination.Testing;

namespace Coordination.TestRun;

/// <summary>A form of the tests that takes too long for every day: each by itself, in under an hour.</summary>
/// <param name="Name">What <c>./test.sh --full NAME</c> takes.</param>
/// <param name="Says">What it does.</param>
/// <param name="Program">The test program it belongs to.</param>
/// <param name="Choice">What xunit is told to choose.</param>
internal sealed record LongForm(string Name, string Says, string Program, IReadOnlyList<string> Choice)
{
    private const string Faults = "Coordination.Faults.Tests";
    private const string EndToEnd = "Coordination.EndToEnd.Tests";

    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether it is left out on native servers.</summary>
    public bool NeedsContainers { get; init; }

    public static readonly IReadOnlyList<LongForm> All =
    [
        new("faults", "100,000 messages and 200 random faults", Faults, ["-class", "*.A_fleet_under_faults"])
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new(
            "matrix",
            "1,000 processes killed around effects and calls of runs, and work stopped under load",
            Faults,
            [
                "-class",
                "*.Effects_of_killed_processes",
                "-class",
                "*.Trees_of_killed_processes",
                "-class",
                "*.A_step_of_twelve_effects_killed_at_each",
            ]
        )
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new("ballots", "1,000 hosts of ballots killed", Faults, ["-class", "*.Ballots_of_killed_hosts"])
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new(
            "budgets",
            "100 spenders, 5,000 model calls and killed workers under shared budgets",
            Faults,
            ["-class", "*.Budgets_of_killed_workers"]
        )
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new(
            "backends",
            "512 steps on a hidden rate limit, and an outage with restarted workers",
            Faults,
            ["-class", "*.Workers_that_share_a_backend"]
        )
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new(
            "locks",
            "three minutes of kills and freezes among the holders of locks",
            Faults,
            ["-class", "*.Locks_of_killed_and_frozen_processes"]
        )
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new("broker", "a broker that is away for ten minutes", EndToEnd, ["-class", "*.A_broker_that_is_away"])
        {
            Environment = With("COORDINATION_FAULTS_BROKER_DOWN_SECONDS", "600"),
        },
        new("step", "a step of five minutes", EndToEnd, Part.Where("long=step"))
        {
            Environment = With("COORDINATION_LONG_STEP_SECONDS", "300"),
        },
        new(
            "properties",
            "30,000 random courses of runs and ballots, 3,000 replays of records",
            "Coordination.Sagas.Tests",
            Part.Where("kind=counterexample")
        )
        {
            Environment = With(TestSize.Variable, "30000"),
        },
        new(
            "properties",
            "1,000 ballots with sealed votes, and 1,000 with a dissent",
            EndToEnd,
            ["-class", "*.Sealed_votes", "-class", "*.The_refund_case"]
        )
        {
            Environment = With(TestSize.Variable, "30000"),
        },
        new("properties", "1,000 random ballots on the command line", "Coordination.Host.Tests", ["-class", "*.When_a_policy_is_tried"])
        {
            Environment = With(TestSize.Variable, "30000"),
        },
        new(
            "properties",
            "200 waiting runs for each of five deployments",
            "Coordination.TestHost.Tests",
            ["-class", "*.When_a_build_is_checked"]
        )
        {
            Environment = With(TestSize.Variable, "30000"),
        },
        new("properties", "300 random conversations", "Coordination.Models.Tests", ["-class", "*.Any_conversation"])
        {
            Environment = With("COORDINATION_CONVERSATIONS", "15"),
        },
        new(
            "simulation",
            "20,000 simulated courses of events, or as many as fifty minutes allow",
            "Coordination.Simulation.Tests",
            ["-class", "*.When_everything_fails", "-class", "*.When_a_bug_is_planted"]
        )
        {
            Environment = With("SIMULATION_SEEDS", "20000"),
        },
        new("versions", "processes of each release beside today's", Faults, Part.Where("long=versions")),
        new("day", "workers away, too few and of two versions", Faults, Part.Where("long=day"))
        {
            Environment = With("COORDINATION_FAULTS", "long"),
        },
        new(
            "compose",
            "the manual's commands that need Docker Compose or minutes",
            "Coordination.Packages.Tests",
            Part.Where("long=compose")
        )
        {
            Environment = With("COORDINATION_COMPOSE", "1"),
        },
        new("overlap", "a test's own broker, stopped and killed", "Coordination.Testing.Tests", Part.Where("long=overlap")),
        new("overlap", "the sample's workers killed, and long chains of runs, on servers", EndToEnd, Part.Where("long=overlap")),
        new("overlap", "an existing service killed around every commit", "Coordination.Packages.Tests", Part.Where("long=overlap")),
        new("overlap", "fifty conversations with killed hosts and workers", "Coordination.Telemetry.Tests", Part.Where("long=overlap")),
        new("overlap", "a frozen node of a broker cluster", "Coordination.Edges.Tests", Part.Where("long=overlap"))
        {
            NeedsContainers = true,
        },
        new(
            "overlap",
            "every route of the monitor in every theme and width",
            "Coordination.Monitor.Browser.Tests",
            Part.Where("long=overlap")
        ),
        new("mcp", "the MCP conformance suite and the TypeScript client", "Coordination.Mcp.Server.Tests", Part.Where("long=mcp")),
        new("packages", "two builds of one commit, compared", "Coordination.Packages.Tests", Part.Where("long=packages"))
        {
            Environment = With("COORDINATION_PACK_TWICE", "1"),
        },
    ];

    private static Dictionary<string, string> With(string name, string value) => new(StringComparer.Ordinal) { [name] = value };
}
