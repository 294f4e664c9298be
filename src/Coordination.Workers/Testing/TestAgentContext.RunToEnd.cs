using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using System.Text.Json;

namespace Coordination.Workers;

// A whole step in one call, with real suspensions.
public sealed partial class TestAgentContext
{
    private const int MaxAttempts = 10_000;

    /// <summary>Set in the attempts of <see cref="RunToEndAsync"/>, and for its last replay.</summary>
    private KeptExecutions? keptExecutions;

    /// <summary>In such an attempt, the entries of <see cref="Runs"/> that the step has waited for.</summary>
    private IDictionary<string, RunInfo>? endedRuns;

    /// <summary>
    /// Whether <see cref="RunToEndAsync"/> suspends the step before each call that follows a result, as a crash could. The function of every call then
    /// runs in a replay, and lacks whatever earlier functions have changed.
    /// </summary>
    public bool SuspendAtEveryCall { get; init; }

    private bool IsAttemptOfRun => endedRuns is not null;

    /// <summary>
    /// Runs the step to its end as a worker does: every wait suspends it, and a new attempt replays it. An entry of <see cref="AgentContext.Answers"/> or
    /// <see cref="Runs"/> arrives only after the step has waited for it. This context then replays the step once more, and so shows what the step has done.
    /// </summary>
    /// <param name="agent">Calls the agent with the context of one attempt. Create the agent inside it, because a worker does so for every attempt.</param>
    /// <returns>The agent's output. Its exception passes through, as does the suspension for an answer or a child run that the test has not given.</returns>
    /// <exception cref="InvalidOperationException">The resumed step behaves differently from an uninterrupted one. The message has the first difference.</exception>
    public async Task<T> RunToEndAsync<T>(Func<AgentContext, Task<T>> agent)
    {
        ArgumentNullException.ThrowIfNull(agent);
        if (course is not null || Session.Resumed.Count > 0 || Session.Scheduler.History.Length > 0)
        {
            throw new InvalidOperationException("This context has run its step before, or replays an export. Use a new context.");
        }

        string? difference = null;
        using var kept = new KeptExecutions((_, found) => difference = found, Console.Error.WriteLine);
        List<string> functions = [];
        var (last, end) = await RunAttemptsAsync(agent, kept, functions);
        if (last.IsSuspended || !end.IsCompletedSuccessfully)
        {
            Reopen(last);
            // The replay of a waiting step gives this context its question. That of a failed one would make the failed call again.
            return await (last.Suspension.Signal is SuspendSignal or InputRequiredException ? ExecuteAsync(agent) : end);
        }

        var result = last.ResultOf(await end);
        await kept.CompareAsync(last.Session, result);
        keptExecutions = kept;
        Reopen(last);
        var output = await ReplayCompletedAsync(agent, last.Session, result, functions);
        return difference is null ? output : throw new InvalidOperationException(difference);
    }

    private async Task<T> ReplayCompletedAsync<T>(
        Func<AgentContext, Task<T>> agent,
        EffectSession completed,
        StepResult result,
        List<string> functions
    )
    {
        var step = new ResumedStep([completed], Session.Resumed, result) { Labels = ("in the replay:", "at first:") };
        var replay = ExecuteAsync(agent);
        await ((Task)replay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var replayed = replay.IsCompletedSuccessfully ? result with { Output = WholeJson.Of(await replay), Events = Events } : null;
        return step.DifferenceFrom(Session, replayed, replay.Exception?.InnerException) is { } difference
            ? throw new InvalidOperationException(
                $"A replay of the step differs from its first execution.\n{difference}\n{SkippedFunctions.Advice(functions)}"
            )
            : await replay;
    }

    /// <summary>Returns the attempt that has ended the step, or that waits for something which the test has not given.</summary>
    private async Task<(TestAgentContext Last, Task<T> End)> RunAttemptsAsync<T>(
        Func<AgentContext, Task<T>> agent,
        KeptExecutions kept,
        List<string> functions
    )
    {
        var given = new Given();
        for (var number = 0; number < MaxAttempts; number++)
        {
            var attempt = Successor(new LaterAnswers(given.Answers), Attempt + number, ofCleanUp: null);
            (attempt.keptExecutions, attempt.endedRuns) = (kept, given.Runs);
            Stops.ToList().ForEach(attempt.Stops.Add);
            var current = attempt.Session;
            var end = Task.Run(() => attempt.ExecuteAsync(agent));
            await Task.WhenAny(end, current.KeptBy, current.Suspension.Ignored);
            functions.AddRange(current.Scheduler.CalledFunctions);
            var isKept = current.KeptBy.IsCompleted && !end.IsCompleted;
            await (isKept ? kept.KeepAsync(current, ResultAsync(attempt, end)) : current.FlushAsync());
            if (
                (isKept ? await current.KeptBy : current.Suspension.Signal) is not { } signal
                || !EndWait(signal, current.Scheduler.Idle.Waits, given)
            )
            {
                if (isKept)
                {
                    kept.Release(current);
                }

                return (attempt, end);
            }
        }

        throw new InvalidOperationException($"The step has not ended after {MaxAttempts:N0} suspensions.");

        static async Task<StepResult?> ResultAsync(TestAgentContext attempt, Task<T> end) => attempt.ResultOf(await end);
    }

    /// <summary>Gives the step an answer or a child run that it waits for, or else lets time pass. Returns false if none of that ends a wait.</summary>
    private bool EndWait(Exception signal, IReadOnlyList<Wait> idleWaits, Given given)
    {
        var question = signal as InputRequiredException;
        if (
            question is not null
            && Answers.TryGetValue(question.QuestionId, out var answer)
            && given.Answers.TryAdd(question.QuestionId, answer)
        )
        {
            return true;
        }

        List<Wait> waits = [.. idleWaits, .. signal is SuspendSignal { Wait: var own } ? (Wait[])[own] : []];
        var children = waits.OfType<Wait.ChildRuns>().SelectMany(wait => wait.Names).Intersect(Runs.Keys.Except(given.Runs.Keys)).ToList();
        if (children.Count > 0)
        {
            children.ForEach(name => given.Runs[name] = Runs[name]);
            return true;
        }

        var next = waits.Where(wait => wait is not Wait.Paused).Min(wait => wait.EndsAt);
        if (
            question is { DefaultAnswer: { } fallback, AskedAt: { } askedAt, OpenFor: { } openFor }
            && given.Defaults.GetOrAdd(question.QuestionId, askedAt + openFor) is var due
            && !(next < due)
        )
        {
            SkipTo(due);
            return given.Answers.TryAdd(question.QuestionId, fallback);
        }

        SkipTo(next ?? journal.Now);
        return next is not null;
    }

    /// <summary>Executes the agent as a worker does: a suspension replaces whatever it returns or throws.</summary>
    private async Task<T> ExecuteAsync<T>(Func<AgentContext, Task<T>> agent)
    {
        var current = Session;
        var execution = RunAsync(() => agent(this));
        await ((Task)execution).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await current.EndAsync();
        if ((current.Suspension.Signal ?? (execution.IsCompletedSuccessfully ? current.Failures.Concealed : null)) is { } signal)
        {
            ExceptionDispatchInfo.Throw(signal);
        }

        CheckResult(WholeJson.Of(await execution));
        return await execution;
    }

    private StepResult ResultOf<T>(T output) => new(WholeJson.Of(output), Events, IsInConversation ? Conversation.Changes()?.State : null);

    /// <summary>Reads what the attempts have written.</summary>
    private void Reopen(TestAgentContext last)
    {
        foreach (var (name, plan) in last.called)
        {
            called[name] = plan;
        }

        AddAnswers(last.Answers);
        lock (opening)
        {
            session = Open(journal);
        }
    }

    /// <summary>What the attempts have been given so far.</summary>
    private sealed class Given
    {
        public Dictionary<string, JsonElement> Answers { get; } = new(StringComparer.Ordinal);
        public ConcurrentDictionary<string, RunInfo> Runs { get; } = new(StringComparer.Ordinal);

        /// <summary>When the default of each question applies.</summary>
        public ConcurrentDictionary<string, DateTimeOffset> Defaults { get; } = new(StringComparer.Ordinal);
    }
}
