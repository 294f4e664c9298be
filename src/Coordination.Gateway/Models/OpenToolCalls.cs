using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>
/// The tool calls of the delivered answers that the program has not made yet. A framework does not tell a tool which call it serves, so the gateway matches
/// them, within one branch of one scope. Every replay delivers the same answers in the same order, and so finds the same calls.
/// </summary>
internal sealed class OpenToolCalls(RemoteExecution execution)
{
    private readonly Lock gate = new();

    /// <summary>The calls of the latest answer come first.</summary>
    private readonly List<(FlowPosition At, FunctionInvocationContext Call)> open = [];

    /// <summary>For each open call, <see cref="Unmatched"/> at the time of its answer.</summary>
    private readonly Dictionary<FunctionInvocationContext, int> unmatchedBefore = [];

    /// <summary>The calls that a framework has asked a person about, and whether that person has approved them.</summary>
    private readonly Dictionary<FunctionInvocationContext, bool> asked = [];

    /// <summary>The calls that have certainly failed, each with the key of its request. A framework that resumes such a call names another key.</summary>
    private readonly List<(FunctionInvocationContext Call, string? Key)> failed = [];
    private int matched;

    /// <summary>The number of journaled requests that have served no known call.</summary>
    private int Unmatched => execution.Journaled - matched;

    public static OpenToolCalls Of(RemoteRequest request) => request.Execution.State(() => new OpenToolCalls(request.Execution));

    /// <summary>Whether every call of a model has been taken, or has got its result.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (gate)
            {
                return unmatchedBefore.Count == 0;
            }
        }
    }

    /// <summary>Notes an answer. Call it in the flow of its request.</summary>
    public void Note(IEnumerable<AIContent> contents)
    {
        var calls = contents.OfType<FunctionCallContent>().ToList();
        // The engine tells answers apart by the identity of this list.
        List<ChatMessage> answer = [new(ChatRole.Assistant, [.. calls])];
        var contexts = calls
            .Select(
                (call, index) =>
                    new FunctionInvocationContext
                    {
                        CallContent = call,
                        Messages = answer,
                        FunctionCallIndex = index,
                        FunctionCount = calls.Count,
                    }
            )
            .ToList();
        lock (gate)
        {
            open.InsertRange(0, contexts.Select(call => (FlowPosition.Current, call)));
            contexts.ForEach(call => unmatchedBefore[call] = Unmatched);
        }
    }

    /// <summary>Takes the latest call of this tool, preferably one with these arguments; null if the agent's own code calls it.</summary>
    public FunctionInvocationContext? Take(string name, JsonElement arguments, string? key)
    {
        lock (gate)
        {
            var named = Named(name);
            var resumed = failed.FindLastIndex(one =>
                key is not null && one.Key != key && one.Call.CallContent.Name == name && IsPassed(one.Call, arguments)
            );
            // The program may have added defaults or converted values.
            var found = named.Find(call => IsPassed(call, arguments));
            if (found is null && resumed >= 0)
            {
                found = failed[resumed].Call;
                failed.RemoveAt(resumed);
                matched++;
                return found;
            }

            found ??= named.FirstOrDefault();
            open.RemoveAll(one => one.Call == found);
            matched += found is not null && unmatchedBefore.Remove(found) ? 1 : 0;
            return found;
        }
    }

    public void Failed(FunctionInvocationContext call, string? key)
    {
        lock (gate)
        {
            failed.Add((call, key));
        }
    }

    /// <summary>Returns the open call that a framework's question is about; null if no model has made it.</summary>
    public FunctionInvocationContext? Ask(string name, JsonElement arguments, string? callId)
    {
        lock (gate)
        {
            var equal = Named(name).FindAll(call => !asked.ContainsKey(call) && IsPassed(call, arguments));
            var found = equal.Find(call => call.CallContent.CallId == callId) ?? equal.FirstOrDefault();
            if (found is not null)
            {
                asked[found] = false;
            }

            return found;
        }
    }

    /// <summary>A rejected call is never made, so no later request takes it for its own.</summary>
    public void Answered(FunctionInvocationContext? call, bool isApproved)
    {
        lock (gate)
        {
            if (call is not null && !(asked[call] = isApproved))
            {
                open.RemoveAll(one => one.Call == call);
                unmatchedBefore.Remove(call);
            }
        }
    }

    public bool IsApproved(FunctionInvocationContext call)
    {
        lock (gate)
        {
            return asked.GetValueOrDefault(call);
        }
    }

    /// <summary>
    /// Returns the tools whose results a prompt reports, although the program has made no request since their answer
    /// that could have been theirs. The prompt's own request is already counted. Also returns the ids of all calls that the prompt closes.
    /// </summary>
    public (List<string> Tools, List<string> Answered) Unjournaled(IEnumerable<ChatMessage> prompt)
    {
        var reported = prompt
            .SelectMany(message => message.Contents)
            .OfType<FunctionResultContent>()
            .ToLookup(result => result.CallId, result => result.Result as string ?? "", StringComparer.Ordinal);
        lock (gate)
        {
            var answered = unmatchedBefore.Where(call => reported.Contains(call.Key.CallContent.CallId)).ToList();
            answered.ForEach(call => unmatchedBefore.Remove(call.Key));
            var calls = answered.Where(call => call.Value == Unmatched - 1).Select(call => call.Key.CallContent);
            return (
                [.. calls.Where(call => !Handoffs.Is(call, reported[call.CallId].Last())).Select(call => call.Name)],
                answered.ConvertAll(call => call.Key.CallContent.CallId)
            );
        }
    }

    private static bool IsPassed(FunctionInvocationContext call, JsonElement arguments) =>
        call.CallContent.Arguments?.All(given =>
            arguments.TryGetProperty(given.Key, out var passed)
            && JsonElement.DeepEquals(passed, given.Value as JsonElement? ?? JsonMembers.Null)
        )
            is true;

    private List<FunctionInvocationContext> Named(string name)
    {
        var position = FlowPosition.Current;
        return open.FindAll(one => one.At == position && one.Call.CallContent.Name == name).ConvertAll(one => one.Call);
    }

    private sealed record FlowPosition(ScopeScheduler? Scope, string? Branch)
    {
        public static FlowPosition Current => new(Flow.Current?.Scope, Flow.Current?.Branch);
    }
}
