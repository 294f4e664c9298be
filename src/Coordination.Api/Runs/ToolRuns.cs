using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>
/// Starts, reads, answers and cancels runs for callers, with their permissions and the audit log. It stores nothing of its own, so any host can answer for any run.
/// Its methods throw <see cref="ToolRefusal"/>.
/// </summary>
internal sealed partial class ToolRuns(
    ToolCatalog catalog,
    ToolRunReads reads,
    RunClient runs,
    BallotClient ballots,
    PeopleInbox inbox,
    IUnitOfWorkFactory units,
    TimeProvider time,
    RunWatch watch,
    WaitLimit waits,
    ReleaseDefaults? defaults = null
)
{
    private static readonly TimeSpan QuestionPollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OutageAllowance = TimeSpan.FromSeconds(10);

    private readonly AuditTrail audit = new(units);

    /// <summary>Returns a run's state. For MCP it retries during a short database outage, because those clients stop polling at the first error.</summary>
    public async Task<ToolRun> StateAsync(Caller caller, string? id, TimeSpan wait, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            try
            {
                var run = await OwnAsync(caller, id, cancellationToken);
                var left = wait - time.GetElapsedTime(started);
                // If too many calls are waiting, this one does not wait.
                using var slot = left > TimeSpan.Zero ? waits.TryTake(caller) : null;
                return await WaitAsync(caller, run, slot is null ? TimeSpan.Zero : left, cancellationToken);
            }
            catch (Exception error)
                when (Unavailability.Is(error) && caller.IsMcp && time.GetElapsedTime(started) < OutageAllowance && !watch.IsStopping)
            {
                await Task.Delay(QuestionPollInterval, time, cancellationToken);
            }
        }
    }

    /// <summary>Counts a request that waits without a limit. Dispose the result at its end.</summary>
    public IDisposable TakeWaitSlot(Caller caller) => waits.TryTake(caller) ?? throw waits.Refusal(caller, "Try again later.");

    /// <summary>As <see cref="StateAsync"/>, for a request that has its slot. It also returns whether the server is shutting down.</summary>
    public async Task<(ToolRun Run, bool IsStopping)> StateWithSlotAsync(
        Caller caller,
        string id,
        TimeSpan wait,
        CancellationToken cancellationToken
    ) => (await WaitAsync(caller, await OwnAsync(caller, id, cancellationToken), wait, cancellationToken), watch.IsStopping);

    /// <summary>Requests cancellation, unless the run has ended. The history of its conversation keeps the message of a turn that is interrupted.</summary>
    public async Task CancelAsync(Caller caller, string? id, CancellationToken cancellationToken, bool interrupts = false)
    {
        var run = await OwnAsync(caller, id, cancellationToken);
        if (run.EndedAt is not null)
            return;
        await using var work = units.Create();
        if (interrupts)
            work.Execute($"UPDATE coordination.conversation_turn SET interrupted = TRUE WHERE run_id = {run.Id} AND ended_at IS NULL");
        runs.Cancel(work, run.Id, run.Tenant, caller.Viewer.Name, interrupts ? ConversationRules.InterruptionNote : null, force: false);
        await audit.CommitAsync(
            work,
            new AuditEntry(caller.Viewer, AuditKind.RunCancel, $"run {run.Id}", run.Id, "done"),
            cancellationToken
        );
    }

    /// <summary>Returns a run without its questions and outcome. Another caller's run looks like one that does not exist.</summary>
    public async Task<ToolRun> OwnAsync(Caller caller, string? id, CancellationToken cancellationToken)
    {
        if (!Guid.TryParse(id, out var runId) || await reads.FindRunOrTurnAsync(runId, cancellationToken) is not { } run)
            throw Unknown();
        await RefuseErasedAsync(caller, run, cancellationToken);
        return IsOwn(caller, run) ? run : throw Unknown();
    }

    /// <summary>A run of an entry's schedule belongs to everyone who may manage that schedule.</summary>
    private bool IsOwn(Caller caller, ToolRun run) =>
        caller.Owns(run.Requester, run.Tenant)
        || (
            run.Requester.StartsWith(ToolSchedules.RequesterPrefix(run.Name), StringComparison.Ordinal)
            && caller.Viewer.Is(MonitorRole.Operator)
            && caller.Viewer.Tenants?.Contains(run.Tenant) != false
            && EntryOf(caller, run) is not null
        );

    /// <summary>Refuses a caller that lacks the role, and records the attempt. Null is no role.</summary>
    public async Task RequireAsync(Caller caller, MonitorRole? role, AuditEntry entry, CancellationToken cancellationToken)
    {
        if (role is not { } needed || caller.Viewer.Is(needed))
            return;
        var name = MonitorRoles.NameOf(needed);
        await audit.WriteAsync(entry with { Outcome = "forbidden", Detail = $"lacks the role {name}" }, cancellationToken);
        throw new ToolRefusal(RefusalCode.Forbidden, $"This requires the role {name}.");
    }

    private async Task<ToolRun> WaitAsync(Caller caller, ToolRun run, TimeSpan wait, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (run.EndedAt is null)
        {
            run = await WithBallotsAsync(
                caller,
                run.MayNeedPerson ? await WithQuestionsAsync(caller, run, cancellationToken) : run,
                cancellationToken
            );
            var left = wait - time.GetElapsedTime(started);
            // A caller that cannot answer would only ask again at once. An MCP client lets a model decide that.
            if (
                (caller.IsMcp ? run.NeedsPerson : run.Questions.Count > 0 || run.Ballots?.Count > 0)
                || left <= TimeSpan.Zero
                || watch.IsStopping
            )
                return run;
            var timeout = run.HasClaimedQuestion && QuestionPollInterval < left ? QuestionPollInterval : left;
            var changed = await watch.ChangeAsync(run.Id, run.Revision, timeout, cancellationToken);
            run = changed?.Run ?? await reads.FindRunOrTurnAsync(run.Id, cancellationToken) ?? throw Unknown();
        }
        // A caller with a role could read the detail in the monitor too.
        var outcome = await reads.OutcomeAsync(run.Id, withDetail: caller.Viewer.Roles.Count > 0, cancellationToken) ?? throw Unknown();
        if (outcome.Output is not null)
            await audit.WriteWithOthersAsync(
                new AuditEntry(caller.Viewer, AuditKind.PayloadRead, $"output of run {run.Id}", run.Id, "done"),
                cancellationToken
            );
        return run with { Outcome = outcome };
    }

    /// <summary>Erasure removes a run's requester, so any caller of its tenant who knows the id learns of the erasure, and nothing else.</summary>
    private async Task RefuseErasedAsync(Caller caller, ToolRun run, CancellationToken cancellationToken)
    {
        if (
            run.Requester == Erased.Text
            && caller.Viewer.Tenants?.Contains(run.Tenant) != false
            && await ErasureTime.FindAsync(units, run.Id, cancellationToken) is { } at
        )
            throw new ToolRefusal(RefusalCode.Gone, $"{ErasureTime.NoOutputs(run.Id, at)} It has ended. Do not repeat the call.");
    }

    private static ToolRefusal Unknown() => new(RefusalCode.NotFound, "There is no such run.");
}
