using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Watches what a journaled tool does to the loop that calls it, because a replay skips the tool's function. The journal keeps a request to end the loop.
/// Other changes, such as an added function, cannot be stored, so they count as lost state.
/// </summary>
internal sealed class LoopState(EffectSession session)
{
    /// <summary>The keys of the calls that have set <see cref="FunctionInvocationContext.Terminate"/>.</summary>
    private readonly SmallDictionary<string, bool> ending = new(StringComparer.Ordinal);

    /// <summary>Reads what the executions that the journal has loaded have recorded, and returns this object.</summary>
    public LoopState Load()
    {
        foreach (
            var record in session.Resumed.Where(record =>
                record is { Kind: JournalKind.Decision, Tool: JournalKind.LoopEndTool, Detail: not null }
            )
        )
        {
            ending[record.Detail!] = true;
        }

        return this;
    }

    /// <summary>Runs the function of the call with this key. A caller that restores the agent's session from notes lets the function change it.</summary>
    public async Task<object?> WatchAsync(
        FunctionInvocationContext? call,
        string key,
        bool restoresSession,
        Func<ValueTask<object?>> function
    )
    {
        if (call is null)
        {
            return await function();
        }

        var (hadEnded, before) = (call.Terminate, Snapshot.Of(call, session, restoresSession));
        try
        {
            return await function();
        }
        finally
        {
            if (call.Terminate && !hadEnded && ending.TryAdd(key, true))
            {
                // It is committed with the call's outcome.
                session.Journal.AddLater(session.Journal.Decision(JournalKind.LoopEndTool, key));
            }

            if (before.Difference(Snapshot.Of(call, session, restoresSession)) is { } part)
            {
                UnrecordedWork.OfCaller?.Changed(
                    $"The tool '{Text.Bounded(call.Function.Name, 100)}' has changed the {part}, and a replay does not call its function. "
                        + "Wrap it with context.UnrecordedTool instead, and make its outside calls with context.Effect or context.Read."
                );
            }
        }
    }

    /// <summary>Ends the loop if the call with this key has ended it, in this execution or an earlier one.</summary>
    public void Restore(FunctionInvocationContext? call, string? key) => call?.Terminate |= key is not null && ending.ContainsKey(key);

    private sealed record Snapshot(AITool[] Tools, object Options, int Messages, JsonElement? Session)
    {
        public static Snapshot Of(FunctionInvocationContext call, EffectSession session, bool restoresSession) =>
            new(
                [.. call.Options?.Tools ?? []],
                call.Options is { } set
                    ? (set.Instructions, set.ModelId, set.ToolMode, set.ResponseFormat, set.Temperature, set.MaxOutputTokens)
                    : "none",
                call.Messages.Count,
                // A turn restores the edits of its messages itself.
                restoresSession ? null : AgentFrameworkParts.CurrentSession(withMessages: !session.Scheduler.IsTurn)
            );

        public string? Difference(Snapshot after) =>
            !Tools.SequenceEqual(after.Tools) ? "tools of its loop"
            : !Options.Equals(after.Options) ? "options of its loop"
            : Messages != after.Messages ? "messages of its loop"
            : Session is { } earlier && after.Session is { } later && !JsonElement.DeepEquals(earlier, later) ? "session of its agent"
            : null;
    }
}
