using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

// What a conversation's history needs of a turn's acts. The host reads it from the journal if the turn does not complete.
internal sealed partial class EffectSession
{
    private readonly List<TurnChild> turnChildren = [];
    private string? notedMessage;

    /// <summary>Returns the user's message as the agent has worded it so far; null if it has none. It is not set outside a turn.</summary>
    public Func<string?>? TurnMessage { get; set; }

    /// <summary>Ends a turn whose history cannot take the result of a model call or an act. It is not set outside a turn.</summary>
    public Action? BeforeSpending { get; set; }

    /// <summary>Null outside a turn.</summary>
    public UnansweredCalls? UnansweredCalls { get; set; }

    /// <summary>Returns the acts of a completing turn that its messages cannot show: those of a hosted workflow or of a tool loop that has failed, and those that the replay has left out.</summary>
    /// <param name="added">The messages that the turn has added.</param>
    public List<TurnAct> ActsMissingFrom(IEnumerable<ChatMessage> added)
    {
        var unanswered = UnansweredCalls!.MissingFrom(added);
        var leftOut = Scheduler.Unrequested(RequestKind.Effect).Select(state => state.Request.Key!);
        // A tool that is declared as a read is no act itself, but it can call other agents and effects.
        var reads = unanswered.FindAll(key => Find(key) is null or { Class: EffectClass.Pure });
        var hidesAll = UnansweredCalls.IncludesAnswered;
        var inside = ledger
            .Where(effect => hidesAll || reads.Exists(read => NestedEffects.IsInside(effect, read)))
            .Select(effect => effect.Key);
        var effects = replay
            .Forgotten.Select(effect => effect.Key)
            .Concat(leftOut)
            .Concat(unanswered)
            .Concat(inside)
            .Distinct(StringComparer.Ordinal);
        var children = TurnChildren().Where(child => hidesAll || child.Inside.Intersect(reads).Any()).ToList();
        var others = Scheduler
            .Unrequested(RequestKind.ChildRun)
            .Where(state => !children.Exists(child => child.Call == state.Request.Name))
            .Concat(Scheduler.Unrequested(RequestKind.Command))
            .Union(Commands(state => hidesAll || reads.Contains(state.Request.Scope!)));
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
            .. children.Select(child => new TurnAct(child.Name, child.Input, child.Outcome)),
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

    /// <summary>Journals a child run that a tool or a hosted workflow has called, because a replay of the tool does not reach that call.</summary>
    public void NoteTurnChildRun(string call, RunPlan plan, RunInfo end)
    {
        var isCompleted = end.Status == RunInfo.Completed;
        if (
            UnansweredCalls is null
            || !(UnansweredCalls.IncludesAnswered || EffectScope.Current is not null)
            || end.Status == RunInfo.Rejected
        )
        {
            return;
        }

        var input = plan.Steps[0].Input is { } given ? JsonExcerpt.Write(JsonExcerpt.Of(given, ActMessages.MaxValueLength)) : "{}";
        var outcome = isCompleted ? TurnAct.Done : $"{end.Status}, and may have acted";
        var child = new TurnChild(call, plan.Name, JsonElement.Parse(input), outcome, [.. EffectScope.Current?.Keys ?? []]);
        lock (turnChildren)
        {
            if (!TurnChildren().Exists(known => known.Call == call))
            {
                turnChildren.Add(child);
                journal.AddLater(
                    journal.Decision(JournalKind.TurnChildTool, "") with
                    {
                        Result = JsonSerializer.SerializeToUtf8Bytes(child, JsonSerializerOptions.Web),
                    }
                );
            }
        }
    }

    private List<TurnChild> TurnChildren()
    {
        lock (turnChildren)
        {
            var earlier = Resumed.Where(record =>
                record is { Kind: JournalKind.Decision, Tool: JournalKind.TurnChildTool, Result: not null }
            );
            return
            [
                .. earlier.Select(record => JsonSerializer.Deserialize<TurnChild>(record.Result, JsonSerializerOptions.Web)!),
                .. turnChildren,
            ];
        }
    }

    private List<RequestState> Commands(Func<RequestState, bool> condition)
    {
        lock (Scheduler.Gate)
        {
            return
            [
                .. Scheduler
                    .History.Requests.Where(state => state is { Request.Kind: RequestKind.Command, Completion.Threw: false })
                    .Where(condition),
            ];
        }
    }

    /// <param name="Call">The name that the step has given the child run.</param>
    /// <param name="Name">Its plan's name.</param>
    /// <param name="Input">An excerpt of its input.</param>
    /// <param name="Outcome">As the history words it.</param>
    /// <param name="Inside">The keys of the calls that enclose it.</param>
    private sealed record TurnChild(string Call, string Name, JsonElement Input, string Outcome, string[] Inside);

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
