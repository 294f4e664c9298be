using Segment = Coordination.Workers.PastSegments.Segment;

namespace Coordination.Workers;

/// <summary>Extends a step's <see cref="PastIndex"/> by the segments that it no longer needs. Pure.</summary>
internal sealed class PastIndexer
{
    /// <summary>An index is followed by at least one request for so many of its bytes, so that all indexes of a step take linear space.</summary>
    private const int BytesPerRequest = 1024;

    private readonly LoadedJournal journal;
    private readonly PastSegments segments;
    private readonly List<DroppedSpan> spans;
    private readonly List<string> names = [];

    private PastIndexer(LoadedJournal journal) =>
        (this.journal, segments, spans) = (journal, new PastSegments(journal), [.. journal.Spans]);

    /// <param name="journal">The step's journal, which has just got a checkpoint.</param>
    /// <param name="runId">The step's run.</param>
    /// <param name="minRequests">How many requests lie between two indexes at least.</param>
    public static PastIndex Next(LoadedJournal journal, Guid runId, int minRequests) => new PastIndexer(journal).Next(runId, minRequests);

    private PastIndex Next(Guid runId, int minRequests)
    {
        var all = segments.All;
        for (var first = 1; first < all.Count; first++)
        {
            var run = all.Skip(first).TakeWhile(segment => !segment.IsNeeded).ToList();
            var earlier = spans.LastOrDefault(span => span.End.Number == all[first].Start!.Number);
            // Each span costs a query.
            if (run is [.., var last] && (earlier is not null || last.End!.Number - all[first].Start!.Number >= minRequests / 4))
            {
                var start = all[first].Start!;
                spans.Remove(earlier!);
                spans.Add(Extend(earlier ?? EmptySpanAt(start, all[first - 1].EndSeq, run[0]), run));
            }

            first += run.Count;
        }

        var lastRequest = segments.History.LastNumber;
        var index = new PastIndex(runId)
        {
            Spans = [.. spans.Select(span => span with { Loaded = LoadedIn(span) })],
            Digests = journal.Names.With(names),
            Origin = journal.Spans.Length > 0 ? journal.Index!.Origin : lastRequest,
            LastRequest = lastRequest,
        };
        // What stays loaded is read again for the next index, so that one comes later if little could be dropped.
        var loaded = lastRequest - spans.Sum(span => span.End.Number - span.Start);
        return index with
        {
            NextRequest = lastRequest + Math.Max(minRequests, Math.Max(loaded / 2, index.ToJson().Length / BytesPerRequest)),
        };
    }

    private static DroppedSpan EmptySpanAt(RequestState start, long seq, Segment next) =>
        new(start.Number, start.Request with { Texts = null, Events = null })
        {
            AfterSeq = seq,
            Entries = [.. next.Entries.OfType<Completion>().Where(completion => completion.Request == start.Number)],
        };

    private DroppedSpan Extend(DroppedSpan span, List<Segment> run)
    {
        var entries = run.SelectMany(segment => segment.Entries).ToList();
        var requests = entries.OfType<Request>().ToList();
        names.AddRange(requests.SelectMany(NamesOf));
        List<Request> checkpoints = [span.End, .. run.Select(segment => segment.End!.Request)];
        var texts = checkpoints
            .SelectMany(checkpoint => checkpoint.Texts ?? [])
            .GroupBy(text => text.Key, text => text.Value, StringComparer.Ordinal)
            .ToDictionary(parts => parts.Key, string.Concat, StringComparer.Ordinal);
        var events = checkpoints.SelectMany(checkpoint => checkpoint.Events ?? []).ToArray();
        return span with
        {
            End = checkpoints[^1] with
            {
                After = span.Start,
                AfterCheckpoint = null,
                Texts = texts.Count > 0 ? texts : null,
                Events = events.Length > 0 ? events : null,
            },
            BeforeSeq = run[^1].EndSeq,
            Entries = [.. span.Entries, .. entries.OfType<CallEvents>()],
            Names = [.. span.Names.Union(checkpoints.Select(checkpoint => checkpoint.Name), StringComparer.Ordinal)],
            Length = run[^1].Length,
            LastWait = run[^1].LastWait,
            LastAct = requests.FindLast(request => request.IsAct && IsFirstOfKey(request)) ?? span.LastAct,
            Receives = span.Receives + requests.Count(request => request.Kind == RequestKind.Message),
        };
    }

    /// <summary>A later request of one key makes no call.</summary>
    private bool IsFirstOfKey(Request request) =>
        request.Key is not { } key || (segments.History.Find(key)!.Number == request.Number && !journal.Names.Has(key));

    private IEnumerable<string> NamesOf(Request request)
    {
        yield return DroppedNames.Of(request.Kind, request.Name);
        if (request.Key is not { } key || !IsFirstOfKey(request))
        {
            yield break;
        }

        yield return key;
        var call = segments.Calls.GetValueOrDefault(key);
        if (request.Kind is RequestKind.Effect or RequestKind.Read or RequestKind.Model && !HasSucceeded(call))
        {
            yield return DroppedNames.OfFailure(key);
        }

        if (call?.Class == EffectClass.Idempotent)
        {
            yield return DroppedNames.OfArguments(key, request.Value);
        }

        static bool HasSucceeded(EffectState? call) => call is { Status: EffectStatus.Succeeded } && !call.HasErrorResult(call.Result);
    }

    /// <summary>Of a shown value, only the last record counts.</summary>
    private long[] LoadedIn(DroppedSpan span)
    {
        var lastShown = journal.Records.GroupBy(JournalKind.ShownNameIn, StringComparer.Ordinal).Select(all => all.Last().Seq).ToHashSet();
        var earlier = journal.Spans.SelectMany(one => one.Loaded).ToHashSet();
        return
        [
            .. journal
                .Records.Where(record => record.Seq > span.AfterSeq && record.Seq < span.BeforeSeq)
                .Where(record =>
                    JournalKind.ShownNameIn(record) is not null
                        ? lastShown.Contains(record.Seq)
                        : earlier.Contains(record.Seq) || !segments.IsDispensable(record)
                )
                .Select(record => record.Seq),
        ];
    }
}
