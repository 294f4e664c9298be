using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Finds out what became of an effect when a plain call is not the way: asks the target, or a person.</summary>
internal sealed class EffectDoubts(SessionSettings settings, StepJournal journal, EffectLedger ledger, Suspension suspension)
{
    private const int MostProbes = 3;
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(250);

    public async Task ProbeAsync<T>(
        EffectIntent intent,
        EffectState known,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>> probe,
        CancellationToken cancellationToken
    )
    {
        // Accepted work is asked about until its time is over; a call that was cut off may still be under way for its settle time.
        var accepted = known.Status == EffectStatus.Accepted;
        var until = accepted ? known.CalledAt + (intent.Tool.VerifiedWithin ?? TimeSpan.Zero) : SettledAt(known, intent.Tool);
        if (!accepted && until > journal.Now)
        {
            await Task.Delay(until - journal.Now, settings.Time, cancellationToken);
        }

        var (answer, why) = await AskTargetAsync(intent, probe, cancellationToken);
        for (var times = 1; answer is ProbeAnswer<T>.Unknown && (times < MostProbes || (accepted && journal.Now < until)); times++)
        {
            await Task.Delay(ProbePause * Math.Min(times, 20), settings.Time, cancellationToken);
            (answer, why) = await AskTargetAsync(intent, probe, cancellationToken);
        }

        var status = answer switch
        {
            ProbeAnswer<T>.Happened => EffectStatus.Succeeded,
            // Work that was taken on and is not there may yet come: doing it again could do it twice.
            ProbeAnswer<T>.DidNotHappen when !accepted => EffectStatus.NotDone,
            _ => EffectStatus.InDoubt,
        };
        var outcome = journal.Outcome(intent, status);
        outcome = answer is ProbeAnswer<T>.Happened happened ? EffectResult.Keep(outcome, happened.Result, notes: null) : outcome;
        await ledger.SettleAsync(
            intent,
            outcome with
            {
                Code = status == EffectStatus.InDoubt ? ReasonCode.InDoubt : null,
                Detail = status switch
                {
                    EffectStatus.InDoubt => why ?? "The probe could not say.",
                    // Why it was not done is what a failing step has to tell.
                    EffectStatus.NotDone when known.Detail is { } cause => Text.Bounded($"{cause} It was not done, says the probe.", 500),
                    _ => outcome.Detail ?? "Found out by the probe.",
                },
            }
        );
    }

    /// <summary>Takes a person's word for it, if there is one; otherwise the step waits for it, durably and without holding anything.</summary>
    public async Task ParkAsync<T>(EffectIntent intent, EffectState known)
    {
        string? problem = null;
        if (settings.Answers.TryGetValue(known.QuestionId, out var answer))
        {
            var said = EffectAnswer.Read(answer);
            problem = said is null ? "it has no verdict" : ProblemOf<T>(said);
            if (problem is null)
            {
                await ledger.SettleAsync(intent, said!.In(journal.Record(JournalKind.Signal, intent)));
                return;
            }
        }

        if (known.Status != EffectStatus.InDoubt)
        {
            await ledger.SettleAsync(
                intent,
                journal.Outcome(intent, EffectStatus.InDoubt) with
                {
                    Code = ReasonCode.InDoubt,
                    Detail = known.Detail ?? "The call was cut off.",
                }
            );
        }

        settings.Logger.EffectInDoubt(intent.Tool.Id, intent.ScopeText, known.QuestionId);
        throw suspension.Raise(
            new InputRequiredException(known.QuestionId, Question(intent, known, problem), EffectAnswer.SchemaOf<T>(), openFor: null)
            {
                RefusesAnswer = problem is not null,
            }
        );
    }

    /// <summary>
    /// When a call that was cut off can have no effect any more: its settle time after the moment since which nobody has been waiting for it. A worker that died waited
    /// until we took over at the latest; one that only lost its turn may wait for the whole of the call's time.
    /// </summary>
    private DateTimeOffset SettledAt(EffectState known, EffectTool tool)
    {
        var left =
            known.EndedAt
            ?? (
                known.CalledBy.Attempt == settings.Order.Attempt
                    ? Later(known.CalledAt, ledger.BegunAt)
                    : Later(known.CalledAt + tool.Timeout, ledger.BegunAt)
            );
        return left + tool.SettleTime;
    }

    private static DateTimeOffset Later(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;

    private async Task<(ProbeAnswer<T> Answer, string? Why)> AskTargetAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>> probe,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(intent.Tool.Timeout, settings.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return (await probe(intent.Key, either.Token).WaitAsync(either.Token), null);
        }
        catch (Exception error) when (error is not OutOfMemoryException && !cancellationToken.IsCancellationRequested)
        {
            return (new ProbeAnswer<T>.Unknown(), $"The probe failed: {CallErrors.Read(error, null).Detail}");
        }
    }

    /// <summary>What is wrong with a person's answer; a wrong one is asked for again instead of being recorded.</summary>
    private static string? ProblemOf<T>(EffectAnswer said)
    {
        if (said.Verdict != EffectVerdict.Happened || typeof(T) == typeof(NoResult))
        {
            return null;
        }

        return said.Result is not { } result ? "the call returns a value, so the answer must include it as result"
            : typeof(T) == typeof(JsonElement) || AgentValue.TryRead<T>(result, "result", out _, out var wrong) ? null
            : wrong!.Message;
    }

    private static string Question(EffectIntent intent, EffectState known, string? problem)
    {
        var before = problem is null ? "" : $"The last answer could not be used: {problem.TrimEnd('.')}. ";
        var which = intent.ScopeText.Length == 0 ? "" : $" ({intent.ScopeText})";
        var why = known.Detail is null ? "" : $" ({known.Detail.TrimEnd('.')})";
        var called = known.DoubtfulAt ?? known.CalledAt;
        // A later call may have been refused for certain; what it was told says nothing of the one before.
        var (end, later) = called < known.CalledAt ? ("", $"It was called again at {known.CalledAt:u}{why}. ") : (why, "");
        return Text.Bounded(
            $"{before}Did {intent.Tool.Id} happen{which}? It was called at {called:u} with key {intent.Key} and its outcome is unknown{end}. {later}"
                + "Check the target system, then answer happened, did-not-happen or compensate.",
            2_000
        );
    }
}
