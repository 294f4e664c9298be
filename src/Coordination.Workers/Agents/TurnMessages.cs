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

    /// <summary>Whether a message that was interrupted since the last completed turn still lacks its text.</summary>
    public bool HasNewPlaceholder =>
        Enumerable
            .Reverse(Loaded)
            .Select(mark => mark.Message)
            .TakeWhile(StoredResponses.IsAct)
            .Any(message => InterruptedMessages.IsWithheld(message) && Copy().Contains(message));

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

    public ChatMessage[] Copy()
    {
        lock (scheduler.Gate)
        {
            return [.. Items];
        }
    }

    public MessageMark[] Marks() => MessageMark.Of(Copy());

    /// <summary>Returns a test of whether the history has changed since this call.</summary>
    public Func<bool> Watch()
    {
        var before = Marks();
        return () => Differs(before);
    }

    /// <summary>Returns the messages that the turn has appended. If it has replaced every message, those from the user's last one count.</summary>
    public ChatMessage[] Added()
    {
        var all = Copy();
        var lastStored = Array.FindLastIndex(all, stored.Contains);
        return all[(lastStored < 0 && stored.Count > 0 ? Math.Max(0, Array.FindLastIndex(all, IsUserText)) : lastStored + 1)..];
    }

    /// <summary>Returns the text of the user's messages that the turn has appended; null if there is none.</summary>
    public string? AddedUserText() =>
        string.Join('\n', Added().Where(IsUserText).Select(message => message.Text)) is { Length: > 0 } text ? text : null;

    /// <summary>Inserts <see cref="ActMessages"/> after the user's message. Their first and their last are needed only if the turn has no message or no answer.</summary>
    public void AddActs(ChatMessage[] acts)
    {
        var question = Added().LastOrDefault(IsUserText);
        lock (scheduler.Gate)
        {
            var position = question is null ? Items.Count : Items.IndexOf(question) + 1;
            foreach (var message in acts[(question is null ? 0 : 1)..^(position < Items.Count ? 1 : 0)])
            {
                Items.Insert(position++, message);
            }
        }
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

    private static bool IsUserText(ChatMessage message) => message.Role == ChatRole.User && !string.IsNullOrWhiteSpace(message.Text);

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
