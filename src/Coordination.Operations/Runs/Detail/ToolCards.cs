using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Operations;

/// <summary>
/// Joins a model's tool calls with their results. A prompt names the call by its id. The journal has no such id, so its records are matched by the
/// tool's name and the hash of the arguments. A record that could belong to several different calls is matched with none.
/// </summary>
internal sealed class ToolCards
{
    private const int MaxPending = 200;

    private readonly Dictionary<string, TranscriptTool> byCallId = new(StringComparer.Ordinal);
    private readonly Dictionary<TranscriptTool, string> told = new(ReferenceEqualityComparer.Instance);
    private readonly List<Pending> pending = [];

    /// <summary>Adds a call. <paramref name="answerOf"/> is the model call that has just requested it, or null if it stands in a prompt.</summary>
    public TranscriptTool Requested(JsonElement content, int? answerOf)
    {
        var arguments = content.At("arguments");
        var card = new TranscriptTool(Text.Bounded(content.At("name").AsString() ?? "tool", 200))
        {
            Arguments = ChatContents.ValueOf(arguments),
        };
        byCallId[content.At("callId").AsString() ?? ""] = card;
        if (answerOf is { } call)
        {
            pending.Add(new Pending(card, call, card.Arguments is { } json ? CanonicalForms.Hashes(json) : []));
            pending.RemoveRange(0, Math.Max(0, pending.Count - MaxPending));
        }
        return card;
    }

    /// <summary>
    /// Gives a result from a message to its call, and returns null. Returns a separate card if the call is unknown, or if the model was told another
    /// result before, as when an agent shortens its history.
    /// </summary>
    public TranscriptTool? AddResult(JsonElement content)
    {
        var result = ChatContents.ValueOf(content.At("result"));
        if (!byCallId.TryGetValue(content.At("callId").AsString() ?? "", out var card))
            return new TranscriptTool("earlier tool call") { Result = result };
        var text = ChatContents.Compact(result ?? default);
        if (!told.TryAdd(card, text))
            return told[card] == text ? null : new TranscriptTool($"{card.Name} (changed result)") { Result = result };
        card.Result = result ?? card.Result;
        pending.RemoveAll(one => ReferenceEquals(one.Card, card));
        return null;
    }

    /// <summary>Notes that a model call begins while requests have no record.</summary>
    public void Followed(int call) => pending.ForEach(one => one.Card.FollowedBy ??= call);

    /// <summary>Returns the calls that a record carries out: several if the model made equal calls in one iteration, none if the agent made the call.</summary>
    public List<TranscriptTool> Take(JournalRecord record)
    {
        var function = McpFunctionName.OfJournaled(JournalKind.NameOfTool(record.Tool ?? ""));
        var named = pending.FindAll(one => one.Card.Name == function);
        var found = named.FindAll(one => one.HasArgumentsOf(record));
        // The journal has the arguments as the function binds them, and the name that its effect declares. Either may differ from the model's.
        if (found.Count == 0)
            found = named is [_]
                ? named
                : pending.FindAll(one => one.HasArgumentsOf(record) && ChatContents.SizeOf(one.Card.Arguments) > 2);
        var taken = found.FindAll(one => one.Call == found[^1].Call && one.Card.Name == found[^1].Card.Name);
        pending.RemoveAll(taken.Contains);
        return taken.ConvertAll(one => one.Card);
    }

    /// <summary>Returns the call that a guard has refused; null if the record reports a question, or a call by the agent's own code.</summary>
    public TranscriptTool? TakeRefused(JournalRecord record)
    {
        var named = pending.FindAll(one => JournalKind.IsRefusalOf(record, one.Card.Name));
        var found = named.FindLast(one => one.HasArgumentsOf(record)) ?? (named is [var only] ? only : null);
        pending.Remove(found!);
        found?.Card.FollowedBy = null;
        return found?.Card;
    }

    /// <summary>Returns the tool and arguments of the pending call whose approval has this id; null for any other question.</summary>
    public string? CallOfApproval(string questionId)
    {
        var id = questionId.Replace(TreeWait.UnmatchedCallPrefix, "approval:", StringComparison.Ordinal);
        return pending.SelectMany(one => one.Approvals).FirstOrDefault(one => id.StartsWith(one.Id, StringComparison.Ordinal)).Call;
    }

    private sealed class Pending(TranscriptTool card, int call, string[] hashes)
    {
        private (string Id, string Call)[]? approvals;

        /// <summary>The ids under which a worker asks for the call's approval (<c>StepQuestions.ApprovalId</c>). An equal call adds a number.</summary>
        public (string Id, string Call)[] Approvals =>
            approvals ??= [
                .. (card.Arguments is { } json ? CanonicalForms.Of(json) : [])
                    .Select(form => $"{card.Name} with {Encoding.UTF8.GetString(form)}")
                    .Select(text => ($"approval:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 12)}", text)),
            ];

        public TranscriptTool Card => card;
        public int Call => call;

        public bool HasArgumentsOf(JournalRecord record) => record.ArgsHash is { } hash && hashes.Contains(hash);
    }
}
