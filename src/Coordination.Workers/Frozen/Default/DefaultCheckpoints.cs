namespace Coordination.Workers;

/// <summary>If a replay saves another value because <c>Kept</c> has passed over the checkpoint, the step starts again and skips to it.</summary>
internal sealed class DefaultCheckpoints(EffectSession session)
    : CheckpointHistory(session, session.Scheduler, session.Journal, session.Settings.Logger)
{
    private readonly EffectSession session = session;

    protected override void SavesAnotherValue(PendingCall call, IReadOnlySet<RequestState> newer)
    {
        var scheduler = session.Scheduler;
        if (scheduler.Settings.IsOffline || !newer.Contains(call.Entry))
        {
            return;
        }

        if (call.Request.ChangesMessages)
        {
            throw new PermanentFailure(
                $"The code before the checkpoint '{call.Request.Name}' changes the conversation's history, so a replay cannot skip it, but it now saves "
                    + "another value. Change the history after the last KeepAsync, or take changing values from the context."
            );
        }

        // Checkpoints that directly follow their read are pinned at once, so that a wide fan-out starts again only once.
        scheduler.Append(
            new Amendment(
                AmendmentKind.Pinned,
                [
                    .. newer
                        .Where(one => one.Request.Name == call.Request.Name || one.CheckpointReads.Contains(one.Request.After))
                        .Select(one => one.Number),
                ]
            )
        );
        throw session.Suspension.Raise(
            new SuspendSignal(new Wait.Backoff(session.Journal.Now, "The step continues at its last checkpoint."))
        );
    }
}
