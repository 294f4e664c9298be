namespace Coordination.Host.Tests.Erasure;

/// <summary>Classifies every column that can hold text. A new column with content must be erased, or be named in docs/operating/erasure.md.</summary>
internal static class StoredColumns
{
    /// <summary>Content that erasure removes.</summary>
    public static readonly string[] Erased = Parse(
        """
        ballot: requester question options opening progress
        ballot_record: line
        ballot_rejection: problems
        budget: changed_by fairness_key
        conversation: key state labels late_notes
        conversation_turn: message_id added state input reply submission answers prior_state replaced
        dead_letter: detail body meta failures settled_because error
        effect: scope args_hash
        effect_journal: tool args_hash args result detail
        feed_event: name text
        monitor_matter: topic title
        monitor_notice: body
        monitor_run: requester business_scope failed_detail waits_for tags search marks
        monitor_usage: requester
        run: requester business_scope plan steps content ending outputs parent_call locks fairness_key request
        run_chain: requester
        run_history: data
        run_label: label
        run_message: id name sent_by problem payload
        run_rejection: problems
        run_rerun: requested_by
        lock_holder: name
        run_step: state content
        shared_record: value
        spend_day: requester
        step_claim: message envelope fairness_key
        stored_body: hash bytes
        """
    );

    /// <summary>Content that the engine deletes when the work has ended.</summary>
    private static readonly string[] Transient = Parse(
        """
        admission_queue: bucket name
        admission_slot: bucket
        agent_order: fairness_key
        lock_name: name
        lock_request: name
        outbox: body meta last_error failures
        redelivery: failures
        run_scope: requester scope
        """
    );

    /// <summary>What operators have written, the names of records, and the amounts of guards. The manual says that they stay.</summary>
    private static readonly string[] Kept = Parse(
        """
        admission_erased_spend: tenant caller
        admission_limit: id changed_by
        admission_refusal: limit_id
        effect_guard: amount
        fleet_stop: set_by note ended_by
        monitor_answer: subject actor
        monitor_audit: actor target reason detail before after from_address
        monitor_operation: actor reason request
        monitor_operation_item: target detail
        schedule: name fairness_key plan error
        shared_record: name written_by
        """
    );

    /// <summary>Ids, hashes, states, settings and names from the code.</summary>
    private static readonly string[] WithoutContent = Parse(
        """
        __migrations_consensus: MigrationId ProductVersion
        __migrations_messaging: MigrationId ProductVersion
        __migrations_monitor: MigrationId ProductVersion
        __migrations_runs: MigrationId ProductVersion
        __migrations_workers: MigrationId ProductVersion
        admission_queue: tenant
        admission_slot: team
        agent_contract: agent_type contract
        agent_instance: agent_type instance build contracts
        agent_order: agent_type tenant
        agent_type: agent_type contact owner purpose tools mcp_servers
        backend: name settings changed_by
        backend_state: name team state
        ballot: status tenant policy tier outcome option decided_by record_hash trace_parent opened_by
        ballot_decision: tenant outcome option arguments_hash tier decided_by policy step_id
        ballot_record: kind hash
        ballot_rejection: tenant reason opened_by
        budget: id period mode tenant rule
        budget_rule: id prefix period mode changed_by
        budget_wait: step_id budget_id agent_type unpriced_model
        contract_deprecation: agent_type contract successor announced
        contract_schema: agent_type contract hash input_schema output_schema build
        conversation: tenant team agent_type budget
        conversation_tombstone: input_hash
        conversation_turn: status
        dead_letter: direction endpoint reason message_type destination content_type settled_by state alike written_by
        decision_use: effect_key step_id
        effect: tenant effect_key step_id tool class status
        effect_guard: tenant guard effect_key tool step_id allowance
        effect_journal: kind step_id worker definition class effect_key status code model trace_id hash
        erasure: kind tenant journal_fault journal_hash_before journal_hash_after ballot_verdict
        feed_event: step_id type status reason
        feed_run: status
        feed_step: step_id
        fleet_stop: covers
        lock_name: tenant
        lock_holder: step_id tenant scope
        lock_request: step_id tenant scope path agent_type released_by
        model_price: model price changed_by
        monitor_audit: via kind outcome
        monitor_count: status
        monitor_figure: span agent_type figures
        monitor_figure_feed: name position
        monitor_matter: kind href
        monitor_notice: receiver status error
        monitor_operation: kind status via request_hash owner
        monitor_operation_item: status
        monitor_projection: name
        monitor_run: tenant name status reason failed_step current_step wait_kind agents stuck costs
        monitor_secret: name value
        monitor_turn: name owner
        monitor_usage: kind name agent_type effect_class tenant run_name started_by
        monitor_usage_declared: kind name
        monitor_usage_feed: position
        monitor_webhook: receiver body status error
        monitor_webhook_feed: receiver position
        outbox: message_type destination endpoint content_type written_by
        pending_upgrade: feature
        retry_budget: backend worker
        run: status tenant name plan_hash reason failed_step compensated trace_parent parent_step_id watched_by not_compensated
        run: budgets priority
        run_chain: kind submitter
        run_cost: scope
        run_history: type step_id
        run_label: tenant kind
        run_message: tenant read_by
        run_rejection: tenant reason watched_by
        run_reservation: team plan_hash
        run_rerun: from_step
        run_scope: tenant
        run_step: step_id
        schedule: tenant cron zone overlap priority plan_name
        shared_record: tenant step_id
        spend: step_id effect_key state agent_type tenant model budgets accuracy
        spend_alert: id kind budget_id agent_type message
        spend_day: tenant team agent_type owner model
        step_claim: step_id agent_type tenant state owner needs_contract needs_definition held_places
        stored_body: written_by
        team: name tenant agents voters locks publishes subscribes managed_by
        team_setup: name content
        voter_competence: tenant voter domain
        """
    );

    public static IEnumerable<string> All => [.. Erased, .. Transient, .. Kept, .. WithoutContent];

    private static string[] Parse(string lines) =>
        [
            .. lines
                .Split('\n')
                .Select(line => line.Trim().Split(": "))
                .SelectMany(line => line[1].Split(' ').Select(column => $"{line[0]}.{column}")),
        ];
}
