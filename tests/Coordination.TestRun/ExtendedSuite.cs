using Coordination.Testing;

namespace Coordination.TestRun;

/// <summary>Tests that take too long for every commit. Each suite runs by itself.</summary>
/// <param name="Name">The argument of <c>./test.sh --full</c>.</param>
/// <param name="Description">What the suite does, as the help and the manual show it.</param>
/// <param name="Selections">Its tests. The suites that select regular tests from all programs have none.</param>
internal sealed record ExtendedSuite(string Name, string Description, IReadOnlyList<SuiteSelection> Selections)
{
    /// <summary>The regular tests with the trait tier=wide, which are too slow for every commit.</summary>
    public const string Wide = "wide";

    /// <summary>Repeats every test that needs a server on native servers.</summary>
    public const string Native = "native";

    /// <summary>Repeats the tests that depend on a server's version, and the smoke tests, on the newest tested versions.</summary>
    public const string Newest = "newest";

    /// <summary>Runs under Wine. The workflow runs its tests on Windows and macOS instead.</summary>
    public const string Windows = "windows";

    private const string Faults = "Faults";
    private const string EndToEnd = "EndToEnd";

    public static readonly IReadOnlyList<ExtendedSuite> All =
    [
        new(Wide, "the slow regular tests: most pages of the monitor, packaging, supervision, failover and older releases", []),
        new("faults", "100,000 messages and 200 random faults", [Fleets("A_fleet_under_faults")]),
        new(
            "matrix",
            "1,000 processes killed around effects and child runs",
            [Fleets("Effects_of_killed_processes", "Trees_of_killed_processes", "A_step_of_twelve_effects_killed_at_each")]
        ),
        new("ballots", "1,000 hosts killed during ballots", [Fleets("Ballots_of_killed_hosts")]),
        new("budgets", "100 spenders, 5,000 model calls and killed workers under shared budgets", [Fleets("Budgets_of_killed_workers")]),
        new("backends", "512 steps on a hidden rate limit, and an outage with restarted workers", [Fleets("Workers_that_share_a_backend")]),
        new("locks", "three minutes of kills and freezes among the holders of locks", [Fleets("Locks_of_killed_and_frozen_processes")]),
        new(
            "broker",
            "a broker outage of ten minutes",
            [Classes(EndToEnd, "A_broker_that_is_away").With("COORDINATION_FAULTS_BROKER_DOWN_SECONDS", "600")]
        ),
        new("step", "a step of five minutes", [Marked(EndToEnd, "long=step").With("COORDINATION_LONG_STEP_SECONDS", "300")]),
        new(
            "properties",
            "30,000 random histories of runs and ballots, and more cases of the other property tests",
            [
                Marked("Sagas", "kind=counterexample").With(TestSize.Variable, "30000"),
                Classes(EndToEnd, "Sealed_votes", "The_refund_case", "Batches_and_the_pipeline").With(TestSize.Variable, "30000"),
                Classes("Host", "When_a_policy_is_tried").With(TestSize.Variable, "30000"),
                Classes("TestHost", "When_a_build_is_checked").With(TestSize.Variable, "30000"),
                Classes("Gateway", "A_hijacked_model_in_CSharp").With(TestSize.Variable, "30000"),
                Classes("Models", "Any_conversation").With("COORDINATION_CONVERSATIONS", "15"),
                Classes("Models", "Any_durable_agent").With("COORDINATION_PROGRAMS", "300"),
            ]
        ),
        new(
            "replay",
            "5,000 random agent programs, suspended and replayed",
            [
                Classes("Models", "Any_program").With("COORDINATION_REPLAY_PROGRAMS", "3000"),
                Classes("TestHost", "Any_ordinary_CSharp").With(TestSize.Variable, "2000"),
            ]
        ),
        new(
            "checks",
            "2,000 random programs that may lose state, in three languages, and 3,000 edits of prompts",
            [
                Classes("Gateway", "Any_program_with_state").With(TestSize.Variable, "2000"),
                Classes("TestHost", "Any_edit_of_a_prompt").With(TestSize.Variable, "3000"),
            ]
        ),
        new(
            "laws",
            "2,000 random histories of requests, failures, erasures and restores",
            [Classes("TestHost", "Any_history").With(TestSize.Variable, "2000")]
        ),
        new(
            "simulation",
            "simulated crashes and reordered messages, and every planted bug",
            // These seeds take about 25 minutes on two cores. Fresh seeds add up over the weeks.
            [Classes("Simulation", "When_everything_fails", "When_a_bug_is_planted").With("SIMULATION_SEEDS", "20000")]
        ),
        new("versions", "processes of each release beside the current version", [Marked(Faults, "long=versions")]),
        new("day", "worker outages, overload and mixed versions", [Marked(Faults, "long=day").With("COORDINATION_FAULTS", "long")]),
        new(
            "compose",
            "the manual's commands that need Docker Compose or minutes",
            [Marked("Packages", "long=compose").With("COORDINATION_COMPOSE", "1")]
        ),
        new(
            "overlap",
            "slow variants of regular tests: killed processes, a frozen broker node, the monitor in every theme and width",
            [
                Marked("Testing", "long=overlap"),
                Marked(EndToEnd, "long=overlap"),
                Marked("Packages", "long=overlap"),
                Marked("Telemetry", "long=overlap"),
                Marked("Host", "long=overlap"),
                Marked("Edges", "long=overlap") with
                {
                    NeedsContainers = true,
                },
                Marked("Monitor.Browser", "long=overlap"),
            ]
        ),
        new("mcp", "the MCP conformance suite and the TypeScript client", [Marked("Mcp.Server", "long=mcp")]),
        new(
            "models",
            "a real llama.cpp server with a random-weight model: costs, a full context, killed servers and workers",
            [
                Marked("Models", "needs=model-server"),
                Marked("TicketTriage", "needs=model-server"),
                Marked("Host", "needs=model-server"),
                Marked("Gateway", "needs=model-server"),
            ]
        ),
        new(
            "sdks",
            "2,000 random programs in each SDK, killed and frozen gateways and programs, and the gateway's benchmark",
            [
                Classes(
                        "Gateway",
                        "Any_program_in_an_SDK",
                        "Any_ordinary_code",
                        "Any_model_call",
                        "When_a_process_fails_around_a_call",
                        "When_a_process_gets_a_signal",
                        "What_the_gateway_costs"
                    )
                    .With(TestSize.Variable, "2000"),
            ]
        ),
        new("packages", "two builds of one commit, compared", [Marked("Packages", "long=packages").With("COORDINATION_PACK_TWICE", "1")]),
        new(
            "kubernetes",
            "the Helm chart on a cluster: upgrades, deleted pods, a broken release and scaling, under load",
            [Marked("Packages", "long=kubernetes").With("COORDINATION_KUBERNETES", "1") with { NeedsServers = false }]
        ),
        new(
            Windows,
            "the Windows archive: the crash demo, the SDKs' tutorials, Ctrl+C, crashes, encodings and steps from Linux",
            [Marked("Testing", "long=windows") with { NeedsServers = false }]
        ),
        new(Native, "all broker and database tests on native servers", []),
        new(Newest, "the tests that depend on a server's version, on PostgreSQL 18 and RabbitMQ 4.2", []),
    ];

    /// <summary>Whether all of the suite's tests can run on this kind of server.</summary>
    public bool IsCompleteOn(string servers) =>
        servers switch
        {
            ServerKinds.Running => false,
            ServerKinds.Native => Name != Wide && !Selections.Any(selection => selection.NeedsContainers),
            _ => true,
        };

    private static SuiteSelection Fleets(params string[] classes) => Classes(Faults, classes).With("COORDINATION_FAULTS", "long");

    private static SuiteSelection Classes(string project, params string[] classes) =>
        new($"Coordination.{project}.Tests", [.. classes.SelectMany(name => new[] { "-class", $"*.{name}" })]);

    private static SuiteSelection Marked(string project, string trait) => new($"Coordination.{project}.Tests", Part.Where(trait));
}

/// <summary>The tests that one program contributes to an extended suite.</summary>
/// <param name="Program">The test program.</param>
/// <param name="Choice">The filter arguments for xunit.</param>
internal sealed record SuiteSelection(string Program, IReadOnlyList<string> Choice)
{
    public IReadOnlyDictionary<string, string> Environment { get; private init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether it is left out on native servers.</summary>
    public bool NeedsContainers { get; init; }

    /// <summary>Whether it uses the run's RabbitMQ and PostgreSQL.</summary>
    public bool NeedsServers { get; init; } = true;

    public SuiteSelection With(string variable, string value) =>
        this with
        {
            Environment = new Dictionary<string, string>(Environment, StringComparer.Ordinal) { [variable] = value },
        };
}
