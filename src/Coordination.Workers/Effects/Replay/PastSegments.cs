using System.Globalization;

namespace Coordination.Workers;

/// <summary>
/// Cuts the loaded journal into segments at the checkpoints of the agent's own code, and finds those that a resumed step can do without. A segment is needed if
/// 1. a replay that continues at a later checkpoint may still make or look at one of its requests;
/// 2. it has a call without a final outcome, or a record that a step reads when it starts; or
/// 3. another segment builds on it, or it builds on another one.
/// Pure.
/// </summary>
internal sealed class PastSegments
{
    private readonly LoadedJournal journal;

    /// <summary>The sequence numbers and the request numbers of the checkpoints that end the segments. The last segment is open.</summary>
    private readonly List<long> seqs = [];
    private readonly List<int> numbers = [];

    public PastSegments(LoadedJournal journal)
    {
        this.journal = journal;
        Calls = EffectHistory.Of(journal.Records);
        FindCheckpoints();
        All = [.. Enumerable.Range(0, seqs.Count + 1).Select(_ => new Segment())];
        foreach (var (seq, entry) in journal.Entries)
        {
            History.Apply(entry);
            var segment = AtSeq(seq);
            segment.Entries.Add(entry);
            (segment.Length, segment.LastWait) = (History.Length, History.LastWait);
        }

        foreach (var (index, seq) in seqs.Index())
        {
            (All[index].End, All[index].EndSeq) = (History.Find(numbers[index]), seq);
            All[index + 1].Start = All[index].End;
        }

        All[0].IsNeeded = All[^1].IsNeeded = true;
        CheckCheckpoints();
        CheckEntries();
        CheckRecords();
    }

    /// <summary>Oldest first. The first one has all that precedes the end of the last dropped span.</summary>
    public List<Segment> All { get; }

    public StepHistory History { get; } = new();

    /// <summary>The loaded calls, by key.</summary>
    public Dictionary<string, EffectState> Calls { get; }

    private static int NumberOf(JournalRecord checkpoint) => int.Parse(checkpoint.ArgsHash!, CultureInfo.InvariantCulture);

    /// <summary>Whether a replay that continues after the record's segment never reads it. Any other kind of decision stays loaded.</summary>
    public bool IsDispensable(JournalRecord record) =>
        JournalKind.IsOfEffect(record)
        || JournalKind.IsHistory(record)
        || JournalKind.IsTakenValue(record)
        || JournalKind.IsReceive(record)
        || JournalKind.IsRequest(record)
        || JournalKind.IsAmounts(record)
        || JournalKind.IsNotes(record)
        || record.Tool == JournalKind.QualityTool
        // A checkpoint that is saved again has a record in a later segment.
        || (JournalKind.IsCheckpoint(record) && AtSeq(record.Seq) == AtRequest(NumberOf(record)));

    private void FindCheckpoints()
    {
        var from = journal.Spans.LastOrDefault()?.BeforeSeq ?? 0;
        var own = journal
            .Entries.Select(one => one.Entry is DroppedSpan span ? span.End : one.Entry as Request)
            .Where(request => request is { Kind: RequestKind.Checkpoint, Scope: null, HasOpenCalls: false, ChangesMessages: false })
            .Select(request => request!.Number)
            .ToHashSet();
        foreach (var record in journal.Records.Where(record => record.Seq >= from && JournalKind.IsCheckpoint(record)))
        {
            if (own.Contains(NumberOf(record)) && NumberOf(record) > numbers.LastOrDefault())
            {
                seqs.Add(record.Seq);
                numbers.Add(NumberOf(record));
            }
        }
    }

    /// <summary>A flow that continues at the last checkpoint of one name compares what follows with its next requests, if it reads another name.</summary>
    private void CheckCheckpoints()
    {
        foreach (var ofName in All.Skip(1).GroupBy(segment => segment.Start!.Request.Name, StringComparer.Ordinal))
        {
            ofName.Last().IsNeeded = true;
        }

        foreach (var segment in All.Where(segment => !segment.IsNeeded))
        {
            segment.IsNeeded = !segment.End!.Limits.SequenceEqual(segment.Start!.Limits);
        }
    }

    private void CheckEntries()
    {
        var keyed = new Dictionary<(RequestKind, string), Segment>();
        foreach (var (segment, entry) in All.SelectMany(segment => segment.Entries, (segment, entry) => (segment, entry)))
        {
            foreach (var number in LoadedJournal.LinksOf(entry).Where(number => number != segment.Start?.Number))
            {
                Link(segment, AtRequest(number));
            }

            switch (entry)
            {
                case Request request:
                    Link(segment, AtRequest(request.Number));
                    Link(segment, request.Scope is { } call ? AtKey(call) : segment);
                    segment.IsNeeded = segment.IsNeeded || !IsPlain(History.Find(request.Number)!, segment);
                    AtRequest(request.After).IsNeeded |= AtRequest(request.After) != segment && request.After != segment.Start?.Number;
                    if (request.IsKeyed || request.Kind == RequestKind.ChildRun)
                    {
                        // The code's repeats of such a request are counted.
                        var name = (request.Kind, request.Key ?? request.Name);
                        segment.IsNeeded |= !keyed.TryAdd(name, segment) && keyed[name] != segment;
                    }

                    break;
                case CallText text:
                    Link(segment, AtKey(text.Key));
                    break;
                case not (Completion or AnswerVerdict or Amendment or CallEvents):
                    segment.IsNeeded = true;
                    break;
            }
        }
    }

    private bool IsPlain(RequestState state, Segment segment) =>
        state is { IsExcused: false, IsWithdrawn: false, IsRequired: false, IsPinned: false, ExcusedAfter: null }
        && (state.Request.Scope is not null || state.CheckpointReads.SetEquals(segment.Start!.CheckpointReads))
        && state.Request.Kind switch
        {
            RequestKind.CheckpointRead or RequestKind.RecordChange => false,
            RequestKind.Checkpoint => state == segment.End,
            RequestKind.ChildRun when History.DoubtfulChildren.Contains(state.Request.Name) => false,
            _ => !state.Request.IsAwaited || state.Completion is not null,
        };

    private void CheckRecords()
    {
        foreach (var record in journal.Records)
        {
            var segment = AtSeq(record.Seq);
            if (JournalKind.IsOfEffect(record))
            {
                Link(segment, AtKey(record.Key!));
                segment.IsNeeded |= Calls[record.Key!].Status is not (EffectStatus.Succeeded or EffectStatus.Failed);
            }

            segment.IsNeeded |= record is { Kind: JournalKind.Signal } or { Tool: JournalKind.MissingTool, ArgsHash: not null };
        }

        // These tell which workers may continue the step, and how it asks for typed answers.
        var firstOfModel = journal
            .Records.Where(record => record.Kind == JournalKind.Intent && JournalKind.IsModelCall(record.Tool))
            .Take(1);
        foreach (var record in journal.Records.DistinctBy(record => record.Definition, StringComparer.Ordinal).Concat(firstOfModel))
        {
            AtSeq(record.Seq).IsNeeded = true;
        }
    }

    private static void Link(Segment one, Segment other)
    {
        if (one != other)
        {
            one.IsNeeded = other.IsNeeded = true;
        }
    }

    private Segment AtSeq(long seq) => At(seqs.BinarySearch(seq));

    private Segment AtRequest(int number) => At(numbers.BinarySearch(number));

    private Segment At(int found) => All[found >= 0 ? found : ~found];

    /// <summary>Returns the segment of the first request that has a key.</summary>
    private Segment AtKey(string key) => History.Find(key) is { } first && !journal.Names.Has(key) ? AtRequest(first.Number) : All[0];

    /// <summary>What follows one checkpoint, up to and including the next.</summary>
    internal sealed class Segment
    {
        /// <summary>Null for the first segment.</summary>
        public RequestState? Start { get; set; }

        /// <summary>Null for the last segment.</summary>
        public RequestState? End { get; set; }

        /// <summary>The sequence number of the record with the value of <see cref="End"/>.</summary>
        public long EndSeq { get; set; }
        public List<HistoryEntry> Entries { get; } = [];

        /// <inheritdoc cref="DroppedSpan.Length"/>
        public int Length { get; set; }

        /// <inheritdoc cref="DroppedSpan.LastWait"/>
        public int LastWait { get; set; }
        public bool IsNeeded { get; set; }
    }
}
