using System.Collections.Immutable;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>What a caller was told about a request, and what was done to its run since.</summary>
internal sealed record Receipt(Request Request, Guid RunId)
{
    /// <summary>When its submission was lost; null once a host must have it.</summary>
    public DateTimeOffset? LostAt { get; init; }

    public bool IsCancelled { get; init; }

    /// <summary>Whether a later message has interrupted it. In a race, it may have ended before.</summary>
    public bool IsInterrupted { get; init; }

    /// <summary>The limit that its message has named for the conversation's budget.</summary>
    public long? Tokens { get; init; }

    /// <summary>Whether a message of its conversation has named <see cref="Send.FewTokens"/>.</summary>
    public bool MayLackTokens { get; init; }

    /// <summary>The build that has first asked for its approval.</summary>
    public Build? AskedBy { get; init; }

    /// <summary>The build that has got the last answer to its approval.</summary>
    public Build? AnsweredTo { get; init; }

    /// <summary>Whether the last answer to its approval was yes.</summary>
    public bool IsApproved { get; init; }
}

/// <summary>The model of the product: the little that the laws need to know about a history. The operations report to it.</summary>
internal sealed partial class Oracle(Installation installation, string customer)
{
    private readonly Outside outside = installation.Outside;
    private readonly Lock gate = new();

    /// <summary>The first acceptance of each request. No restore changes it.</summary>
    private readonly Dictionary<Request, (Guid RunId, DateTimeOffset At, int OptionalMembers)> first = [];

    /// <summary>The requests since the last check, each with its run or null for a refusal.</summary>
    private readonly List<(Request Request, Guid? RunId)> sent = [];

    /// <summary>The ids that an erasure may have covered, which the product is free to refuse.</summary>
    private readonly HashSet<int> perhapsErased = [];

    /// <summary>The ids that were used again after their retention.</summary>
    private readonly HashSet<int> reused = [];
    private readonly HashSet<int> deleted = [];
    private readonly HashSet<(Guid RunId, string QuestionId)> answered = [];
    private Memory memory = new([], [], []);
    private (Memory Memory, int Calls)? backup;
    private ImmutableHashSet<int> erasedBeforeRestore = [];
    private bool wasRestored;

    /// <summary>The view at the last check.</summary>
    public View View { get; private set; } = View.Empty;

    public HashSet<Outcome> Outcomes { get; } = [];

    public IReadOnlyList<Guid> RunIds =>
        [.. first.Values.Select(one => one.RunId), .. Receipts.Select(receipt => receipt.RunId), .. rolledBack.Values];

    public IReadOnlyList<string> ErasedMarkers => [.. memory.ErasedIds.Select(id => Request.MarkerOf(customer, id))];

    public bool HasBackup => backup is not null;

    public bool HasLostTurn => Receipts.Any(receipt => receipt is { Request.IsTurn: true, LostAt: not null });

    private IEnumerable<Receipt> Receipts => memory.Receipts.Values.OrderBy(receipt => receipt.Request.Number);

    public void Saw(Outcome outcome, bool condition = true)
    {
        if (condition)
        {
            lock (gate)
                Outcomes.Add(outcome);
        }
    }

    public Request RequestOf(int number) => first.Keys.Single(request => request.Number == number);

    public Request RequestOf(Guid runId) => Receipts.First(receipt => receipt.RunId == runId).Request;

    public bool WasAccepted(Request request)
    {
        lock (gate)
            return first.ContainsKey(request);
    }

    public Guid RunOf(Request request) => memory.Receipts[request].RunId;

    /// <summary>Returns what the erasure of a conversation must remove, or that of the customer.</summary>
    public IReadOnlyList<string> MarkersOf(Channel? conversation) =>
        conversation is null ? [customer] : [.. IdsOf(conversation).Select(id => Request.MarkerOf(customer, id))];

    /// <summary>Whether the retention period of the id's first use is over. An erased id is remembered for ever.</summary>
    public bool HasLapsed(int id)
    {
        lock (gate)
            return !IsErased(id) && first.Any(one => one.Key.Id == id && installation.Now - one.Value.At >= Installation.KeepEnded);
    }

    public bool HasHappened(Guid runId, Target target)
    {
        Saw(Outcome.DoubtResolved);
        return first.Any(one => one.Value.RunId == runId && CallsOf(one.Key, target).Any(call => call.HasActed));
    }

    public void Accepted(Send send, Guid runId, bool isLost)
    {
        var request = send.Request;
        lock (gate)
        {
            NoteChoice(send, isLost);
            Saw(Outcome.SentInTransaction, send.InTransaction);
            var known = memory.Receipts.GetValueOrDefault(request);
            NoteRepeat(request, known);
            sent.Add((request, runId));
            first.TryAdd(request, (runId, installation.Now, installation.Build.OptionalMembers));
            if (IsErased(request.Id))
                return;
            var isReused = HasLapsed(request.Id) && View.TurnOf(request) is null;
            if (isReused)
                reused.Add(request.Id);
            Put(
                known is null || isReused || known.RunId != runId
                    ? new Receipt(request, runId) { LostAt = isLost ? installation.Now : null, Tokens = send.Tokens }
                    : known with
                    {
                        LostAt = isLost ? known.LostAt : null,
                    }
            );
        }
    }

    public void Refused(Request request)
    {
        lock (gate)
        {
            NoteRepeat(request, memory.Receipts.GetValueOrDefault(request));
            sent.Add((request, null));
        }
    }

    /// <summary>Returns the receipt of a request that can be cancelled now, or null.</summary>
    public Receipt? Cancelling(Request request)
    {
        if (memory.Receipts.GetValueOrDefault(request) is not { } receipt)
            return null;
        var isNew = sent.Contains((request, receipt.RunId)) && !deleted.Contains(request.Number);
        var isOpen = request.IsTurn ? View.TurnOf(request)?.IsOpen ?? isNew : receipt.LostAt is null && !HasLapsed(request.Id);
        if (!isOpen)
            return null;
        Saw(Outcome.LostTurnCancelled, receipt.LostAt is not null);
        Put(receipt with { IsCancelled = true });
        return receipt;
    }

    /// <summary>Returns false if the question was answered before.</summary>
    public bool Answered(OpenQuestion question, bool? approves)
    {
        if (approves is { } decision)
            Put(Receipts.First(receipt => receipt.RunId == question.RunId) with { IsApproved = decision, AnsweredTo = installation.Build });
        return answered.Add((question.RunId, question.QuestionId));
    }

    public void Deleting(Channel channel) =>
        deleted.UnionWith(View.Turns.Where(turn => turn.Channel == channel).Select(turn => turn.Request));

    /// <param name="conversation">The conversation that was erased by its key; null for the whole customer.</param>
    /// <param name="refusals">What the operator was told could not be erased.</param>
    /// <param name="after">The view after the erasure.</param>
    /// <param name="traces">Those of <see cref="MarkersOf"/> that the database still contains.</param>
    public void Erased(Channel? conversation, IReadOnlyList<string> refusals, View after, IReadOnlyList<string> traces)
    {
        Saw(Outcome.ErasureRefused, refusals is not []);
        Require(refusals is [] || View.Questions.Count > 0, Law.OperationsSucceed, $"Nothing waits, yet: {string.Concat(refusals)}");
        Require(
            refusals is not [] || traces is [],
            Law.ARepeatIsTheSameRequest,
            $"A complete erasure has left {string.Join(", ", traces)}."
        );
        perhapsErased.UnionWith(IdsOf(conversation));
        var erased = Receipts
            .Where(receipt =>
                after.Runs.GetValueOrDefault(receipt.RunId)?.ErasedAt is not null
                || (View.TurnOf(receipt.Request) is not null && after.TurnOf(receipt.Request) is null)
            )
            .Select(receipt => receipt.Request)
            .ToList();
        var other = erased.Find(request => !perhapsErased.Contains(request.Id));
        Require(other is null, Law.OperationsSucceed, $"The erasure of another conversation has erased r{other?.Number}.");
        Saw(Outcome.ErasureByKey, erased.Exists(request => request.Channel == conversation && View.TurnOf(request) is not null));
        Saw(
            Outcome.ErasureByKeyAfterDeletion,
            erased.Exists(request => request.Channel == conversation && deleted.Contains(request.Number))
        );
        memory = memory.WithErased(erased.Select(request => request.Id));
    }

    public void BackedUp() => backup = (memory, outside.Calls.Count);

    public void Restored(bool withFile)
    {
        Saw(withFile ? Outcome.RestoreWithFile : Outcome.RestoreWithoutFile);
        var (restored, calls) = backup!.Value;
        memory = withFile
            ? restored.WithErased(memory.ErasedIds) with
            {
                InRestoreFile = restored.InRestoreFile.Union(memory.InRestoreFile).Union(memory.Receipts.Keys),
                EndedBadly = restored.EndedBadly.Union(memory.EndedBadly).Union(Receipts.Where(HasEndedBadly).Select(one => one.Request)),
            }
            : restored;
        (wasRestored, erasedBeforeRestore) = (true, memory.ErasedIds.Except(restored.ErasedIds));
        answered.Clear();
        foreach (var call in outside.Calls.Skip(calls))
            call.IsLost = true;
    }

    private bool HasEndedBadly(Receipt receipt) =>
        View.Runs.GetValueOrDefault(receipt.RunId) is { IsTerminal: true, Status: not "completed" };

    /// <summary>Describes the runs whose status differs from the last view.</summary>
    public IEnumerable<string> ChangesIn(View view) =>
        Receipts
            .Where(receipt => StatusOf(receipt, view) != StatusOf(receipt, View))
            .Select(receipt => $"r{receipt.Request.Number} is {StatusOf(receipt, view)}");

    private static string StatusOf(Receipt receipt, View view) =>
        view.Runs.GetValueOrDefault(receipt.RunId) switch
        {
            null => $"without a run{(view.TurnOf(receipt.Request) is { } turn ? $", and its turn is {turn.Status}" : "")}",
            { IsTerminal: false } when view.Questions.FirstOrDefault(one => one.RunId == receipt.RunId) is { } open =>
                $"waiting for '{open.QuestionId.Split(':')[0]}'",
            var run => $"{run.Status} {run.Reason} {run.Detail}".TrimEnd(),
        };

    private static void Require(bool condition, Law law, string otherwise)
    {
        if (!condition)
            throw new Violation(law, otherwise);
    }

    private bool IsErased(int id) => memory.ErasedIds.Contains(id);

    private IEnumerable<int> IdsOf(Channel? channel) =>
        first.Keys.Where(request => request.Channel == (channel ?? request.Channel)).Select(request => request.Id);

    private IEnumerable<Call> CallsOf(Request request, Target? target = null) =>
        outside.Calls.Where(call => call.Request == request.Number && call.Target == (target ?? call.Target));

    /// <summary>The targets that have acted for a request, as far as the database can know.</summary>
    private List<Target> ActsOf(Request request) =>
        [.. CallsOf(request).Where(call => call is { HasActed: true, IsLost: false }).Select(call => call.Target).Distinct()];

    private void Put(Receipt receipt) => memory = memory with { Receipts = memory.Receipts.SetItem(receipt.Request, receipt) };

    private void NoteRepeat(Request request, Receipt? known)
    {
        Saw(Outcome.RepeatAfterErasure, IsErased(request.Id));
        Saw(Outcome.RepeatAfterErasureAndRestore, IsErased(request.Id) && erasedBeforeRestore.Contains(request.Id));
        if (!first.TryGetValue(request, out var earlier) || IsErased(request.Id))
            return;
        var isGone = known is not null && request.IsTurn && View.TurnOf(request) is null && View.Runs.ContainsKey(known.RunId);
        Saw(deleted.Contains(request.Number) ? Outcome.RepeatAfterDeletion : Outcome.RepeatAfterRetention, isGone);
        Saw(Outcome.RepeatWithAnotherContract, earlier.OptionalMembers != installation.Build.OptionalMembers);
        Saw(Outcome.RepeatOfWhatARestoreLost, known is null && wasRestored);
        Saw(Outcome.LostRequestRepeated, known?.LostAt is not null);
    }

    /// <summary>What the database must know. A restore takes it back to the time of the backup.</summary>
    private sealed record Memory(
        ImmutableDictionary<Request, Receipt> Receipts,
        ImmutableHashSet<int> ErasedIds,
        ImmutableHashSet<Request> InRestoreFile
    )
    {
        /// <summary>The requests that had ended without completing when a restore's file was saved. A host may reject one that the backup lacks.</summary>
        public ImmutableHashSet<Request> EndedBadly { get; init; } = [];

        public Memory WithErased(IEnumerable<int> ids)
        {
            var erased = ids.ToHashSet();
            return this with
            {
                Receipts = Receipts.RemoveRange(Receipts.Keys.Where(request => erased.Contains(request.Id))),
                ErasedIds = ErasedIds.Union(erased),
            };
        }
    }
}
