using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>
/// What a team's role may do in the database; a relation that is not listed is closed to it. Decision 26 says what trusts each row that a team can write.
/// PostgreSQL skips the SELECT policy for an UPDATE or DELETE without a condition, so every policy must be sufficient by itself.
/// </summary>
internal static class TableRights
{
    /// <summary>Raise this with every change of <see cref="All"/>: <c>migrate</c> renews the teams that have a lower revision.</summary>
    public const int Revision = 8;

    private const string Own = "written_by = CAST(SESSION_USER AS text)";

    public static IReadOnlyList<TableRight> All { get; } =
    [
        new(
            "outbox",
            "SELECT, DELETE, UPDATE (due_at, handed_over_at, last_error, attempts, failures), INSERT (message_id, due_at, created_at, group_id, ordered, token, message_type, destination, endpoint, content_type, body, meta, mandatory, expires_at, attempts)"
        )
        {
            // Timers, which have a token, are the host's.
            Sees = _ => $"{Own} AND token IS NULL",
            Bounds = [.. Times("due_at", "created_at", "handed_over_at", "expires_at"), .. Numbers(Counter, "attempts")],
        },
        new(
            "dead_letter",
            "SELECT, UPDATE (replaced_by), INSERT (direction, endpoint, reason, detail, parked_at, attempts, state, failures, replaces, message_id, group_id, message_type, destination, content_type, body, meta, mandatory, expires_at)"
        )
        {
            Sees = team => $"{Own} AND direction = 'in' AND endpoint = ANY ({Queues(team)}) AND destination = 'exchange:' || endpoint",
            Bounds = [.. Times("parked_at", "expires_at"), .. Numbers(Counter, "attempts")],
        },
        new("own_run", "SELECT"),
        new("own_rejection", "SELECT"),
        new("own_submission_letter", "SELECT"),
        new("own_ballot", "SELECT"),
        new("own_ballot_rejection", "SELECT"),
        new("coord_v1_steps", "SELECT") { ForPeople = true },
        new("own_question", "SELECT") { ForPeople = true },
        new("own_answer", "SELECT") { ForPeople = true },
        new("own_child_run", "SELECT") { ForPeople = true },
        new("own_ballot_record", "SELECT") { ForPeople = true },
        new("coord_v1_agents", "SELECT (agent_type, compensates)"),
        // A program checks whether the tables that it needs exist.
        new("__migrations_messaging", "SELECT"),
        new("__migrations_workers", "SELECT"),
        new("inbox", "SELECT, INSERT")
        {
            ForAgents = true,
            Sees = team => $"consumer_id = ANY ({Array(team.Types.SelectMany(Consumers), "uuid")})",
            Bounds = Times("received_at"),
        },
        new("redelivery", "SELECT, INSERT, UPDATE (count, at, failures)")
        {
            ForAgents = true,
            Sees = team => $"consumer_id = ANY ({Array(team.Types.Select(Deliveries), "uuid")})",
            Bounds = [.. Times("at"), .. Numbers(Counter, "count")],
        },
        new(
            "step_claim",
            "SELECT, INSERT, DELETE, UPDATE (state, owner, epoch, crashes, expires_at, cancel_requested, abandoned, message, envelope, claimed_at, needs_contract, needs_definition, held, held_places, worked_ms)"
        )
        {
            ForAgents = true,
            Sees = OwnClaims,
            Inserts = _ => IsAssigned,
            Bounds =
            [
                .. Times("expires_at", "created_at", "claimed_at"),
                .. Numbers(Counter, "crashes", "wakes", "epoch"),
                .. Numbers(Amount, "worked_ms"),
                "turn_rank BETWEEN 0 AND 3",
                "length(fairness_key) <= 100",
            ],
        },
        new("effect_journal", "SELECT, INSERT")
        {
            ForAgents = true,
            Sees = _ => OfOwnJournal,
            Writes = _ => OfOwnStep("effect_journal", sameDirection: true),
            Bounds =
            [
                .. Times("at"),
                "seq > 0",
                .. Numbers(Amount, "seq", "input_tokens", "output_tokens", "cost_micro_usd", "duration_ms"),
            ],
        },
        new("effect_journal_hash", "SELECT") { ForAgents = true },
        new("effect", "SELECT, INSERT, UPDATE (status, calls, version, changed_at)")
        {
            ForAgents = true,
            Sees = team => $"{OfTenant(team)} AND {OfOwnStep("effect", sameDirection: true)}",
            Bounds = [.. Times("created_at", "changed_at"), .. Numbers(Counter, "calls", "version")],
        },
        new("effect_guard", "SELECT, INSERT, DELETE, UPDATE (effect_key, run_id, step_id, held_until)")
        {
            ForAgents = true,
            // A business effect happens once for the whole tenant, so all its teams see who holds a guard.
            Sees = OfTenant,
            Writes = team => $"{OfTenant(team)} AND {OfOwnStep("effect_guard")}",
            Changes = team => $"{OfTenant(team)} AND (held_until <= clock_timestamp() OR {OfOwnStep("effect_guard")})",
        },
        new("ballot_decision", "SELECT")
        {
            ForAgents = true,
            Sees = team => $"{OfTenant(team)} AND (run_id IS NULL OR {OfOwnStep("ballot_decision")})",
        },
        new("decision_use", "SELECT, INSERT, UPDATE (effect_key)")
        {
            ForAgents = true,
            Sees = _ => OfVisibleDecision,
            Writes = _ => $"{OfVisibleDecision} AND {OfOwnStep("decision_use")}",
            Changes = _ => OfOwnStep("decision_use"),
            Bounds = Times("used_at"),
        },
        new("retry_budget", "SELECT, INSERT, DELETE, UPDATE (firsts, retries)")
        {
            ForAgents = true,
            // A trigger puts the login in front of the worker's name.
            Sees = team => $"starts_with(worker, '{team.Login}' || chr(31))",
        },
        new("fleet_stop", "SELECT") { ForAgents = true },
        // A stop can name the owner of an agent type.
        new("agent_type", "SELECT (agent_type, owner)") { ForAgents = true },
        // The run's deadline limits how long a step may wait.
        new("run", "SELECT (run_id, deadline_at)")
        {
            ForAgents = true,
            Sees = _ => "EXISTS (SELECT FROM coordination.step_claim c WHERE c.run_id = run.run_id)",
        },
    ];

    /// <summary>Tables and views that no team's role can touch. Every one there is stands here or above.</summary>
    public static IReadOnlyList<string> Closed { get; } =
    [
        "__migrations_consensus",
        "__migrations_monitor",
        "__migrations_runs",
        "admission_erased_spend",
        "admission_limit",
        "admission_queue",
        "admission_refusal",
        "admission_slot",
        "agent_contract",
        "agent_instance",
        "agent_order",
        "backend",
        "backend_state",
        "ballot",
        "ballot_record",
        "ballot_rejection",
        "budget",
        "budget_rule",
        "budget_wait",
        "contract_deprecation",
        "contract_schema",
        "conversation",
        "conversation_tombstone",
        "conversation_turn",
        "erasure",
        "feed_event",
        "feed_run",
        "feed_step",
        "lock_name",
        "lock_holder",
        "lock_request",
        "model_price",
        "monitor_answer",
        "monitor_audit",
        "monitor_count",
        "monitor_figure",
        "monitor_figure_feed",
        "monitor_journal_body",
        "monitor_matter",
        "monitor_notice",
        "monitor_operation",
        "monitor_operation_item",
        "monitor_projection",
        "monitor_quote",
        "monitor_run",
        "monitor_run_source",
        "monitor_secret",
        "monitor_turn",
        "monitor_usage",
        "monitor_usage_declared",
        "monitor_usage_feed",
        "monitor_usage_source",
        "monitor_webhook",
        "monitor_webhook_feed",
        "pending_upgrade",
        "refused_run",
        "retired_run",
        "run_chain",
        "run_child",
        "run_cost",
        "run_history",
        "run_join",
        "run_label",
        "run_message",
        "run_rejection",
        "run_continuation",
        "run_rerun",
        "run_reservation",
        "run_scope",
        "run_step",
        "schedule",
        "shared_record",
        "spend",
        "spend_alert",
        "spend_day",
        "stored_body",
        "team",
        "team_setup",
        "voter_competence",
        "whole_run",
        "coord_v1_agent_contracts",
        "coord_v1_agent_types",
        "coord_v1_agent_work",
        "coord_v1_audit",
        "coord_v1_ballot_openings",
        "coord_v1_ballot_record",
        "coord_v1_ballot_rejections",
        "coord_v1_ballots",
        "coord_v1_bodies",
        "coord_v1_children",
        "coord_v1_claims",
        "coord_v1_dead_letter_bodies",
        "coord_v1_dead_letters",
        "coord_v1_decisions",
        "coord_v1_effects",
        "coord_v1_history",
        "coord_v1_journal",
        "coord_v1_locks",
        "coord_v1_open_ballots",
        "coord_v1_operation_items",
        "coord_v1_operations",
        "coord_v1_outbox",
        "coord_v1_payloads",
        "coord_v1_plan_steps",
        "coord_v1_records",
        "coord_v1_rejections",
        "coord_v1_run_costs",
        "coord_v1_runs",
        "coord_v1_spend",
        "coord_v1_spend_alerts",
        "coord_v1_stops",
        "coord_v1_timers",
        "coord_v1_voters",
        "coord_v1_waits",
    ];

    /// <summary>Functions that run with the rights of the tables' owner. Each checks who calls it.</summary>
    public static IReadOnlyList<string> Functions { get; } =
    [
        "admission_leave",
        "admission_limits",
        "admission_refused",
        "admission_release",
        "admission_take",
        "backend_read",
        "backend_write",
        "budget_coverage",
        "budget_left",
        "budgets_of_claim",
        "charge",
        "confine_to_own_runs",
        "conversation_delete",
        "conversation_leave_tombstones",
        "conversation_load",
        "conversation_propose",
        "conversation_read",
        "conversation_release",
        "conversation_send",
        "conversation_submit",
        "conversation_submit_with",
        "cost_of_run",
        "empty_inbox_bucket",
        "erasure_guard",
        "erasure_time",
        "feed_read",
        "feed_texts",
        "feed_write",
        "fencing_token",
        "has_claim",
        "is_assigned",
        "message_next",
        "message_send",
        "message_take",
        "model_prices",
        "read_body",
        "record_check",
        "record_put",
        "record_read",
        "record_spend",
        "reserve_run",
        "run_acts",
        "run_state",
        "standing_acts",
        "store_body",
    ];

    /// <summary>The condition on <c>step_claim</c> that the host gave this work to this agent type and tenant.</summary>
    public const string IsAssigned = "coordination.is_assigned(run_id, step_id, attempt, compensating, agent_type, tenant)";

    // A clean-up reads the journal of its step, whose own claims may have been deleted by then.
    private const string OfOwnJournal =
        "EXISTS (SELECT FROM coordination.step_claim c WHERE c.run_id = effect_journal.run_id AND c.step_id = effect_journal.step_id"
        + " AND CASE WHEN c.compensating = effect_journal.compensating THEN TRUE WHEN c.compensating"
        + " THEN coordination.is_assigned(c.run_id, c.step_id, effect_journal.attempt, FALSE, c.agent_type, c.tenant) END)";

    private const string OfVisibleDecision =
        "EXISTS (SELECT FROM coordination.ballot_decision d WHERE d.ballot_id = decision_use.ballot_id)";

    // Hosts increment and add up these numbers, and read these times into .NET: none may overflow there.
    private const long Counter = 1_000_000_000;
    private const long Amount = 1_000_000_000_000;

    public static string OwnClaims(Team team) => $"agent_type = ANY ({Array(team.Types, "text")}) AND {OfTenant(team)}";

    private static string OfTenant(Team team) => $"tenant = '{team.Tenant}'";

    // The subquery sees only the team's own claims. A step and its compensation can belong to different teams.
    private static string OfOwnStep(string table, bool sameDirection = false) =>
        $"EXISTS (SELECT FROM coordination.step_claim c WHERE c.run_id = {table}.run_id AND c.step_id = {table}.step_id"
        + (sameDirection ? $" AND c.compensating = {table}.compensating)" : ")");

    private static string[] Times(params string[] columns) =>
        [.. columns.Select(column => $"({column} BETWEEN '1970-01-01Z' AND '9999-01-01Z') IS NOT FALSE")];

    private static string[] Numbers(long most, params string[] columns) =>
        [.. columns.Select(column => $"({column} BETWEEN -{most} AND {most}) IS NOT FALSE")];

    private static string Queues(Team team) => Array(team.Types.Select(Wire.AgentEndpoint), "text");

    private static IEnumerable<string> Consumers(string agentType) =>
        ((Type[])[typeof(ExecuteStep), typeof(CompensateStep), typeof(RequestVote), typeof(CancelStep)]).Select(message =>
            ConsumerId.Of(Wire.AgentEndpoint(agentType), typeof(StepConsumer).FullName, message.FullName).ToString()
        );

    private static string Deliveries(string agentType) => RedeliveryKey.Of(Wire.AgentEndpoint(agentType), Guid.Empty).ConsumerId.ToString();

    // Names of types, tenants and ids are validated before, and hold no quote.
    private static string Array(IEnumerable<string> values, string type) => $"'{{{string.Join(',', values)}}}'::{type}[]";
}

/// <summary>A table or view, and what a team may do there.</summary>
/// <param name="Table">Its name.</param>
/// <param name="Grants">The privileges, in the syntax of GRANT.</param>
internal sealed record TableRight(string Table, string Grants)
{
    /// <summary>Only for teams that have agents or voters.</summary>
    public bool ForAgents { get; init; }

    /// <summary>Only for teams for people.</summary>
    public bool ForPeople { get; init; }

    /// <summary>The rows that the team reads; null for all rows, and for a view that filters by itself.</summary>
    public Func<Team, string>? Sees { get; init; }

    /// <summary>The rows that it may insert or produce by an update; null for those that it reads.</summary>
    public Func<Team, string>? Writes { get; init; }

    /// <summary>A further condition for inserts, on columns that the team cannot update.</summary>
    public Func<Team, string>? Inserts { get; init; }

    /// <summary>The rows that it may update or delete; null for those that it reads.</summary>
    public Func<Team, string>? Changes { get; init; }

    /// <summary>Conditions on the values that it writes.</summary>
    public IReadOnlyList<string> Bounds { get; init; } = [];

    public bool AppliesTo(Team team) => (!ForAgents || team.Types.Any()) && (!ForPeople || team.ForPeople);
}
