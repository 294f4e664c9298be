using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A conversation as its current turn sees it. Every execution of the turn starts from what the earlier turns have left. The changes are stored only if the
/// turn completes. Otherwise the history gets the turn's message and acts, if it has acted, was interrupted or is shown on a chat page.
/// </summary>
public sealed class ConversationContext
{
    /// <summary>Names the state in the step's history.</summary>
    private const string StateName = ChangedPrompts.ConversationState;

    private readonly TurnStart start;
    private readonly EffectSession session;
    private readonly Lazy<TurnMessages> history;
    private readonly InPlaceEdits edits;
    private readonly HistoryRoom room;
    private readonly StepRecords state;
    private readonly string? storedState;

    /// <summary>Gives a withheld message its text, once the agent has said how.</summary>
    private Func<ChatMessage, ChatMessage>? withText;

    internal ConversationContext(TurnStart start, EffectSession session)
    {
        (this.start, this.session) = (start, session);
        // A provider's items can be read only after the agent's constructor has loaded the provider's SDK.
        history = new(() => new([.. start.Parts.SelectMany(part => StoredMessages.Read(part, session.Conversations))], session.Scheduler));
        storedState = session.Scheduler.TurnState is { } recorded ? recorded.Json : start.State;
        state = new StepRecords(null) { Scheduler = session.Scheduler, TakesNul = true };
        state.Declare(
            StateName,
            storedState is null
                ? new RecordValue { Version = 0 }
                : new RecordValue { Version = Math.Max(1, Turn - 1), Value = RecordTable.Parse(storedState) }
        );
        var responses = session.Conversations.Stored;
        Notes = new ConversationNotes(start.Parts, responses);
        room = new HistoryRoom(start, Notes, history, session);
        session.BeforeSpending = () => room.CheckBeforeCall(hasPrompt: Prompt is not null);
        responses.History = () => history.IsValueCreated ? history.Value.Loaded.Select(mark => mark.Message) : [];
        responses.State = storedState;
        responses.ActsSince = id => storedState?.Contains(id, StringComparison.Ordinal) is true ? Notes.LatestActs().Select(ForModel) : [];
        session.UnansweredCalls = new();
        session.TurnMessage = () => Prompt ?? (history.IsValueCreated ? history.Value.AddedUserText() : null);
        session.Scheduler.WatchMessages = fromStart =>
            history.IsValueCreated && !fromStart
                ? history.Value.Watch()
                : () => history is { IsValueCreated: true, Value.HasChanged: true };
        edits = new InPlaceEdits(history, session);
        (session.Scheduler.WatchEdits, session.Scheduler.RestoreEdits) = (edits.Watch, edits.Restore);
    }

    /// <summary>The key under which the caller has opened the conversation.</summary>
    public string Key => start.Key;

    /// <summary>The turn's number, counted from 1. Turns that did not complete count too.</summary>
    public int Turn => start.Number;

    /// <summary>
    /// The messages that the earlier turns have left, up to <see cref="LimitBytes"/>. Add this turn's messages yourself; you may also edit or remove earlier ones. Add
    /// and remove messages only in the agent's own code, not inside a tool or an effect. A tool call that lacks its result, or the reverse, is repaired.
    /// </summary>
    public IList<ChatMessage> History => history.Value;

    /// <summary>
    /// The size of the history that the earlier turns have left, in bytes of JSON. This turn's changes do not count, so a replay gets the same value.
    /// </summary>
    public long StoredBytes => room.StoredBytes;

    /// <summary>
    /// The size above which the history is full: 8 MB. A turn that adds to a full history fails before it calls a model or acts, so remove or
    /// summarize old messages first.
    /// </summary>
    public long LimitBytes { get; } = ConversationRules.MaxHistoryBytes;

    /// <summary>The user's message, for an agent that adds it to <see cref="History"/> only at the end of the turn.</summary>
    internal string? Prompt { get; set; }

    internal ConversationNotes Notes { get; }

    /// <summary>
    /// Puts into <see cref="History"/> the messages of the turns that were interrupted or ended before the agent had added them. Until then each is a placeholder,
    /// because only the agent knows what a model may see of an input. Call it first, in the agent's own code.
    /// </summary>
    /// <typeparam name="TInput">The agent's input.</typeparam>
    /// <param name="textOf">Returns the user's message for an input, redacted as the agent redacts its own.</param>
    public void IncludeInterrupted<TInput>(Func<TInput, string> textOf)
    {
        ArgumentNullException.ThrowIfNull(textOf);
        withText = message => InterruptedMessages.WithText(message, textOf);
        foreach (var (index, message) in History.Index().Where(one => InterruptedMessages.IsWithheld(one.Item)).ToList())
        {
            History[index] = withText(message);
        }
    }

    /// <summary>Returns the conversation's state: one value of up to 32 KB as JSON. Tools may read and set it too.</summary>
    /// <typeparam name="T">The value. Members that it does not declare are ignored, and <see cref="SharedRecord{T}.Set"/> keeps them.</typeparam>
    /// <exception cref="PermanentFailure">The stored value does not fit <typeparamref name="T"/>.</exception>
    public SharedRecord<T> State<T>()
    {
        lock (session.Scheduler.Gate)
        {
            if (session.Scheduler.TurnState is null)
            {
                session.Scheduler.TurnState = start.StateIsGone
                    ? throw new PermanentFailure(
                        "The export lacks the conversation's state: this turn did not read it, and a later one has replaced it."
                    )
                    : new TurnState(start.State);
                session.Scheduler.Append(session.Scheduler.TurnState);
            }
        }

        return new SharedRecord<T>(StateName, state);
    }

    /// <summary>Returns what the turn has changed; null if nothing.</summary>
    /// <param name="input">Stands in for the user's message if the history needs one and the agent has added none.</param>
    /// <exception cref="PermanentFailure">The changes cannot be stored.</exception>
    internal TurnChanges? Changes(JsonElement? input = null)
    {
        if (history is { IsValueCreated: true, Value.Refusal: { } refusal })
        {
            throw refusal;
        }

        edits.CatchUp();
        if (history is { IsValueCreated: true, Value.HasNewPlaceholder: true })
        {
            session.Warn(InterruptedMessages.Warning);
        }

        if (history.IsValueCreated && session.ActsMissingFrom(history.Value.Added()) is [_, ..] acts)
        {
            var part = ActMessages.Write(session.RunId, Prompt ?? ActMessages.MessageOf(input), acts, "has acted");
            history.Value.AddActs([.. StoredMessages.Read(part, session.Conversations)]);
        }

        var (added, replaces) = history.IsValueCreated ? Write(history.Value) : default;
        var changes = new TurnChanges(added, replaces, state.Changes!.TryGetValue(StateName, out var value) ? value.GetRawText() : null);
        changes = room.Fit(changes, changes.State ?? storedState);
        return changes is { Added: null, State: null } ? null : changes;
    }

    /// <summary>Prepares a message for a call that continues a stored response, and so bypasses <see cref="History"/>.</summary>
    private ChatMessage ForModel(ChatMessage message)
    {
        if (!InterruptedMessages.IsWithheld(message))
        {
            return message;
        }

        if (withText is null)
        {
            session.Warn(InterruptedMessages.Warning);
        }

        return withText?.Invoke(message) ?? message;
    }

    private (string? Added, bool Replaces) Write(TurnMessages messages)
    {
        try
        {
            List<HistoryFault> faults = [];
            var (changed, replaces) = messages.Changes(faults);
            // A reducer leaves a leading call, and its repair loses nothing.
            faults.RemoveAll(fault => fault.Description == HistoryFault.LeadingCall);
            if (faults.Count > 0)
            {
                // Refusing what an earlier turn has left would fail every later one.
                Action<string> report = faults.Except(messages.InheritedFaults()).Any() ? text => session.WarnOrRefuse(text) : session.Warn;
                report(HistoryFault.Describe(faults));
            }

            // A library may replace a value with an equal one of another type, which only the JSON shows.
            if (replaces && StoredMessages.PrefixLength(start.Parts, changed, session.Conversations) is { } kept)
            {
                (changed, replaces) = (changed[kept..], false);
            }

            var json = replaces || changed.Length > 0 ? StoredMessages.Write(changed, session.Conversations) : null;
            if (!replaces && json is not null && room.IsExceededBy(json) && start.Parts.Any(ItemMessages.RepeatsText))
            {
                // Rewriting what an earlier release has stored halves it.
                (json, replaces) = (
                    StoredMessages.Write([.. messages.Loaded.Select(mark => mark.Message), .. changed], session.Conversations),
                    true
                );
            }

            // A part that cannot be read would fail every later turn.
            _ = StoredMessages.Read(json ?? "[]", new Conversations()).Count();
            return (json, replaces);
        }
        catch (Exception error) when (StoredMessages.IsRefusal(error))
        {
            throw new PermanentFailure(
                $"The conversation's history cannot be stored as JSON. Use plain values in tool results and additional properties. {error.Message}",
                ReasonCode.ContractInvalid
            );
        }
    }
}
