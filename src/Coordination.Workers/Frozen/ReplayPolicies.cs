namespace Coordination.Workers;

/// <summary>Chooses the replay policy of a step. A step that was begun without a history never gets one.</summary>
internal static class ReplayPolicies
{
    /// <param name="isStrict">The agent's <see cref="AgentOptions.StrictReplay"/>.</param>
    public static Func<EffectSession, ReplayPolicy> For(bool isStrict) =>
        session =>
            session.Resumed.Count > 0 && !session.Resumed.Any(HistoryWriter.HasHistory) ? new LegacyReplay(session, isStrict)
            : isStrict ? new ReplayPolicy(session)
            : new DefaultReplay(session);
}
