using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>A timer that is still pending.</summary>
internal sealed record TargetTimer(Guid Token, DateTimeOffset DueAt, string MessageType, Guid? RunId)
{
    public static Task<TargetTimer?> FindAsync(Reads reads, Guid token, CancellationToken cancellationToken) =>
        reads.FindAsync(
            $"SELECT token, due_at, message_type, group_id FROM coordination.outbox WHERE token = {token} AND handed_over_at IS NULL",
            row => new TargetTimer(row.Id("token"), row.Time("due_at"), row.Text("message_type"), row.IdOrNull("group_id")),
            cancellationToken
        );

    public static string Gone(Guid token) => $"There is no timer {token}: it was delivered, cancelled, or never existed.";
}

/// <summary>The base of the actions on timers.</summary>
internal abstract class OperatorTimerAction(Reads reads) : OperatorAction
{
    public sealed override async Task<TargetPreview> PreviewAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var token = target.Timer!.Value;
        if (await TargetTimer.FindAsync(reads, token, cancellationToken) is not { } timer)
            return new TargetPreview($"timer {token}", null, "") { Refusal = TargetTimer.Gone(token) };
        return new TargetPreview($"timer {timer.MessageType} {token}", "/timers", Will(request))
        {
            RunId = timer.RunId,
            Known = timer,
            Before = Json(new { dueAt = timer.DueAt }),
        };
    }

    protected abstract string Will(OperationRequest request);
}

/// <summary>Removes a timer before it is due.</summary>
internal sealed class CancelTimerAction(Reads reads) : OperatorTimerAction(reads)
{
    public override string Kind => AuditKind.TimerCancel;

    protected override string Will(OperationRequest request) => "remove it; a run that waits for it may wait until its deadline";

    public override ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var token = ((TargetTimer)look.Known!).Token;
        Sql delete = $"DELETE FROM coordination.outbox WHERE token = {token} AND handed_over_at IS NULL";
        work.Execute(delete.For(work.Dialect) with { MustAffect = TargetTimer.Gone(token) });
        return ValueTask.FromResult("removed");
    }
}

/// <summary>Gives a timer another due time.</summary>
internal sealed class MoveTimerAction(Reads reads, IOutboxRelay relay) : OperatorTimerAction(reads)
{
    public override string Kind => AuditKind.TimerMove;

    protected override string Will(OperationRequest request) =>
        $"make it due in {TimeSpan.FromSeconds(request.Parameters.DelaySeconds ?? 0)}";

    public override ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var token = ((TargetTimer)look.Known!).Token;
        var delay = TimeSpan.FromSeconds(request.Parameters.DelaySeconds!.Value);
        Sql move = $"UPDATE coordination.outbox SET due_at = {delay:fromNow} WHERE token = {token} AND handed_over_at IS NULL";
        work.Execute(move.For(work.Dialect) with { MustAffect = TargetTimer.Gone(token) });
        // The timer may now be due before the relay's next sweep.
        work.OnCommitted(() => relay.TimerStored(delay));
        return ValueTask.FromResult(look.Will);
    }
}
