namespace Coordination.Workers;

/// <summary>
/// A model's answer on its way to a check. Under the defaults 0.7 it is judged once: the verdict joins the history before anything that depends on it.
/// A crash before that loses only the verdict, so the next execution judges the recorded answer.
/// </summary>
/// <param name="session">The step's execution.</param>
/// <param name="call">The call that has got the answer; null if middleware has answered without one.</param>
internal sealed class ReceivedAnswer(EffectSession session, PendingCall? call)
{
    /// <summary>The verdict of an earlier execution; null if today's check decides.</summary>
    public AnswerVerdict? Recorded { get; } = call is null ? null : VerdictOn(call.Entry);

    /// <summary>Whether the answer is to get a verdict even if the code has no check any more.</summary>
    public bool WasChecked => call is { Request.IsChecked: true } or { Entry.Verdict: not null };

    /// <summary>What a check in another process has said; null if none has run.</summary>
    public RemoteVerdict? Remote { get; set; }

    /// <summary>An answer that the agent has got without a check counts as accepted, because the step may have acted on it.</summary>
    public static AnswerVerdict? VerdictOn(RequestState state) =>
        state.Verdict ?? (state is { Request.IsChecked: false, Completion.Threw: false } ? new(state.Number) : null);

    /// <summary>Returns the recorded verdict, or else runs the check and records its verdict.</summary>
    public AnswerVerdict Judge(Func<(string? Problem, bool IsMisfit)> check)
    {
        if (Recorded is not null)
        {
            return Recorded;
        }

        var records = call is { Request.IsChecked: not null };
        var (problem, isMisfit) = records ? Guarded(check) : check();
        var verdict = new AnswerVerdict(call?.Request.Number ?? 0) { Problem = problem, IsMisfit = isMisfit };
        if (records)
        {
            var scope = session.Scheduler.Current.Scope;
            lock (session.Scheduler.Gate)
            {
                scope.Replay.Append(verdict);
            }
        }

        return verdict;
    }

    /// <summary>An exception ends the attempt even if the agent catches it, because the history would not show why the agent has gone on.</summary>
    private T Guarded<T>(Func<T> check)
    {
        var suspension = session.Suspension;
        var wasRaised = suspension.IsRaised;
        try
        {
            var result = RunningCheck.Run(suspension, check);
            if (!wasRaised && suspension.Signal is PermanentFailure refusal)
            {
                // The check has caught the refusal of its call.
                throw refusal;
            }

            return result;
        }
        catch (Exception error)
        {
            suspension.Raise(error);
            throw;
        }
    }
}

/// <param name="IsFinal">False for an answer that no check sees, such as a call of a tool.</param>
/// <param name="Problem">Null if the answer is accepted.</param>
internal sealed record RemoteVerdict(bool IsFinal, string? Problem = null);
