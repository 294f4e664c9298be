using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Keeps the edits that a call makes to the history's messages, although a replay skips the call. Messages are mutable and report no change, so:
/// 1. the messages are compared before and after each call, and those that differ join the step's history with the call's outcome;
/// 2. a replay that skips the call edits the same messages when it delivers the result;
/// 3. if the agent's own code has resumed by itself during the call, the edits may be its own. They are then made only if the messages still lack them at the
///    next call or at the turn's end.
/// </summary>
internal sealed class InPlaceEdits(Lazy<TurnMessages> history, EffectSession session)
{
    private readonly StepScheduler scheduler = session.Scheduler;

    /// <summary>The start of each call's first try, once a try has edited something. The scheduler's lock guards it, and the next list.</summary>
    private readonly Dictionary<string, Start> starts = new(StringComparer.Ordinal);
    private readonly List<(string Tool, MessageEdit[] Edits)> postponed = [];
    private PermanentFailure? loss;

    /// <summary>Notes that a try of a call begins, and returns what records its edits.</summary>
    /// <exception cref="PermanentFailure">An edit was lost, so no further call may see the history.</exception>
    public Action Watch(string key)
    {
        CatchUp();
        var resumptions = scheduler.Root.Threads.Resumptions;
        var marks = history.IsValueCreated ? history.Value.Marks() : null;
        lock (scheduler.Gate)
        {
            scheduler.EarlierEdits.Remove(key);
            var start = starts.GetValueOrDefault(key) ?? new Start(marks, resumptions, scheduler.Root.Deliveries);
            return () => Record(key, start);
        }
    }

    /// <summary>Makes the edits of a skipped call. Returns the failure that the agent gets instead of the result, if any.</summary>
    public PermanentFailure? Restore(string tool, CallEdits call)
    {
        if (call.MayBeAgents)
        {
            lock (scheduler.Gate)
            {
                postponed.Add((tool, call.Edits));
            }
        }
        else if (!Apply(call.Edits).IsComplete)
        {
            var problem =
                $"A message of the conversation's history was edited during a call of {tool}, and the replay lacks the message as it was then, so the "
                + "edit is lost. Edit the history in the agent's own code, while no call runs.";
            try
            {
                // The agent may have reacted to another call's result by editing the message further.
                session.WarnOrRefuse(call.OverlapsOthers ? problem : throw new PermanentFailure(problem));
            }
            catch (PermanentFailure refusal)
            {
                return loss = refusal;
            }
        }

        return null;
    }

    /// <summary>Makes the postponed edits that the agent's own code has not made.</summary>
    /// <exception cref="PermanentFailure">An edit was lost.</exception>
    public void CatchUp()
    {
        if (loss is not null)
        {
            throw loss;
        }

        List<(string Tool, MessageEdit[] Edits)> due;
        lock (scheduler.Gate)
        {
            due = [.. postponed];
            postponed.Clear();
        }

        foreach (var (tool, _) in due.Where(call => Apply(call.Edits).HasEdited))
        {
            session.Warn(
                $"A call of {tool} has edited the conversation's history while the agent's own code ran, so the replay has made the edit late. "
                    + "Edit the history in the agent's own code, while no call runs."
            );
        }
    }

    private static MessageEdit EditOf(int index, MessageMark before, MessageMark after, Conversations origins)
    {
        string? json;
        try
        {
            json = StoredMessages.Write([after.Message], origins);
            _ = StoredMessages.Read(json, origins).Single();
        }
        catch (Exception error) when (StoredMessages.IsRefusal(error))
        {
            json = null;
        }

        int[] sources = [.. after.Contents.Select(content => Array.IndexOf(before.Contents, content))];
        return new(index, before.Digest, after.Digest, json, sources, ReferenceEquals(before.List, after.List));
    }

    /// <summary>Edits the objects that the call has edited, because the agent or a framework may refer to them.</summary>
    private static void Overwrite(ChatMessage message, ChatMessage edited, MessageEdit edit)
    {
        List<AIContent> contents =
        [
            .. edited.Contents.Zip(edit.Sources, (content, source) => source < 0 ? content : Overwrite(message.Contents[source], content)),
        ];
        if (edit.KeepsList && !message.Contents.IsReadOnly)
        {
            message.Contents.Clear();
            contents.ForEach(message.Contents.Add);
        }
        else
        {
            message.Contents = contents;
        }

        (message.Role, message.AuthorName, message.AdditionalProperties) = (edited.Role, edited.AuthorName, edited.AdditionalProperties);
        (message.MessageId, message.CreatedAt) = (edited.MessageId, edited.CreatedAt);
    }

    private static AIContent Overwrite(AIContent content, AIContent edited)
    {
        switch (content, edited)
        {
            case (TextContent text, TextContent wanted):
                text.Text = wanted.Text;
                break;
            case (FunctionCallContent call, FunctionCallContent wanted):
                (call.Arguments, call.InformationalOnly) = (wanted.Arguments, wanted.InformationalOnly);
                break;
            case (FunctionResultContent result, FunctionResultContent wanted):
                result.Result = wanted.Result;
                break;
            default:
                return edited;
        }

        (content.AdditionalProperties, content.Annotations) = (edited.AdditionalProperties, edited.Annotations);
        content.RawRepresentation = edited.RawRepresentation;
        return content;
    }

    private void Record(string key, Start start)
    {
        if (!history.IsValueCreated)
        {
            return;
        }

        var scratch = new MessageSnapshot();
        MessageEdit[] edits =
        [
            .. from before in (start.Marks ?? history.Value.Loaded).Index()
            where !before.Item.Matches(before.Item.Message, scratch)
            select EditOf(before.Index, before.Item, new MessageMark(before.Item.Message, scratch), session.Conversations),
        ];
        if (edits.Length > 0)
        {
            // If the turn does not complete, the history must get the user's message as it is now.
            session.NoteTurnMessage();
        }

        lock (scheduler.Gate)
        {
            if (edits.Length > 0 || starts.ContainsKey(key))
            {
                starts[key] = start;
                scheduler.Append(
                    new CallEdits(key, edits)
                    {
                        MayBeAgents = scheduler.Root.Threads.Resumptions != start.Resumptions,
                        OverlapsOthers = scheduler.Root.Deliveries != start.Deliveries,
                    }
                );
            }
        }
    }

    /// <summary>Returns whether a message was edited now, and whether all messages have their edits.</summary>
    private (bool HasEdited, bool IsComplete) Apply(MessageEdit[] edits)
    {
        var marks = history.Value.Marks();
        var digests = marks.Select(mark => mark.Digest).ToList();
        var (hasEdited, isComplete) = (false, true);
        foreach (var edit in edits)
        {
            // A new build may put the message elsewhere.
            var there = digests.ElementAtOrDefault(edit.Index);
            var index = there == edit.Before || there == edit.After ? edit.Index : digests.IndexOf(edit.Before);
            if (index >= 0 && digests[index] == edit.Before && edit.Json is not null)
            {
                Overwrite(marks[index].Message, StoredMessages.Read(edit.Json, session.Conversations).Single(), edit);
                (digests[index], hasEdited) = (edit.After, true);
            }

            isComplete &= digests.Contains(edit.After, StringComparer.Ordinal);
        }

        return (hasEdited, isComplete);
    }

    /// <summary>The messages are null if the agent had not used the history yet.</summary>
    private sealed record Start(MessageMark[]? Marks, int Resumptions, int Deliveries);
}
