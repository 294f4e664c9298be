using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// Continues a workflow from the session of its last turn, which has its agents' sessions and the current agent of a handoff. That session names agents by
/// ids that are random in each build, so the stored copy has placeholders that depend on their names.
/// </summary>
internal sealed class WorkflowTurn(AIAgent workflow, IEnumerable<AIAgent> agents, AgentContext context)
{
    private const string SessionMember = "workflow";
    private const string TurnMember = "turn";

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 120 };
    private static readonly JsonSerializerOptions Compact = new() { MaxDepth = Deep.MaxDepth };

    private readonly List<(string Id, string Placeholder)> ids =
    [
        .. agents
            .Where(agent => Guid.TryParseExact(agent.Id, "N", out _))
            .DistinctBy(agent => agent.Id)
            .GroupBy(agent => agent.Name)
            .SelectMany(named => named.Select((agent, index) => (agent.Id, $"agent_{Digest.Of($"{agent.Name}#{index}")}"))),
    ];

    /// <param name="fresh">A new session, for the first turn and for a workflow that has changed.</param>
    /// <param name="history">The conversation's messages, with the prompt at their end.</param>
    /// <param name="runOf">Makes a run on a session.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    public async Task<string> AnswerAsync(
        AgentSession fresh,
        ChatMessage[] history,
        Func<AgentSession, AgentRun> runOf,
        CancellationToken cancellationToken
    )
    {
        if (context.Conversation.Notes.Session is { } notes && notes.TryGetProperty(SessionMember, out var stored))
        {
            var text = ids.Aggregate(stored.GetRawText(), (json, one) => json.Replace(one.Placeholder, one.Id, StringComparison.Ordinal));
            var session = await workflow.DeserializeSessionAsync(
                JsonElement.Parse(text, Deep),
                AIJsonUtilities.DefaultOptions,
                cancellationToken
            );
            // The session lacks only what unfinished turns have left.
            var isNext = notes.GetProperty(TurnMember).GetInt32() == context.Conversation.Turn - 1;
            var unseen = 1 + (isNext ? 0 : history[..^1].Reverse().TakeWhile(StoredResponses.IsAct).Count());
            var run = runOf(session);
            try
            {
                return await SaveAsync(session, await run.AnswerAsync(history[^unseen..], cancellationToken), cancellationToken);
            }
            catch (InvalidDataException) when (!run.HasBegun)
            {
                context.Session.Warn(
                    "The workflow's agents or edges have changed since the last turn. It begins again from the conversation's messages, without its agents' sessions."
                );
            }
        }

        return await SaveAsync(fresh, await runOf(fresh).AnswerAsync(history, cancellationToken), cancellationToken);
    }

    private async Task<string> SaveAsync(AgentSession session, string answer, CancellationToken cancellationToken)
    {
        // These are copies of the messages that the workflow has already read.
        session.StateBag.TryRemoveValue("WorkflowChatHistoryProvider");
        var members = JsonObject.Create(await workflow.SerializeSessionAsync(session, AIJsonUtilities.DefaultOptions, cancellationToken))!;
        DropEarlierCheckpoints(members);
        var notes = new JsonObject { [SessionMember] = members, [TurnMember] = context.Conversation.Turn };
        var text = ids.Aggregate(
            notes.ToJsonString(Compact),
            (json, one) => json.Replace(one.Id, one.Placeholder, StringComparison.Ordinal)
        );
        context.Conversation.Notes.Session = JsonElement.Parse(text, Deep);
        return answer;
    }

    /// <summary>The framework keeps a checkpoint of each superstep, and each has the whole history.</summary>
    private static void DropEarlierCheckpoints(JsonObject session)
    {
        if (
            SdkObjects.TextIn(session, "lastCheckpoint", "checkpointId") is { } last
            && SdkObjects.In(session, "checkpointManager", "store", SdkObjects.TextIn(session, "sessionId") ?? "") is JsonObject store
            && (store["cache"], store["checkpointIndex"]) is (JsonObject cache, JsonArray index)
        )
        {
            index.RemoveAll(entry => SdkObjects.TextIn(entry, "checkpointId") != last);
            cache
                .Select(entry => entry.Key)
                .Where(key => !key.Contains(last, StringComparison.Ordinal))
                .ToList()
                .ForEach(key => cache.Remove(key));
        }
    }
}
