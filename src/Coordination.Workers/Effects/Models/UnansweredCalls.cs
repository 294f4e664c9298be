using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// The effects that a model has called in a tool loop which has not reached its answer. If the agent catches the loop's failure and completes the turn, its
/// history has neither these calls nor an answer that tells of them.
/// </summary>
internal sealed class UnansweredCalls
{
    private readonly Lock gate = new();
    private readonly List<(string CallId, string Key)> calls = [];

    /// <summary>Whether an answer leaves its calls listed. The history of a hosted workflow has only the text of its answer.</summary>
    public bool IncludesAnswered { get; set; }

    public bool IsEmpty
    {
        get
        {
            lock (gate)
            {
                return calls.Count == 0;
            }
        }
    }

    public void Add(string callId, string key)
    {
        lock (gate)
        {
            calls.Add((callId, key));
        }
    }

    /// <summary>Notes that a program's history has the result of this call, in a format of its own.</summary>
    public void Shown(string callId)
    {
        lock (gate)
        {
            calls.RemoveAll(call => call.CallId == callId);
        }
    }

    /// <summary>Notes a model's response. A provider that stores the conversation has seen the results that the prompt lacks.</summary>
    public void Note(IList<ChatMessage> prompt, ChatOptions? options, ChatResponse response)
    {
        lock (gate)
        {
            if (calls.Count > 0 && !IncludesAnswered && !ContentsOf<FunctionCallContent>(response.Messages).Any())
            {
                var answered = options?.ConversationId is null ? KeysShownIn(prompt) : null;
                calls.RemoveAll(call => answered?.Contains(call.Key) is not false);
            }
        }
    }

    /// <summary>Returns the keys of the unanswered calls whose results the history lacks.</summary>
    public List<string> MissingFrom(IEnumerable<ChatMessage> history)
    {
        lock (gate)
        {
            return calls.Count == 0 ? [] : [.. calls.Select(call => call.Key).Except(KeysShownIn(history), StringComparer.Ordinal)];
        }
    }

    private static IEnumerable<T> ContentsOf<T>(IEnumerable<ChatMessage> messages) =>
        messages.SelectMany(message => message.Contents).OfType<T>();

    private HashSet<string> KeysShownIn(IEnumerable<ChatMessage> messages)
    {
        var ids = ContentsOf<FunctionResultContent>(messages).Select(result => result.CallId).ToHashSet(StringComparer.Ordinal);
        return calls.Where(call => ids.Contains(call.CallId)).Select(call => call.Key).ToHashSet(StringComparer.Ordinal);
    }
}
