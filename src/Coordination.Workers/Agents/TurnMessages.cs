using System.Collections.ObjectModel;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>A conversation's history in one execution of a turn. It knows whether the agent has only appended to it.</summary>
internal sealed class TurnMessages : Collection<ChatMessage>
{
    private readonly StepScheduler scheduler;
    private readonly HashSet<ChatMessage> stored;

    public TurnMessages(List<ChatMessage> messages, StepScheduler scheduler)
        : base(messages) => (this.scheduler, Loaded, stored) = (scheduler, MessageMark.Of(messages), [.. messages]);

    /// <summary>The messages as the earlier turns have left them.</summary>
    public MessageMark[] Loaded { get; }

    /// <summary>Set once a change was refused. The turn then fails, even if a tool loop has passed the refusal to its model.</summary>
    public PermanentFailure? Refusal { get; private set; }

    public bool HasChanged => Differs(Loaded);

    /// <summary>Returns the repaired messages to store, and whether they replace the loaded ones.</summary>
    /// <param name="faults">Takes what the repair has found.</param>
    public (ChatMessage[] Messages, bool Replaces) Changes(List<HistoryFault> faults)
    {
        ChatMessage[] now = [.. HistoryRepair.ForStorage(Copy(), faults)];
        return StartsWith(now, Loaded) ? (now[Loaded.Length..], false) : (now, true);
    }

    /// <summary>Returns the faults that the earlier turns have left, including their unanswered calls.</summary>
    public List<HistoryFault> InheritedFaults() =>
        HistoryRepair.FaultsOf([.. Loaded.Select(mark => new ChatMessage(mark.Message.Role, mark.Contents))]);

    public MessageMark[] Marks() => MessageMark.Of(Copy());

    /// <summary>Returns a test of whether the history has changed since this call.</summary>
    public Func<bool> Watch()
    {
        var before = Marks();
        return () => Differs(before);
    }

    /// <summary>Returns the text of the user's messages that the turn has appended; null if there is none.</summary>
    public string? AddedUserText()
    {
        var all = Copy();
        var added = all[(Array.FindLastIndex(all, stored.Contains) + 1)..].Where(message => message.Role == ChatRole.User);
        // If the agent has replaced every message, only the last one can be new.
        var texts = (stored.Count > 0 && !all.Any(stored.Contains) ? added.TakeLast(1) : added).Select(message => message.Text);
        return string.Join('\n', texts) is var text && !string.IsNullOrWhiteSpace(text) ? text : null;
    }

    protected override void InsertItem(int index, ChatMessage item)
    {
        ArgumentNullException.ThrowIfNull(item);
        Change(() => base.InsertItem(index, item));
    }

    protected override void SetItem(int index, ChatMessage item)
    {
        ArgumentNullException.ThrowIfNull(item);
        Change(() => base.SetItem(index, item));
    }

    protected override void RemoveItem(int index) => Change(() => base.RemoveItem(index));

    protected override void ClearItems() => Change(base.ClearItems);

    private static bool StartsWith(ChatMessage[] messages, MessageMark[] prefix)
    {
        var snapshot = new MessageSnapshot();
        return messages.Length >= prefix.Length && prefix.Zip(messages).All(pair => pair.First.Matches(pair.Second, snapshot));
    }

    private bool Differs(MessageMark[] before) => Copy() is var now && (now.Length != before.Length || !StartsWith(now, before));

    private ChatMessage[] Copy()
    {
        lock (scheduler.Gate)
        {
            return [.. Items];
        }
    }

    private void Change(Action change)
    {
        if (scheduler.Current.Scope != scheduler.Root)
        {
            throw Refusal = new PermanentFailure(
                "The conversation's history cannot be changed inside a tool, an effect or a read, because a replay skips that code. "
                    + "Change it after the call has returned, or use the conversation's State."
            );
        }

        lock (scheduler.Gate)
        {
            change();
        }
    }
}
