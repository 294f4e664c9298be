using System.Collections.Concurrent;
using System.Text;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Applies the limit of a conversation's history to one turn. Nobody knows an answer's size before it is paid for, so:
/// 1. a turn that has called a model or acted is stored even if it exceeds the limit;
/// 2. the history is then full, and a turn that makes it longer fails before it calls a model or acts;
/// 3. a turn that may still shorten it goes on, because a summary needs a model too.
/// </summary>
internal sealed class HistoryRoom(TurnStart start, ConversationNotes notes, Lazy<TurnMessages> history, EffectSession session)
{
    private const int Limit = ConversationRules.MaxHistoryBytes;
    private const int MarkedPercent = 80;

    /// <summary>A longer history has no room for the longest answer.</summary>
    private const int MaxBeforeCall = ConversationRules.MaxStoredHistoryBytes - BodyLimits.Most;

    /// <summary>A turn may make hundreds of calls, so each message that it adds is measured once.</summary>
    private readonly ConcurrentDictionary<ChatMessage, long> measured = new();
    private readonly long partBytes = start.Parts.Sum(BytesOf);
    private readonly long sessionBytes = notes.SessionBytes;

    /// <summary>The size that the earlier turns have left. Copies of stored responses do not count, because they make room.</summary>
    public long StoredBytes => partBytes - notes.DeltaBytes + sessionBytes;

    /// <summary>Whether a part with these messages would take the history beyond its limit.</summary>
    public bool IsExceededBy(string part) => StoredBytes + BytesOf(part) > Limit;

    /// <summary>Ends the turn before a model call or an act if its history cannot take the result.</summary>
    /// <param name="hasPrompt">Whether the agent has a message that it adds only at the end of the turn.</param>
    public void CheckBeforeCall(bool hasPrompt)
    {
        // A failure inside an effect would leave it in doubt, and the effect itself was checked.
        if (
            session.Scheduler.IsReplaying
            || EffectScope.Current?.Keys.Any(key => session.Find(key) is { Class: not EffectClass.Pure }) is true
        )
        {
            return;
        }

        var added = history.IsValueCreated ? history.Value.Added() : [];
        var most = StoredBytes > Limit && KeepsGrowing(hasPrompt || added.Length > 0) ? Limit : MaxBeforeCall;
        if (StoredBytes + added.Sum(message => measured.GetOrAdd(message, BytesOf)) <= most)
        {
            return;
        }

        // The agent may have removed or shortened messages.
        var bytes = history.IsValueCreated ? history.Value.Copy().Sum(BytesOf) + sessionBytes : StoredBytes;
        if (bytes > most)
        {
            throw session.Suspension.Raise(
                new PermanentFailure(
                    $"The conversation is full: its history has {bytes:N0} bytes, and {Limit:N0} (8 MB) are allowed. The turn has ended before "
                        + "its next model call or act. Start a new conversation, or let the agent remove old messages first. "
                        + "It can then summarize the removed ones.",
                    ReasonCode.ContractInvalid
                )
            );
        }
    }

    /// <summary>Returns the changes with those of the notes, and marks the run if the conversation is nearly full.</summary>
    /// <param name="changes">The changes of the messages and the state.</param>
    /// <param name="state">The state at the turn's end.</param>
    /// <exception cref="PermanentFailure">The changes cannot be stored.</exception>
    public TurnChanges Fit(TurnChanges changes, string? state)
    {
        var size = BytesOf(changes.Added) + (changes.Replaces ? 0 : partBytes - notes.DeltaBytes) + notes.SessionBytes;
        changes = notes.AddTo(changes, state);
        if (ProblemWith(changes) is { } problem)
        {
            throw new PermanentFailure(problem, ReasonCode.ContractInvalid);
        }

        if (size * 100 >= (long)Limit * MarkedPercent)
        {
            session.Warn(
                $"The conversation's history has reached {size * 100 / Limit} % of its limit of 8 MB. Once it is full, the conversation takes "
                    + "no more messages. Let the agent remove or summarize old ones."
            );
        }

        if (BytesOf(changes.State) * 100 >= ConversationRules.MaxStateBytes * MarkedPercent)
        {
            session.Warn(
                $"The conversation's state has reached {MarkedPercent} % of its limit of 32 KB, and a turn that exceeds it fails. "
                    + "Store large values elsewhere, and keep their ids in the state."
            );
        }

        return changes;
    }

    private static long BytesOf(string? json) => Encoding.UTF8.GetByteCount(json ?? "");

    private long BytesOf(ChatMessage message)
    {
        try
        {
            return BytesOf(StoredMessages.Write([message], session.Conversations));
        }
        catch (Exception error) when (StoredMessages.IsRefusal(error))
        {
            // The agent may still remove the message. If it does not, storing the history fails with the cause.
            return 0;
        }
    }

    /// <summary>
    /// Whether this turn adds to the full history, or an earlier one has. If the last completed turn has replaced the history, its agent trims after
    /// the answer, and may do so again.
    /// </summary>
    private bool KeepsGrowing(bool hasAdded)
    {
        var before = start
            .Parts.Reverse()
            .SkipWhile(part => part.Contains(ConversationRules.UnfinishedMark, StringComparison.Ordinal))
            .Skip(1)
            .Sum(BytesOf);
        return before > (hasAdded ? 0 : Limit);
    }

    private string? ProblemWith(TurnChanges changes)
    {
        var (bytes, state) = (BytesOf(changes.Added) + (changes.Replaces ? 0 : partBytes), BytesOf(changes.State));
        return changes.Added is not null && bytes > ConversationRules.MaxStoredHistoryBytes
                ? $"The conversation's history would have {bytes:N0} bytes, and {Limit:N0} (8 MB) are allowed. Keep large files and results out of "
                    + "it: store them elsewhere, and add a reference."
            : bytes > Math.Max(Limit, partBytes) && !HasSpent()
                ? $"The conversation's history would have {bytes:N0} bytes, and {Limit:N0} (8 MB) are allowed. Remove or summarize old messages."
            : state > ConversationRules.MaxStateBytes
                ? $"The conversation's state would have {state:N0} bytes, and {ConversationRules.MaxStateBytes:N0} (32 KB) are allowed. "
                    + "Store large values elsewhere."
            : null;
    }

    private bool HasSpent()
    {
        lock (session.Scheduler.Gate)
        {
            return session.Scheduler.History.Requests.Any(state => state.Request.Spends);
        }
    }
}
