using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

// What a conversation's history needs of a turn's acts. The host reads it from the journal if the turn does not complete.
internal sealed partial class EffectSession
{
    private string? notedMessage;

    /// <summary>Returns the user's message as the agent has worded it so far; null if it has none. It is not set outside a turn.</summary>
    public Func<string?>? TurnMessage { get; set; }

    /// <summary>Null outside a turn.</summary>
    public UnansweredCalls? UnansweredCalls { get; set; }

    /// <summary>Returns the acts of a completing turn that its messages cannot show: those of a tool loop that has failed, and those that the replay has left out.</summary>
    /// <param name="added">The messages that the turn has added.</param>
    public List<TurnAct> ActsMissingFrom(IEnumerable<ChatMessage> added)
    {
        var unanswered = UnansweredCalls!.MissingFrom(added);
        var leftOut = Scheduler.Unrequested(RequestKind.Effect).Select(state => state.Request.Key!);
        var effects = replay.Forgotten.Select(effect => effect.Key).Concat(leftOut).Concat(unanswered).Distinct(StringComparer.Ordinal);
        var others = Scheduler.Unrequested(RequestKind.ChildRun).Concat(Scheduler.Unrequested(RequestKind.Command));
        return
        [
            .. from effect in effects.Select(Find).OfType<EffectState>()
            where
                effect
                    is { Class: not EffectClass.Pure, Status: not (EffectStatus.Failed or EffectStatus.Retryable or EffectStatus.NotDone) }
            let outcome = effect.Status == EffectStatus.Succeeded ? TurnAct.Done : TurnAct.Unknown
            select new TurnAct(effect.Tool, UntrustedJson.Parse(effect.Args), outcome)
            {
                Result = Scheduler.History.Find(effect.Key)?.Request is { Scope: null, BranchOfToolCall: not null }
                    ? UntrustedJson.Parse(effect.Result)
                    : null,
            },
            .. from state in others
            let arguments = Resumed.FirstOrDefault(record =>
                record.Tool == JournalKind.TurnCommandTool && record.ArgsHash == state.Request.Hash
            )
            select new TurnAct(
                state.Request.Name,
                UntrustedJson.Parse(arguments?.Result),
                state.Completion is { Threw: false } ? TurnAct.Done : TurnAct.Unknown
            ),
        ];
    }

    /// <summary>Journals the message no later than the act that follows, unless the journal has it.</summary>
    public void NoteTurnMessage()
    {
        if (TurnMessage?.Invoke() is not { } message)
        {
            return;
        }

        // The host shortens the text, and needs to see that it is too long.
        message = message[..Math.Min(message.Length, ConversationRules.MaxUnfinishedText + 1)];
        if (Interlocked.Exchange(ref notedMessage, message) == message)
        {
            return;
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(message, AgentJson.Options);
        if (!Resumed.Any(record => record.Tool == JournalKind.TurnMessageTool && json.AsSpan().SequenceEqual(record.Result)))
        {
            journal.AddLater(journal.Decision(JournalKind.TurnMessageTool, "") with { Result = json });
        }
    }

    /// <summary>Journals the arguments of a turn's new command, of which the history has only a hash.</summary>
    private void NoteTurnCommand(Request request, object arguments)
    {
        if (TurnMessage is not null)
        {
            var excerpt = JsonExcerpt.Write(JsonExcerpt.Of(WholeJson.Identifying(arguments), ActMessages.MaxValueLength));
            journal.AddLater(
                journal.Decision(JournalKind.TurnCommandTool, "") with
                {
                    ArgsHash = request.Hash,
                    Result = Encoding.UTF8.GetBytes(excerpt),
                }
            );
        }
    }
}
