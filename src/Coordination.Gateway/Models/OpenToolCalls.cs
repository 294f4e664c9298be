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
    public FunctionInvocationContext? Take(string name, JsonElement arguments)
    {
        var position = FlowPosition.Current;
        lock (gate)
        {
            var named = open.FindAll(one => one.At == position && one.Call.CallContent.Name == name).ConvertAll(one => one.Call);
            // The program may have added defaults or converted values.
            var found = named.Find(call => call.CallContent.Arguments?.All(IsPassed) is true) ?? named.FirstOrDefault();
            open.RemoveAll(one => one.Call == found);
            matched += found is not null && unmatchedBefore.Remove(found) ? 1 : 0;
            return found;
        }

        bool IsPassed(KeyValuePair<string, object?> given) =>
            arguments.TryGetProperty(given.Key, out var passed)
            && JsonElement.DeepEquals(passed, given.Value as JsonElement? ?? JsonMembers.Null);
    }

    /// <summary>
    /// Returns the tools whose results a prompt reports, although the program has made no request since their answer
    /// that could have been theirs. The prompt's own request is already counted.
    /// </summary>
    public List<string> Unjournaled(IEnumerable<ChatMessage> prompt)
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
            return [.. calls.Where(call => !Handoffs.Is(call, reported[call.CallId].Last())).Select(call => call.Name)];
        }
    }

    private sealed record FlowPosition(ScopeScheduler? Scope, string? Branch)
    {
        public static FlowPosition Current => new(Flow.Current?.Scope, Flow.Current?.Branch);
    }
}
