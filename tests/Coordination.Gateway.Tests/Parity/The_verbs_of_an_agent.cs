using System.Reflection;
using Coordination.Mcp;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Parity;

public sealed class The_verbs_of_an_agent
{
    private const string Heading = "| C# | Python | TypeScript |\n|---|---|---|\n";

    private static readonly string ComparedWithClients = $"{nameof(Models.Any_model_call)} compares these with the real clients.";
    private static readonly string ComparedWithFrameworks =
        $"{nameof(Models.When_a_framework_calls_tools)} runs these in the real frameworks.";

    private static readonly Verb[] Verbs =
    [
        new("Effect", "effect", "effect", nameof(An_agent.Undoes_each_effect_once_if_its_worker_is_killed_at_every_call)),
        new("Read", "read", "read", nameof(An_agent.Replays_its_recorded_values_and_is_charged_once)),
        new("EffectKey", "effect_key", "effectKey", nameof(An_agent.Replays_its_recorded_values_and_is_charged_once)),
        new("Now NewId NextRandom", "now uuid random", "now uuid random", nameof(An_agent.Replays_its_recorded_values_and_is_charged_once)),
        new("Branch", "branch", "branch", nameof(An_agent.Replays_its_recorded_values_and_is_charged_once)),
        new("Spent", "spent", "spent", nameof(An_agent.Replays_its_recorded_values_and_is_charged_once)),
        new("BudgetLeftAsync", "budget_left", "budgetLeft", nameof(An_agent.Sets_the_limits_of_a_child_run)),
        new("CallAsync", "child", "child", nameof(An_agent.Binds_a_decision_to_one_exact_payment)),
        new("VoteAsync", "vote", "vote", nameof(An_agent.Gets_the_choice_of_a_quorum_which_outlasts_a_broken_voter)),
        new(
            "Record",
            "record set_record",
            "record setRecord",
            nameof(An_agent.Counts_fifty_parallel_increments_of_a_record_and_may_exceed_fifty_child_runs)
        ),
        new("AskPersonAsync", "ask", "ask", nameof(An_agent.Reports_text_progress_events_and_what_is_missing)),
        new("SleepAsync", "sleep", "sleep", nameof(An_agent.Is_warned_at_once_of_a_sleep_beyond_the_deadline)),
        new("WithTimeoutAsync", "timeout", "timeout", nameof(An_agent.Receives_a_message_or_stops_waiting_for_it)),
        new("ReceiveAsync TryReceiveAsync", "receive", "receive", nameof(An_agent.Receives_a_message_or_stops_waiting_for_it)),
        new("Kept KeepAsync", "kept keep", "kept keep", nameof(An_agent.Resumes_a_loop_at_its_checkpoint)),
        new("Show", "show", "show", nameof(An_agent.Shows_a_state_that_never_goes_backwards)),
        new(
            "Publish ReportProgressAsync Emit Missing",
            "publish progress emit missing",
            "publish progress emit missing",
            nameof(An_agent.Reports_text_progress_events_and_what_is_missing)
        ),
        new("CallMcpAsync", "mcp", "mcp", nameof(An_agent.Calls_a_pinned_tool_once_and_after_its_approval)),
        new("McpTools McpTool", "mcp_tools", "mcpTools", nameof(An_agent.Calls_a_pinned_tool_once_and_after_its_approval)),
        new("Model EmbeddingModel Ask", "model", "model") { Exemption = ComparedWithClients },
        new("Tool ReadTool UnrecordedTool ToolLoop", "tool", "tool") { Exemption = ComparedWithFrameworks },
        new("Trust", "trust", "trust") { Exemption = $"{nameof(Containment.A_hijacked_model)} runs it in each language." },
        new("AcceptStandingActs", "accept_standing_acts", "acceptStandingActs")
        {
            Exemption = "The generated programs of the replay test call it in each language.",
        },
        new("Unrecorded", "unrecorded", "unrecorded")
        {
            Exemption = "It records nothing, and each language tests it on the work that it can see.",
        },
        new("AskPerson", "", "") { Exemption = "It is the synchronous form of AskPersonAsync." },
        new("Transaction", "", "") { Exemption = "It needs the application's connection in the worker's process." },
    ];

    private static string Page => Path.Combine(ManualBlock.Root, "docs/reference/languages.md");

    [Fact]
    public void Each_have_a_case_in_the_conformance_suite_or_an_exemption()
    {
        var declared = new[] { typeof(AgentContext), typeof(McpAgentContextExtensions) }
            .SelectMany(type =>
                type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
            )
            .Where(method => !method.IsSpecialName)
            .Select(method => method.Name)
            .Distinct();

        Verbs.SelectMany(verb => verb.CSharp.Split(' ')).ShouldBe(declared, ignoreOrder: true);
        Verbs.ShouldAllBe(verb => (verb.Case == null) != (verb.Exemption == null));
    }

    [Fact]
    public void That_have_a_case_are_called_by_the_script_of_each_language()
    {
        var covered = Verbs.Where(verb => verb.Case is not null).ToList();

        ShouldCall("Parity/ScriptAgents.cs", "context", covered.Select(verb => verb.CSharp));
        ShouldCall("programs/python/parity/script.py", "ctx", covered.Select(verb => verb.Python));
        ShouldCall("programs/typescript/parity/script.ts", "ctx", covered.Select(verb => verb.TypeScript));
    }

    [Fact]
    public void Are_the_table_of_the_manual()
    {
        var page = File.ReadAllText(Page);
        var start = page.IndexOf(Heading, StringComparison.Ordinal) + Heading.Length;
        // Code completion hides AskPerson, so the table does too.
        var shown = Verbs.Where(verb => verb.CSharp != "AskPerson");
        var rows = shown.Select(verb => $"| {Cell(verb.CSharp)} | {Cell(verb.Python)} | {Cell(verb.TypeScript)} |\n");
        var expected = page[..start] + string.Concat(rows) + page[(page.IndexOf("\n\n", start - 1, StringComparison.Ordinal) + 1)..];
        if (Environment.GetEnvironmentVariable("COORDINATION_ACCEPT") == "1")
            File.WriteAllText(Page, page = expected);

        page.ShouldBe(expected, "Run the test with COORDINATION_ACCEPT=1.");
    }

    private static string Cell(string names) => names == "" ? "none" : string.Join(", ", names.Split(' ').Select(name => $"`{name}`"));

    private static void ShouldCall(string program, string context, IEnumerable<string> verbs)
    {
        var source = File.ReadAllText(Path.Combine(ManualBlock.Root, "tests/Coordination.Gateway.Tests", program));
        foreach (var name in verbs.SelectMany(names => names.Split(' ')))
            source.ShouldMatch($@"\b{context}\s*\.{name}[(<]", $"{program} does not call {name}.");
    }

    /// <summary>The methods of the context for one purpose, with spaces between them, and the case of <see cref="An_agent"/> that calls them.</summary>
    private sealed record Verb(string CSharp, string Python, string TypeScript, string? Case = null)
    {
        public string? Exemption { get; init; }
    }
}
