using System.Runtime.CompilerServices;

namespace Coordination.Api;

/// <summary>Turns the progress of a task into the events of an A2A stream.</summary>
internal sealed class A2AStream(A2ATasks tasks, ToolRuns runs, RunWatch watch, TurnStream turns, TimeProvider time)
{
    /// <summary>Yields the task, and then its updates up to its end or, unless <paramref name="passesQuestions"/> is set, a question.</summary>
    public async IAsyncEnumerable<object> FollowAsync(
        Caller caller,
        A2ATask task,
        bool passesQuestions,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        yield return new { task = task.Snapshot() };
        if (task.Run.Outcome is not null)
            yield break;
        await tasks.PassQuestionsAsync(caller, task, cancellationToken);
        // The client may have text from an earlier stream, so the first chunk replaces the artifact.
        var append = false;
        await foreach (var happened in EventsAsync(caller, task, passesQuestions, cancellationToken))
        {
            switch (happened)
            {
                case TurnEvent.Started when task.IsQueued:
                    task = task with { IsQueued = false };
                    yield return task.StatusUpdate();
                    break;
                case TurnEvent.Appended appended:
                    yield return task.ArtifactUpdate(new(appended.Text), append, lastChunk: false);
                    append = true;
                    break;
                case TurnEvent.Replaced replaced:
                    yield return task.ArtifactUpdate(new(replaced.Text), append: false, lastChunk: false);
                    append = true;
                    break;
                case TurnEvent.Asked asked:
                    task = task with { Run = task.Run with { Questions = asked.Questions }, IsQueued = false };
                    yield return task.StatusUpdate();
                    // The text that follows a question starts from its beginning again.
                    append = false;
                    break;
                case TurnEvent.Ended ended:
                    task = task with { Run = task.Run with { Outcome = ended.Outcome, EndedAt = time.GetUtcNow() } };
                    if (task.Reply() is { } reply)
                        yield return task.ArtifactUpdate(append ? new("") : reply, append, lastChunk: true);
                    yield return task.StatusUpdate();
                    break;
            }
        }
    }

    /// <summary>After a question, <see cref="TurnEvent.Asked"/> without questions says that the task works again.</summary>
    private async IAsyncEnumerable<TurnEvent> EventsAsync(
        Caller caller,
        A2ATask task,
        bool passesQuestions,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (true)
        {
            TurnEvent? last = null;
            var events = task.Tool.Chat is null
                ? PollAsync(caller, task, cancellationToken)
                : turns.FollowAsync(caller, task.Tool, task.Run.Id, cancellationToken);
            await foreach (var happened in events)
                yield return last = happened;
            if (!passesQuestions || last is not TurnEvent.Asked asked)
                yield break;
            var run = await AfterAsync(caller, task, asked, cancellationToken);
            if (run?.Outcome is { } outcome)
            {
                yield return new TurnEvent.Ended(outcome);
                yield break;
            }
            if (run?.Questions.Count is 0)
                yield return new TurnEvent.Asked([]);
        }
    }

    /// <summary>Waits until the open questions are others, and returns the run; null if it is gone. The run's deadline and the response bound the wait.</summary>
    private async Task<ToolRun?> AfterAsync(Caller caller, A2ATask task, TurnEvent.Asked asked, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                var known = (await watch.ReadAsync(task.Run.Id, cancellationToken)).Revision;
                var run = await runs.StateAsync(caller, task.Id, TimeSpan.Zero, cancellationToken);
                var open = run.Questions.Select(question => question.Key);
                if (
                    run.Outcome is not null
                    || !open.SequenceEqual(asked.Questions.Select(question => question.Key), StringComparer.Ordinal)
                )
                    return run;
                await watch.ChangeAsync(task.Run.Id, known, ServedTool.LongestWait, cancellationToken);
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        catch (ToolRefusal refusal) when (refusal.Code is RefusalCode.NotFound or RefusalCode.Gone)
        {
            return null;
        }
    }

    /// <summary>Follows the run of an entry that has no text to stream.</summary>
    private async IAsyncEnumerable<TurnEvent> PollAsync(
        Caller caller,
        A2ATask task,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (true)
        {
            task = await tasks.GetAsync(caller, task.Tool, task.Id, ServedTool.LongestWait, cancellationToken);
            if (task.Run is not { Outcome: null, Questions.Count: 0 })
                break;
            if (!task.IsQueued)
                yield return new TurnEvent.Started();
            // A busy server does not wait.
            await Task.Delay(A2ATasks.BusyPollInterval, time, cancellationToken);
        }
        yield return task.Run.Outcome is { } outcome ? new TurnEvent.Ended(outcome) : new TurnEvent.Asked(task.Run.Questions);
    }
}
