using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// A step whose reversal is over or was never due, and which has standing effects for which a later build may have an undo. An operator's request has
/// its agent undo it again.
/// </summary>
/// <param name="RunId">The requested run, or one of the descendants that have ended early or were compensated with it.</param>
/// <param name="StepId">The step.</param>
/// <param name="Via">The requested run's child that is or contains <paramref name="RunId"/>; for its own step, the requested run.</param>
/// <param name="IsAnnounced">Whether its agent has announced an undo of one of those effects, or is too old to announce its undos.</param>
internal sealed record LateUndo(Guid RunId, string StepId, Guid Via, bool IsAnnounced)
{
    /// <summary>The contract that its agent has announced last in order, for a step that names none.</summary>
    public string? Contract { get; init; }

    /// <summary>Whether a run can have such a step, so that they must be read.</summary>
    public static bool IsPossibleIn(RunState run) =>
        run.IsTerminal
        && (
            !run.Called.IsEmpty || run.Steps.Any(step => step.Status is StepStatus.Failed or StepStatus.Cancelled or StepStatus.Compensated)
        );

    /// <summary>Selects the steps of a run tree that have ended without a result or were compensated, and that have no reversal under way.</summary>
    public static Sql Steps(Guid runId) =>
        $"""
            WITH RECURSIVE tree (run_id, via) AS (
              SELECT run_id, run_id FROM coordination.run WHERE run_id = {runId}
              UNION ALL
              SELECT r.run_id, CASE WHEN t.run_id = {runId} THEN r.run_id ELSE t.via END
              FROM tree t JOIN coordination.run_child c ON c.parent_run_id = t.run_id JOIN coordination.run r ON r.run_id = c.run_id
              WHERE r.parent_call IS NOT NULL AND r.ending IS NOT NULL)
            SELECT t.run_id, t.via, s.step_id, a.tools,
              (SELECT max(k.contract) FROM coordination.agent_contract k WHERE k.agent_type = s.agent_type) AS contract,
              EXISTS (SELECT 1 FROM coordination.effect_journal j
                WHERE j.run_id = t.run_id AND j.step_id = s.step_id AND j.tool = {JournalKind.UndoesTool}) AS has_undos,
              EXISTS (SELECT 1 FROM coordination.run_history h
                WHERE h.run_id = t.run_id AND h.step_id = s.step_id AND h.type = {HistoryEvents.CleanUpCompleted}) AS is_cleaned_up
            FROM tree t JOIN coordination.coord_v1_steps s ON s.run_id = t.run_id LEFT JOIN coordination.agent_type a ON a.agent_type = s.agent_type
            WHERE s.status IN ('failed', 'cancelled', 'compensated') AND NOT EXISTS (
              SELECT 1 FROM coordination.run_history h WHERE h.run_id = t.run_id AND h.step_id = s.step_id AND h.type = {HistoryEvents.CalledPastPivot})
            """;

    public static EndedStep ReadStep(Row row) =>
        new(row.Id("run_id"), row.Text("step_id"), row.Id("via"), row.TextOrNull("contract"))
        {
            HasUndos = row.Bool("has_undos"),
            IsCleanedUp = row.Bool("is_cleaned_up"),
            AnnouncedUndos = [.. (row.JsonOrNull("tools") ?? default).AsMembers().Select(tool => tool.Name).Where(JournalKind.IsUndoTool)],
        };

    /// <summary>An announcement may be late, so a step that has had undos does not depend on it. A step with a clean-up of another kind is never undone.</summary>
    public static IReadOnlyList<LateUndo> Of(IEnumerable<EndedStep> steps, RunAccount account)
    {
        var standing = account.Standing.ToLookup(act => (act.RunId, act.StepId), act => JournalKind.UndoTool(act.Tool!.Split('@')[0]));
        return
        [
            .. from step in steps
            where standing.Contains((step.RunId, step.StepId))
            let isAnnounced = standing[(step.RunId, step.StepId)].Any(step.AnnouncedUndos.Contains)
            where step.HasUndos || (isAnnounced && !step.IsCleanedUp)
            select new LateUndo(step.RunId, step.StepId, step.Via, isAnnounced || step.AnnouncedUndos.Count == 0)
            {
                Contract = step.Contract,
            },
        ];
    }

    internal sealed record EndedStep(Guid RunId, string StepId, Guid Via, string? Contract)
    {
        /// <summary>Whether its agent had undos when it executed or reversed the step.</summary>
        public bool HasUndos { get; init; }
        public bool IsCleanedUp { get; init; }
        public IReadOnlyList<string> AnnouncedUndos { get; init; } = [];
    }
}
