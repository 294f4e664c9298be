using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>A checkpoint is a position in the history: the flow that reads it continues there, and parallel flows replay as usual.</summary>
internal class CheckpointHistory(EffectSession session, StepScheduler scheduler, StepJournal journal, ILogger logger) : ICheckpointStore
{
    private readonly CheckpointValues stored = new(session.Resumed, journal);

    /// <summary>The values that this execution has read or saved.</summary>
    private readonly Dictionary<string, byte[]?> current = new(StringComparer.Ordinal);

    /// <summary>The names that each scope has used, with the number of the first read if that came first.</summary>
    private readonly Dictionary<(ScopeScheduler, string), int?> used = [];

    /// <summary>The stored checkpoints that are newer than the one which <c>Kept</c> has returned.</summary>
    private readonly HashSet<RequestState> passedOver = [];

    /// <summary>The names whose last checkpoint a scope has skipped to, and that it has not saved since.</summary>
    private readonly HashSet<(ScopeScheduler, string)> skippedTo = [];

    /// <summary>For each name, a test of whether the conversation's history has changed since the agent read it.</summary>
    private readonly Dictionary<string, Func<bool>> messageWatches = new(StringComparer.Ordinal);

    public Task PreloadAsync() => stored.PreloadLastAsync();

    public Task KeepAsync(string name, JournalRecord record)
    {
        var scope = scheduler.Current.Scope;
        if (RepeatsSkipped(scheduler.Current, name, record))
        {
            return Task.CompletedTask;
        }

        return FlushAfterAsync(
            session.ScheduleAsync(
                new Request(RequestKind.Checkpoint, name),
                added =>
                    added with
                    {
                        Texts = TextOf(scope, added),
                        Events = EventsOf(scope, added),
                        HasOpenCalls = HasOpenCalls(scope, added),
                        ChangesMessages = ChangesMessages(scope, name),
                    },
                async call =>
                {
                    if (HasChanged(call, record) || call.Recorded is null)
                    {
                        await journal.AppendAsync(record with { ArgsHash = $"{call.Request.Number}" });
                    }

                    if (call.Recorded is null && scope == scheduler.Root && WasRead(scope, name))
                    {
                        await session.IndexPastAsync(call.Request.Number);
                    }

                    lock (scheduler.Gate)
                    {
                        if (call.IsKnown)
                        {
                            // The recorded request has this text and these events already.
                            TextOf(scope, call.Request);
                            EventsOf(scope, call.Request);
                        }

                        used.TryAdd((scope, name), null);
                        stored.Add(call.Request, record.Result!);
                        return current[name] = record.Result!;
                    }
                },
                CancellationToken.None
            )
        );
    }

    public byte[]? Find(string name)
    {
        var flow = scheduler.Current;
        lock (scheduler.Gate)
        {
            if (used.ContainsKey((flow.Scope, name)))
            {
                return current[name];
            }

            var read = scheduler.Take(new Request(RequestKind.CheckpointRead, name));
            (used[(flow.Scope, name)], flow.Scope.Text.HasCheckpoints) = (read.Number, true);
            Flow.Current = flow with { After = read.Number };
            if (flow.Scope == scheduler.Root && scheduler.WatchMessages is { } watch)
            {
                messageWatches[name] = watch(false);
            }

            var named = scheduler.History.LoadedNamed(RequestKind.Checkpoint, name);
            var checkpoint = named.Reverse().FirstOrDefault(one => CanContinueAt(one, read, flow.Scope));
            var number = checkpoint?.Number ?? 0;
            if (session.Past?.Spans.Any(span => span.End.Number > number && span.Names.Contains(name, StringComparer.Ordinal)) is true)
            {
                // The flow may have to continue at a dropped checkpoint.
                throw session.ReplayWithPast();
            }

            passedOver.UnionWith(named.Where(one => one.Number > number));
            flow.Scope.Replay.PassOver(named.Where(one => one.Number > number));
            if (checkpoint is not null && checkpoint.Request.Scope == flow.Scope.Key)
            {
                var skipped = flow.Scope.Replay.Skip(read, checkpoint);
                session.Repeated.Skip(skipped, checkpoint.Number);
                session.ModelKeys.Skip(skipped.Where(one => one.Request.Kind == RequestKind.Model).Select(one => one.Request.Key!));
                if (!passedOver.Any(one => one.Request.Name == name))
                {
                    skippedTo.Add((flow.Scope, name));
                }

                flow.Scope.Events.Add(read.Number, skipped.SelectMany(one => one.Request.Events ?? []), isSaved: true);
                foreach (var (textName, text) in skipped.SelectMany(one => one.Request.Texts ?? []))
                {
                    scheduler.Publish(text, textName, isFromCheckpoint: true);
                }
            }

            return current[name] = stored.Find(number);
        }
    }

    /// <summary>Whether the scope has read the name before it saved it. Otherwise no replay skips to its checkpoints.</summary>
    private bool WasRead(ScopeScheduler scope, string name)
    {
        lock (scheduler.Gate)
        {
            return used.GetValueOrDefault((scope, name)) is not null;
        }
    }

    /// <summary>
    /// Whether the flow saves the value that it has just read. That is the checkpoint which it has skipped to; as a new request it would make every later call new.
    /// </summary>
    private bool RepeatsSkipped(Flow flow, string name, JournalRecord record)
    {
        lock (scheduler.Gate)
        {
            return skippedTo.Remove((flow.Scope, name))
                && flow.After == used[(flow.Scope, name)]
                && current[name].AsSpan().SequenceEqual(record.Result);
        }
    }

    /// <summary>Notes that a replay saves another value than the recorded one. The caller holds the lock.</summary>
    /// <param name="call">The call of <c>KeepAsync</c>.</param>
    /// <param name="newer">The stored checkpoints that are newer than the one which <c>Kept</c> has returned.</param>
    protected virtual void SavesAnotherValue(PendingCall call, IReadOnlySet<RequestState> newer) { }

    /// <summary>Whether a replay saves another value.</summary>
    private bool HasChanged(PendingCall call, JournalRecord record)
    {
        lock (scheduler.Gate)
        {
            if (stored.Find(call.Request.Number) is not { } before || before.AsSpan().SequenceEqual(record.Result))
            {
                return false;
            }

            SavesAnotherValue(call, passedOver);
            return true;
        }
    }

    private bool CanContinueAt(RequestState checkpoint, RequestState read, ScopeScheduler scope) =>
        checkpoint is { IsWithdrawn: false, Request.ChangesMessages: false }
        && (
            checkpoint.IsPinned
            || (
                !checkpoint.Request.HasOpenCalls
                && (checkpoint.Request.Scope != scope.Key || scope.Replay.Matcher.CanSkip(read, checkpoint))
            )
        )
        && stored.Find(checkpoint.Number) is not null;

    /// <summary>Code inside a call cannot change the conversation's history.</summary>
    private bool ChangesMessages(ScopeScheduler scope, string name)
    {
        var hasChanged =
            scope == scheduler.Root && (messageWatches.GetValueOrDefault(name) ?? scheduler.WatchMessages?.Invoke(true))?.Invoke() is true;
        if (hasChanged)
        {
            logger.CheckpointAfterMessages(name);
        }

        return hasChanged;
    }

    private bool HasOpenCalls(ScopeScheduler scope, Request checkpoint)
    {
        var isSkipped = SkippedBy(scope, checkpoint);
        var open = scope.Open.FirstOrDefault(call =>
            call is { Request.Kind: not RequestKind.Checkpoint, CallerToken.IsCancellationRequested: false }
            && call.Request.Number > used.GetValueOrDefault((scope, checkpoint.Name))
            && isSkipped(call.Request.Number)
        );
        if (open is not null)
        {
            logger.CheckpointNotUsed(checkpoint.Name, open.Request.Name);
        }

        return open is not null;
    }

    private Dictionary<string, string>? TextOf(ScopeScheduler scope, Request checkpoint) =>
        scope.Text.TakeForCheckpoint(SkippedBy(scope, checkpoint));

    private Contracts.V1.StepEvent[]? EventsOf(ScopeScheduler scope, Request checkpoint) =>
        scope.Events.TakeForCheckpoint(SkippedBy(scope, checkpoint));

    /// <summary>Returns whether a request belongs to the flow that has read the checkpoint. If an async helper has read it, every request counts.</summary>
    private Predicate<int> SkippedBy(ScopeScheduler scope, Request checkpoint)
    {
        return request =>
            used.GetValueOrDefault((scope, checkpoint.Name)) is { } read && (Follows(request, read) || !Follows(checkpoint.After, read));

        bool Follows(int request, int earlier) => scheduler.History.Find(request)?.CheckpointReads.Contains(earlier) is true;
    }

    /// <summary>Stores the requests that follow the checkpoint soon, because the next commit may be a long piece of work away.</summary>
    private async Task FlushAfterAsync(Task saved)
    {
        await saved;
        _ = Detached.Run(async () =>
        {
            await Task.Delay(QuietTimes.Shortest, scheduler.Settings.Time);
            await journal.FlushAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
    }
}
