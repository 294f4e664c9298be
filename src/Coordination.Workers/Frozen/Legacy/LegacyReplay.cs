using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// The replay of a step that a release up to 0.3 began. Its journal has no history, so the step finds its recorded calls as that release did, and adds records of the
/// same form, which that release can read after a rollback. The scheduler runs it like any other step, with a history that lasts for one execution. Stored steps
/// depend on this behaviour, so it is frozen.
/// </summary>
internal sealed class LegacyReplay : DefaultReplay
{
    private readonly LegacyArguments arguments;
    private readonly LegacyValues values;
    private readonly Fallbacks fallbacks;
    private readonly ReceiveCalls receives;
    private readonly RepeatedReads reads = new();
    private int budgetReads;

    public LegacyReplay(EffectSession session, bool refusesLossyResults)
        : base(session)
    {
        var (records, journal) = (session.Resumed, session.Journal);
        RefusesLossyResults = refusesLossyResults;
        (values, QuestionIds, fallbacks) = (new(journal, session.Suspension), new(journal), new(journal));
        receives = new ReceiveCalls(records, values, session.Settings.Time);
        arguments = new LegacyArguments(records);
        values.Replay(records);
        QuestionIds.Replay(records);
        fallbacks.Replay(records);
    }

    public override bool HasHistory => false;

    public override bool RefusesLossyResults { get; }

    public override QuestionIds QuestionIds { get; }

    public override IEnumerable<ReceiveCall> LeftOutReceives =>
        receives.LeftOut.Where(call => call.Effect is null || !Session.WasRequested(call.Effect));

    public override string? EmitFault =>
        EffectScope.Current is null ? null : "a step that release 0.3 or older began cannot emit inside an effect";

    /// <summary>The recorded prompts may contain the message that Agent Framework makes of such an update.</summary>
    public override bool SeparatesUsage => true;

    /// <summary>Whether the step was begun by a release that built prompts differently.</summary>
    private bool HasOlderAnswers => Session.ModelKeys.HasCall(IsOlderAnswer);

    public override ICheckpointStore OpenCheckpoints() => new LegacyCheckpoints(Session);

    public override HashSet<string>? LeftOutEffects() => null;

    public override string TakeValue(Request request, Func<string> make) => values.Take(TakenValues.ToolOf(request)!, make);

    public override string EndOfSleep(string end) => values.Take(JournalKind.SleepTool, () => end);

    public override string NewMessageId() =>
        EffectScope.Current is { } effect ? $"{effect.Key}-{receives.Count("sent")}" : base.NewMessageId();

    public override Func<PendingCall, Task<RunMessage<T>?>> Receiver<T>(string name, string? key, TimeSpan? timeout)
    {
        var matching = receives.NextAsync(name, key);
        var mailbox = new LegacyMailbox(Session.Mailbox, Session.Settings, Session.Journal, Session.Suspension);
        return async call => await mailbox.ReceiveAsync<T>(call, await matching, timeout);
    }

    /// <summary>A replay skips finished effects, so a read inside one is identified by that effect.</summary>
    public override Task<T> BudgetLeftAsync<T>(Func<CancellationToken, Task<T>> read)
    {
        var args = new
        {
            inside = EffectScope.Current?.Key,
            number = EffectScope.Current is null ? Interlocked.Increment(ref budgetReads) : 0,
        };
        var intent = Session.ReadIntent(new EffectTool("budget-left", EffectClass.Pure), args);
        return Session.PerformAsync(intent, (_, token) => read(token), probe: null, notes: null);
    }

    /// <summary>Stores the winner as a checkpoint.</summary>
    public override async Task<T> RaceAsync<T>(
        string name,
        TimeSpan limit,
        Func<CancellationToken, Task> startSleep,
        Func<CancellationToken, Task<T>> wait,
        CancellationToken cancellationToken
    )
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var (sleep, result) = (startSleep(race.Token), wait(race.Token));
            if (Session.Kept.Find<bool?>(JournalKind.CheckpointOfTimeout(name), null) is not { } inTime)
            {
                inTime = await Task.WhenAny(result, sleep) == result;
                cancellationToken.ThrowIfCancellationRequested();
                // Throws if a suspension has ended the race.
                await Session.Kept.KeepAsync(JournalKind.CheckpointOfTimeout(name), inTime);
            }

            return inTime ? await result : throw TimeLimits.Passed(name, limit);
        }
        finally
        {
            await race.CancelAsync();
        }
    }

    public override bool AdmitsReminder(string questionId)
    {
        Session.Scheduler.Settings.ReportDivergence(
            $"The question '{questionId}' gets no reminder, because an earlier release began its step."
        );
        return false;
    }

    public override void Calling(string key) => values.Calling(key);

    public override void CallingChild(string name) => values.Calling(Digest.Of(name));

    public override void Prompting(IEnumerable<ChatMessage> prompt) => values.Calling(Digest.Of(prompt.LastOrDefault()?.Text ?? ""));

    public override EffectIntent AsRecorded(EffectIntent intent, object? args, Func<object?, EffectIntent> intentOf) =>
        arguments.Recorded(intent, args, json => intentOf(json)) ?? intent;

    /// <summary>An earlier release answered a repeated read with its first result, and the prompts of a step that it began contain that.</summary>
    public override EffectIntent Repeated(EffectIntent first) =>
        FunctionInvokingChatClient.CurrentContext is { } call && reads.Before(first.Key, call) is > 0 and var repetition && !HasOlderAnswers
            ? Session.KeyedByArguments(first, repetition)
            : first;

    public override async Task<object?> CallToolAsync(Func<Task<object?>> schedule, UnscheduledToolCall unscheduled)
    {
        var (intent, firstKey, perform, isRepeatable, whenDuplicate) = unscheduled;
        var call = FunctionInvokingChatClient.CurrentContext;
        values.Calling(intent.Key);
        var result = await Session.ScheduleAsync(
            intent.Request,
            added => added with { Key = intent.Key },
            _ => perform(),
            CancellationToken.None
        );
        if (call is null || (!isRepeatable && whenDuplicate is null))
        {
            return result;
        }

        reads.Add(firstKey, call);
        return !isRepeatable && reads.Before(firstKey, call) > 0 ? whenDuplicate!(result) : result;
    }

    public override ModelKey? TakeOlderAnswer(IList<ChatMessage> prompt, ChatOptions? options, Type? answerType, ModelAddress to)
    {
        if (!HasOlderAnswers)
        {
            return null;
        }

        if (answerType is not null)
        {
            options = options!.Clone();
            options.ResponseFormat = LegacyPrompts.FormatOf(answerType);
        }

        return LegacyPrompts.Find(prompt, options, Session.Resumed, hash => Session.ModelKeys.TakeRecorded(hash, [to], IsOlderAnswer));
    }

    public override void FellBack(EffectFailure failure) => fallbacks.Record(failure);

    public override void ActedAfter(IEnumerable<EffectFailure> failures) => fallbacks.Followed(failures);

    public override void ThrowIfFallenBack(EffectIntent intent) => fallbacks.ThrowIfTaken(intent, Session.Failures);

    public override void AttemptFailed(Exception error) => fallbacks.Revoke(error);

    private static bool IsOlderAnswer(EffectState call) =>
        call is { Class: EffectClass.Pure, Status: EffectStatus.Succeeded or EffectStatus.Failed, Calls: > 0 }
        && JournalKind.IsModelCall(call.Tool)
        && ModelAddress.In(call.Args) is null or { IsLegacy: true };
}
