using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// How a step finds its recorded calls. This class is strict replay. The policies in the folder <c>Frozen</c> keep the behaviour of earlier releases by overriding
/// its members, and nothing else depends on them.
/// </summary>
internal class ReplayPolicy(EffectSession session)
{
    /// <summary>Whether the journal stores the order of the step's requests and results.</summary>
    public virtual bool HasHistory => true;

    /// <inheritdoc cref="SchedulerSettings.HoldPausesLimits"/>
    public virtual bool HoldPausesLimits => true;

    /// <summary>Whether any difference in a replay holds the step, so that a check may report it too.</summary>
    public virtual bool IsStrict => true;

    /// <summary>Whether a call fails at once if the journal cannot restore its result.</summary>
    public virtual bool RefusesLossyResults => true;

    /// <summary>Whether a step fails if the JSON of its output lacks a member.</summary>
    public virtual bool RefusesLossyOutput => true;

    /// <summary>The calls for messages that this execution has left out.</summary>
    public virtual IEnumerable<ReceiveCall> LeftOutReceives => session.UnrequestedReceives;

    protected EffectSession Session => session;

    /// <inheritdoc cref="SchedulerSettings.ReplayOf"/>
    public virtual ScopeReplay ReplayOf(StepScheduler step, string? scope) => new(step, new RequestMatcher(step, scope));

    public virtual ICheckpointStore OpenCheckpoints() =>
        new CheckpointHistory(session, session.Scheduler, session.Journal, session.Settings.Logger);

    /// <summary>Returns the keys of the effects that a replay may have left out; null stands for all that this attempt has not requested.</summary>
    public virtual HashSet<string>? LeftOutEffects() => session.Scheduler.ExcusedKeys(afterRetry: false);

    /// <summary>Returns those of them that <see cref="ReplayGuard"/> compares a new effect with. A step is held before it leaves out any other.</summary>
    public virtual HashSet<string>? GuardedEffects() => session.Scheduler.ExcusedKeys(afterRetry: true);

    /// <summary>Returns the recorded time, id or random number, or records a new one.</summary>
    public virtual string TakeValue(Request request, Func<string> make) =>
        session.Scheduler.Take(request, added => added with { Value = make() }).Request.Value!;

    public virtual string NewMessageId() => $"{session.Values.NewId()}";

    /// <summary>Returns what executes the agent's next request for a message.</summary>
    public virtual Func<PendingCall, Task<RunMessage<T>?>> Receiver<T>(string name, string? key, TimeSpan? timeout) =>
        call => session.Mailbox.ReceiveAsync<T>(call, session.ReceiveOf(call.Request), timeout);

    public virtual Task<T> BudgetLeftAsync<T>(Func<CancellationToken, Task<T>> read) =>
        session.OnceAsync(new Request(RequestKind.Value, "BudgetLeftAsync"), _ => read(session.Settings.Stop), CancellationToken.None);

    /// <inheritdoc cref="TimeoutRace"/>
    public virtual Task<T> RaceAsync<T>(
        string name,
        TimeSpan limit,
        Func<CancellationToken, Task> startSleep,
        Func<CancellationToken, Task<T>> wait,
        CancellationToken cancellationToken
    ) => TimeoutRace.RunAsync(session.Scheduler, name, limit, startSleep, wait, cancellationToken);

    /// <summary>Returns the request under which the history has a question of the blocking <c>AskPerson</c>.</summary>
    public virtual Request BlockingQuestion(Request request) => request;

    // A history makes the members below unnecessary. Only a step without one overrides them.

    /// <summary>Numbers the step's questions; null if the history does.</summary>
    public virtual QuestionIds? QuestionIds => null;

    /// <summary>Why the calling code cannot emit an event; null if it can.</summary>
    public virtual string? EmitFault => null;

    /// <summary>Whether a replayed stream has its usage in an update of its own.</summary>
    public virtual bool SeparatesUsage => false;

    public virtual bool AdmitsReminder(string questionId) => true;

    /// <summary>Notes that the current branch makes the call with this key.</summary>
    public virtual void Calling(string key) { }

    /// <summary>Notes that the current branch starts this child run.</summary>
    public virtual void CallingChild(string name) { }

    /// <summary>Notes that the current branch sends this prompt.</summary>
    public virtual void Prompting(IEnumerable<ChatMessage> prompt) { }

    /// <summary>Returns the end of a sleep that the history does not have, given the end that it would have if it began now.</summary>
    public virtual string EndOfSleep(string end) => end;

    /// <summary>Returns the intent under which the journal has a call with these arguments.</summary>
    public virtual EffectIntent AsRecorded(EffectIntent intent, object? args, Func<object?, EffectIntent> intentOf) => intent;

    /// <summary>Returns the intent of a tool call that a model may repeat, given that of its first call.</summary>
    public virtual EffectIntent Repeated(EffectIntent first) => first;

    /// <summary>Makes a model's tool call.</summary>
    /// <param name="schedule">Makes it under the key that the history chooses.</param>
    /// <param name="unscheduled">The same call, for a policy that chooses the key itself.</param>
    public virtual Task<object?> CallToolAsync(Func<Task<object?>> schedule, UnscheduledToolCall unscheduled) => schedule();

    /// <summary>Returns the record of an answer to this prompt as an earlier release built it; null if there is none.</summary>
    public virtual ModelKey? TakeOlderAnswer(IList<ChatMessage> prompt, ChatOptions? options, Type? answerType, ModelAddress to) => null;

    /// <summary>Notes that the agent continues without the failed call.</summary>
    public virtual void FellBack(EffectFailure failure) { }

    /// <summary>Notes that an effect or a model's answer has followed these failures.</summary>
    public virtual void ActedAfter(IEnumerable<EffectFailure> failures) { }

    /// <summary>Throws the failure of an earlier attempt's request for the effect, if the agent went on without it.</summary>
    public virtual void ThrowIfFallenBack(EffectIntent intent) { }

    /// <summary>Notes the error with which the attempt has failed.</summary>
    public virtual void AttemptFailed(Exception error) { }
}

/// <param name="Intent">The call.</param>
/// <param name="FirstKey">The key of the first equal call.</param>
/// <param name="Perform">Performs the effect.</param>
/// <param name="IsRepeatable">Whether an equal call in a later iteration is made again.</param>
/// <param name="WhenDuplicate">Converts the first result of a call that is not made again.</param>
internal sealed record UnscheduledToolCall(
    EffectIntent Intent,
    string FirstKey,
    Func<Task<object?>> Perform,
    bool IsRepeatable,
    Func<object?, object?>? WhenDuplicate
);
