using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Reads a caller's chats and their messages.</summary>
internal sealed class ChatReads(ToolConversations conversations, ToolRuns runs, ChatStream stream, IUnitOfWorkFactory units)
{
    private const int PageTurns = 50;
    private const int PageChats = 50;
    private const int TitleLength = 100;

    /// <summary>Returns the caller's chats that were last active before a time, the latest first.</summary>
    public async Task<object> ChatsAsync(Caller caller, ServedTool tool, DateTimeOffset? before, CancellationToken cancellationToken)
    {
        var prefix = await conversations.PrefixAsync(caller, tool, cancellationToken);
        // The first condition has an index.
        Sql isOwn =
            prefix.Length == 0
                ? Sql.Empty
                : $"AND substr(c.key, 1, 16) = {prefix[..16]} AND substr(c.key, 1, {prefix.Length:literal}) = {prefix}";
        var chats = await units.QueryAsync(
            $"""
            SELECT c.key, c.active_at,
              (SELECT t.input FROM coordination.conversation_turn t WHERE t.conversation_id = c.id AND NOT t.dropped ORDER BY t.number LIMIT 1) AS input
            FROM coordination.conversation c
            WHERE c.tenant = {caller.RequireTenant()} AND c.team = '' AND c.agent_type = {tool.Plan.Steps[0].AgentType} {isOwn}
              {Sql.If(before is not null, $"AND c.active_at < {before.GetValueOrDefault()}")}
            ORDER BY c.active_at DESC LIMIT {PageChats:literal}
            """,
            row => new
            {
                id = row.Text("key")[prefix.Length..],
                title = Text.Bounded(ChatText.MessageOf(tool, JsonElement.Parse(row.TextOrNull("input") ?? "{}")), TitleLength),
                activeAt = row.Time("active_at").UtcDateTime,
            },
            cancellationToken
        );
        if (chats.Count > 0)
            await conversations.NoteReadAsync(caller, tool, cancellationToken);
        return new { chats, before = chats.Count == PageChats ? chats[^1].activeAt : (DateTime?)null };
    }

    /// <summary>Returns a value that changes whenever a page must load the messages again, and whether the caller has a question to answer.</summary>
    public async Task<(string Version, bool IsAsking)> VersionAsync(CallerConversation conversation, CancellationToken cancellationToken)
    {
        var (tenant, agentType, key) = conversation.Stored;
        var found = await units.QueryAsync(
            $"""
            SELECT c.id, c.last_turn, c.active_at, t.run_id, length(t.answers) AS answers,
              (SELECT count(*) FROM coordination.conversation_turn o WHERE o.conversation_id = c.id AND o.status = 'open') AS open_turns
            FROM coordination.conversation c LEFT JOIN coordination.conversation_turn t ON t.conversation_id = c.id AND t.number = c.settled_turn + 1
            WHERE c.tenant = {tenant} AND c.team = '' AND c.agent_type = {agentType} AND c.key = {key}
            """,
            row =>
                (
                    Current: row.IdOrNull("run_id"),
                    State: $"{row.Id("id")} {row.Int("last_turn")} {row.Time("active_at").UtcTicks} {row.IntOrNull("answers")} {row.Long("open_turns")}"
                ),
            cancellationToken
        );
        var (current, state) = found is [var only] ? only : (null, "");
        var questions = current is null ? [] : await QuestionsAsync(conversation.Caller, current.Value, cancellationToken);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', questions.Prepend(state))));
        return (Convert.ToHexStringLower(hash, 0, 12), questions.Any());
    }

    /// <summary>Returns a page of turns, without those that a regeneration or an edit has dropped, and the number that leads to the earlier ones.</summary>
    public async Task<(IReadOnlyList<StoredTurn> Turns, int? Before)> TurnsAsync(
        CallerConversation conversation,
        int? before,
        CancellationToken cancellationToken,
        int limit = PageTurns
    )
    {
        if (await conversations.TurnsAsync(conversation, before, limit, cancellationToken) is not ([var first, ..] and var page))
            return ([], null);
        var dropped = await units.QueryAsync(
            $"""
            SELECT number FROM coordination.conversation_turn
            WHERE conversation_id = {first.ConversationId} AND number BETWEEN {first.Number} AND {page[^1].Number} AND dropped
            """,
            row => row.Int("number"),
            cancellationToken
        );
        return ([.. page.ExceptBy(dropped, turn => turn.Number)], first.Number > 1 ? first.Number : null);
    }

    /// <summary>Returns the user's and the assistant's message. Until the turn ends, the latter is empty and the page gets it from the stream.</summary>
    public async Task<object[]> MessagesAsync(ServedTool tool, StoredTurn turn, CancellationToken cancellationToken)
    {
        var (input, details) = (JsonElement.Parse(turn.Input), new TurnDetails(tool, turn.RunId, units));
        var reply = turn.Reply is null ? "" : ChatText.ReplyOf(tool, JsonElement.Parse(turn.Reply));
        var parts = turn.EndedAt is null
            ? []
            : UiMessage.Of(
                await details.PartsAsync(hasEnded: true, _ => "", cancellationToken),
                reply,
                await details.AnswersAsync(cancellationToken)
            );
        if (turn.Status != TurnStatus.Completed)
            parts = [.. UiMessage.Withdraw(parts)];
        List<object> asked =
        [
            .. ChatText
                .FilesOf(tool, input)
                .Select(file => new
                {
                    type = "file",
                    file.MediaType,
                    file.Url,
                    file.Filename,
                }),
        ];
        if (ChatText.MessageOf(tool, input) is var text && (text.Length > 0 || asked.Count == 0))
            asked.Add(new UiPart.Text(text).Stored());
        var metadata = stream.MetadataOf(turn.EndedAt is null ? RunInfo.Running : EnumNames.Of(turn.Status));
        return
        [
            new
            {
                id = ChatRevisions.PageIdOf(turn.MessageId),
                role = "user",
                parts = asked,
            },
            new
            {
                id = turn.RunId,
                role = "assistant",
                parts = parts.Select(part => part.Stored()),
                metadata,
            },
        ];
    }

    private async Task<IEnumerable<string>> QuestionsAsync(Caller caller, Guid runId, CancellationToken cancellationToken)
    {
        try
        {
            var run = await runs.WithQuestionsAsync(caller, await runs.OwnAsync(caller, $"{runId}", cancellationToken), cancellationToken);
            return run.Questions.Select(question => question.Key);
        }
        catch (ToolRefusal refusal) when (refusal.Code is RefusalCode.NotFound or RefusalCode.Gone)
        {
            // With shared keys, the turn may be another caller's.
            return [];
        }
    }
}
