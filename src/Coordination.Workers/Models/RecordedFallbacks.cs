namespace Coordination.Workers;

/// <summary>Lets an offline replay follow the fallbacks that its step has asked, although its client stands for one model and knows no chain.</summary>
internal static class RecordedFallbacks
{
    /// <summary>The member of an intent's arguments that says why a fallback was asked.</summary>
    public const string Cause = "fallbackCause";

    /// <summary>Returns the next recorded request with this prompt, if it has gone to a fallback.</summary>
    public static Request? Next(EffectSession session, string? promptHash)
    {
        // A check of C# code has the build's own chain, so it must report a fallback that the build has removed.
        if (session is not ({ Settings.Offline: not null } or { Settings.InPlaceOfCall: not null, IsRemote: true }))
        {
            return null;
        }

        Request? next;
        lock (session.Scheduler.Gate)
        {
            next = session
                .Scheduler.Current.Scope.Replay.Matcher.Unmatched.Select(state => state.Request)
                .FirstOrDefault(request => request.Kind == RequestKind.Model && request.Hash == promptHash);
        }

        return next?.Key is { } key && UntrustedJson.Parse(session.Find(key)?.Args)?.At(Cause).AsString() is not null ? next : null;
    }
}
