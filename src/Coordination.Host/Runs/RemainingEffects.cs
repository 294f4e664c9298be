using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary>The standing effects of a run that ended early and of its child runs, and what was done to reverse them.</summary>
internal static class RemainingEffects
{
    private const int MaxPrinted = 20;

    public static async Task<RunDetails> AddToAsync(RunDetails details, AdminClient admin, CancellationToken cancellationToken)
    {
        var runId = details.Run.JoinedRunId ?? details.Run.RunId;
        var manual = await admin.Tree.ManualReversalsAsync(runId, cancellationToken);
        details = details with { ManualReversals = manual.Count == 0 ? null : manual };
        if (details.Run.Status is not ("failed" or "cancelled" or "expired"))
            return details;
        var account = await RunAccount.ReadAsync(admin.Units, runId, cancellationToken);
        return details with
        {
            UndoingSteps = await admin.Units.QueryAsync(
                $"SELECT DISTINCT step_id FROM coordination.coord_v1_journal WHERE run_id = {runId} AND tool = {JournalKind.UndoesTool}",
                row => row.Text("step_id"),
                cancellationToken
            ),
            UncompensatedEffects = await EffectsAsync(account.Standing, admin, cancellationToken),
            OtherStandingActs = account.RecordsAndChildren.Select(act => act.Describe(runId)).ToList() is [_, ..] others ? others : null,
            ReversalEffects = account.Reversals.Count == 0 ? null : await EffectsAsync(account.Reversals, admin, cancellationToken),
        };
    }

    public static void Print(RunDetails details, Output output)
    {
        var runId = details.Run.JoinedRunId ?? details.Run.RunId;
        foreach (var (stepId, recorded) in details.ManualReversals ?? [])
        {
            var note = recorded.Reason is null ? "" : $": {recorded.Reason}";
            output.Line($"by hand      {stepId} was reversed, as {recorded.By} has recorded{note}");
        }

        PrintAll(details.UncompensatedEffects, FateOf, "were not compensated");
        PrintAll(details.ReversalEffects, _ => "was made as a reversal", "were made as reversals");
        foreach (var act in details.OtherStandingActs ?? [])
            output.Line($"still stands {act}");

        // Only the agent knows which effects its clean-up has reversed, unless it declares undos.
        string FateOf(EffectInfo effect) =>
            effect.RunId == runId
            && !details.UndoingSteps.Contains(effect.StepId)
            && details.CleanUps?.Contains(new(effect.StepId, "completed")) is true
                ? "was passed to its clean-up"
                : "was not compensated";

        void PrintAll(IReadOnlyList<EffectInfo>? effects, Func<EffectInfo, string> fateOf, string fateOfOthers)
        {
            foreach (var effect in effects?.Take(MaxPrinted) ?? [])
            {
                var scope = effect.Scope.Length == 0 ? "" : $": {effect.Scope}";
                var doubt = effect.Status == "succeeded" ? "" : " (outcome unknown)";
                var child = effect.RunId == runId ? "" : $" of child run {effect.RunId}";
                var line = $"effect       {effect.Tool} in step {effect.StepId}{child} {fateOf(effect)}{doubt}{scope}";
                output.Line(line);
            }
            if (effects?.Count > MaxPrinted)
                output.Line($"effect       {effects.Count - MaxPrinted:N0} more {fateOfOthers}; --json lists all");
        }
    }

    private static async Task<List<EffectInfo>> EffectsAsync(
        IEnumerable<RunAct> acts,
        AdminClient admin,
        CancellationToken cancellationToken
    )
    {
        List<EffectInfo> effects = [];
        foreach (var run in acts.GroupBy(act => act.RunId, act => act.Key))
        {
            var keys = run.ToHashSet();
            var all = await admin.Effects.ListAsync(run.Key, status: null, int.MaxValue, cancellationToken);
            effects.AddRange(all.Where(effect => keys.Contains(effect.Key)));
        }

        return effects;
    }
}
