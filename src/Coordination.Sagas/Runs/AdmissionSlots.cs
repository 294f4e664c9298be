using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Takes the slots that no trusted client has taken for a run. At a limit, the host rejects a submission only if its sender can send it again. A schedule
/// cannot, and neither can a team whose client has confirmed the submission, so their runs wait for room.
/// </summary>
internal sealed class AdmissionSlots(RunStore store, KnownTeams teams)
{
    /// <summary>A team can claim slots without asking for room, so its waiting runs need a bound of their own.</summary>
    private const int MaxWaitingOfTeam = 100;

    public async ValueTask<SubmissionVerdict> TakeAsync(SubmitRun submission, SubmissionVerdict.Start start, RunDelivery delivery)
    {
        var (work, cause, team, token) = delivery;
        if (store.Admission is not { } gate)
            return start;
        var limits = await gate.LimitsAsync(within: null, token);
        // The run joins no other, so its business scope must not exempt it.
        var counted = submission with
        {
            BusinessScope = null,
            FairnessKey = await KeyOfAsync(submission, limits, delivery),
        };
        var request = new AdmissionRequest(counted, cause.Tenant, team?.Login);
        if (AdmissionRules.BoundsOf(request, limits) is not { Count: > 0 } bounds)
            return start;

        // A client locks a turn's conversation before its limits, and may keep it locked for long.
        var turn = await ConversationTurns.LockAsync(work, submission.RunId, token);
        // A later turn could take the room that an earlier one waits for, and would then wait for that one.
        var mayWait =
            turn is null
            && (team is null ? ScheduleRuns.IsOccurrence(submission) : await IsConfirmedAsync(work, submission.RunId, team.Login, token));
        var query = AdmissionGate.In<string>(work);
        if (await gate.TakeAsync(query, request, bounds, mayLock: true, token) is not { } refusal)
            return start;
        if (turn is not null && await ConversationTurns.InterruptsAsync(work, turn, token))
        {
            await gate.TakeAsync(query, request, AdmissionRules.WithoutLimits(bounds), mayLock: false, token);
            return start;
        }
        if (gate.Count(refusal) is { } record)
            work.Execute(record);
        if (mayWait)
        {
            // The team's own claim stays, so that its client counts the waiting run.
            var ofHost = Sql.If(team is not null, $"AND team = ''");
            await work.QueryAsync($"DELETE FROM coordination.admission_slot WHERE run_id = {submission.RunId} {ofHost}", _ => 1, token);
            return start with { FullLimit = refusal.LimitId };
        }
        var path = refusal.Cause switch
        {
            AdmissionRefusal.AgentRuns => "plan.steps",
            AdmissionRefusal.KeyRuns => "fairnessKey",
            AdmissionRefusal.WorkflowRuns => "plan.name",
            _ => "requester",
        };
        return new SubmissionVerdict.Reject([
            new Problem
            {
                Code = refusal.Code,
                Path = path,
                Message = refusal.Message,
            },
        ]);
    }

    /// <summary>Takes the slots of a run that waits for room. Returns the limit that still has none, or null.</summary>
    public async ValueTask<string?> TakeLateAsync(RunState run, RunSaga saga, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        // The id of a stored run counts as a repeat, so the slots are taken under another one.
        var claim = new SubmitRun
        {
            RunId = Guid.NewGuid(),
            Plan = run.Plan,
            Requester = run.Requester,
            FairnessKey = saga.FairnessKey,
        };
        var team = (await teams.GetAsync(token)).Values.FirstOrDefault(one => Watchers.Has(saga.WatchedBy, one));
        var request = new AdmissionRequest(claim, saga.Tenant, team?.Login);
        if (store.Admission is not { } gate || await gate.BoundsAsync(request, within: null, token) is not { Count: > 0 } bounds)
            return null;
        if (await gate.TakeAsync(AdmissionGate.In<string>(work), request, bounds, mayLock: true, token) is { } refusal)
        {
            await FreeAsync(work, claim.RunId, token);
            return refusal.LimitId;
        }
        await FreeAsync(work, run.RunId, token);
        await work.QueryAsync($"UPDATE coordination.admission_slot SET run_id = {run.RunId} WHERE run_id = {claim.RunId}", _ => 1, token);
        return null;
    }

    /// <summary>A detached run inherits its origin's key, which is read only if a limit on the unfinished runs of keys could cover its workflow.</summary>
    private async ValueTask<string?> KeyOfAsync(SubmitRun submission, IReadOnlyList<AdmissionLimit> limits, RunDelivery delivery)
    {
        if (submission is not { FairnessKey: null, Origin: not null })
            return submission.FairnessKey;
        var prefix = AdmissionRules.IdOf(
            AdmissionScope.Key,
            QueueNames.Of(AdmissionScope.Key, submission.Plan.Name, delivery.Cause.Tenant, key: null)
        );
        return AdmissionRules
            .Covering(prefix, limits)
            .Concat(limits.Where(limit => limit.Id.StartsWith(prefix, StringComparison.Ordinal)))
            .Any(limit => limit.MaxRuns is not null)
            ? (await store.Chains.OriginAsync(submission, delivery))?.FairnessKey
            : null;
    }

    private static async Task<bool> IsConfirmedAsync(IUnitOfWork work, Guid runId, string login, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"""
            SELECT 1 FROM coordination.admission_slot WHERE run_id = {runId} AND {MaxWaitingOfTeam} > (
                SELECT count(DISTINCT s.run_id) FROM coordination.admission_slot s JOIN coordination.run r ON r.run_id = s.run_id WHERE s.team = {login})
            LIMIT 1
            """,
            _ => 1,
            cancellationToken
        )
            is [_];

    private static async Task FreeAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken) =>
        await work.QueryAsync($"DELETE FROM coordination.admission_slot WHERE run_id = {runId}", _ => 1, cancellationToken);
}
