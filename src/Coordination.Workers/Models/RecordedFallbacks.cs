namespace Coordination.Workers;

/// <summary>Lets an offline replay follow the fallbacks that its step has asked, although its client stands for one model and knows no chain.</summary>
internal static class RecordedFallbacks
{
    /// <summary>The member of an intent's arguments that says why a fallback was asked.</summary>
    public const string Cause = "fallbackCause";

    /// <summary>Returns the model at which the step has asked this prompt as a fallback; null if there is none.</summary>
    public static string? ModelOf(EffectSession session, string hash) => Find(session, request => request.Hash == hash)?.Model;

    /// <summary>Whether the step has asked a fallback right after this call.</summary>
    public static bool Follow(EffectSession session, PendingCall call) =>
        Find(session, request => request.After == call.Request.Number) is not null;

    /// <summary>A check of C# code has the build's own chain, so it must report a fallback that the build has removed.</summary>
    private static Request? Find(EffectSession session, Func<Request, bool> condition)
    {
        if (session is not ({ Settings.Offline: not null } or { Settings.InPlaceOfCall: not null, IsRemote: true }))
        {
            return null;
        }

        Request? next;
        lock (session.Scheduler.Gate)
        {
            next = session
                .Scheduler.Current.Scope.Replay.Matcher.Unmatched.Select(state => state.Request)
                .Where(request => request.Kind == RequestKind.Model && condition(request))
                .MinBy(request => request.Number);
        }

        return next?.Key is { } key && UntrustedJson.Parse(session.Find(key)?.Args)?.At(Cause).AsString() is not null ? next : null;
    }
}
