using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Holds conversations for callers. A turn's run belongs to its sender, so <see cref="ToolRuns"/> reads, answers and cancels it. The methods throw <see cref="ToolRefusal"/>.</summary>
internal sealed class ToolConversations(
    ToolCatalog catalog,
    ToolRuns toolRuns,
    ToolRunReads runReads,
    Reads reads,
    RunClient runs,
    IUnitOfWorkFactory units,
    RunWatch watch,
    WaitLimit waits,
    ReleaseDefaults? defaults = null
)
{
    /// <summary>A stored key has 200 characters, including the prefix.</summary>
    public const int MaxKeyLength = 160;

    private static readonly TimeSpan UsualAdmission = TimeSpan.FromSeconds(5);

    private readonly AuditTrail audit = new(units);
    private readonly ConversationStore store = ConversationStore.Of(units.Dialect);

    /// <summary>Checks the entry, the caller's role and the key. It stores nothing.</summary>
    public async Task<CallerConversation> OpenAsync(Caller caller, ServedTool tool, string? key, CancellationToken cancellationToken)
    {
        await toolRuns.RequireAsync(caller, tool.Role, Entry(caller, tool, "request", null), cancellationToken);
        if (tool is { IsConversation: false, IsOpen: false })
            throw new ToolRefusal(RefusalCode.NotFound, "This agent holds no conversations. Start a run instead.");
        var valid = Checked(key, "A conversation's key", MaxKeyLength);
        var stored = await PrefixAsync(caller, tool, cancellationToken) + valid;
        return new CallerConversation(
            caller,
            tool,
            valid,
            new ConversationKey(caller.RequireTenant(), tool.Plan.Steps[0].AgentType, stored)
        );
    }

    /// <summary>Stores a turn, or finds the turn of the same message. It waits a few seconds for a host to accept the turn, so that a rejection is a refusal.</summary>
    public async Task<StoredTurn> SendAsync(
        CallerConversation conversation,
        string? messageId,
        JsonElement input,
        IReadOnlyList<KeyValuePair<string, string>>? labels,
        CancellationToken cancellationToken,
        Func<IUnitOfWork, Task>? accompany = null
    )
    {
        var (caller, id) = (conversation.Caller, Checked(messageId, "A message's id", 200));
        // Only a new turn is validated: a repeated message gets its turn even if the agent's schema has changed since.
        var turn = await FindByMessageAsync(conversation, id, cancellationToken);
        if (turn is null || (turn.Status == TurnStatus.Rejected && runs.ReusesRejectedIds))
        {
            using var slot = waits.TryTake(caller);
            var runId = await StoreAsync(conversation, id, input, labels, accompany, cancellationToken);
            await AwaitAdmissionAsync(runId, slot is null ? TimeSpan.Zero : UsualAdmission, cancellationToken);
            turn =
                await FindByMessageAsync(conversation, id, cancellationToken)
                ?? await DeletedTurnAsync(runId, id, input, cancellationToken);
        }
        // With shared keys, the id may be that of another caller's message.
        if (await runReads.FindRunOrTurnAsync(turn.RunId, cancellationToken) is { } run && !caller.Owns(run.Requester, run.Tenant))
            throw new ToolRefusal(
                RefusalCode.KeyConflict,
                "Another sender has sent a message with this id. Find it among the conversation's turns, and use a new id only if yours is a different message."
            );
        if (InputIdentity.Of(JsonElement.Parse(turn.Input)) != InputIdentity.Of(input))
            throw new ToolRefusal(
                RefusalCode.KeyConflict,
                "The conversation has another message with this id. Use a new id for a new message."
            );
        if (turn.Status != TurnStatus.Rejected)
            return turn;
        var cause = await runReads.RejectionAsync(turn.RunId, after: null, cancellationToken);
        throw new ToolRefusal(RefusalCode.Rejected, $"The turn was rejected, and nothing was executed. {cause ?? "It was discarded"}.");
    }

    /// <summary>Returns the latest turns before a number, the oldest of them first.</summary>
    public Task<IReadOnlyList<StoredTurn>> TurnsAsync(
        CallerConversation conversation,
        int? before,
        int limit,
        CancellationToken cancellationToken
    ) => store.ReadAsync(units, conversation.Stored, after: 0, before ?? int.MaxValue, limit, newest: true, cancellationToken);

    public async Task<StoredTurn?> FindByMessageAsync(
        CallerConversation conversation,
        string messageId,
        CancellationToken cancellationToken
    )
    {
        var (tenant, agentType, key) = conversation.Stored;
        var place = await PlaceAsync(
            $"c.tenant = {tenant} AND c.agent_type = {agentType} AND c.key = {key} AND t.message_id = {Checked(messageId, "A message's id", 200)}",
            cancellationToken
        );
        return place is null ? null : await TurnAsync(place, cancellationToken);
    }

    /// <summary>Whether a message has this id, even one that was deleted or erased.</summary>
    public async Task<bool> KnowsMessageAsync(CallerConversation conversation, string messageId, CancellationToken cancellationToken)
    {
        var id = Checked(messageId, "A message's id", 200);
        var ((tenant, agentType, key), digest) = (conversation.Stored, TurnIdentity.MessageOf(conversation.Stored, team: "", id));
        var found = await units.QueryAsync(
            $"""
            SELECT 1 FROM coordination.conversation c JOIN coordination.conversation_turn t ON t.conversation_id = c.id
            WHERE c.team = '' AND c.tenant = {tenant} AND c.agent_type = {agentType} AND c.key = {key} AND t.message_id = {id}
            UNION ALL SELECT 1 FROM coordination.conversation_tombstone WHERE message = {digest}
            UNION ALL SELECT 1 FROM coordination.erasure WHERE id = {digest}
            """,
            _ => 1,
            cancellationToken
        );
        return found.Count > 0;
    }

    /// <summary>Returns null unless the run is a turn of a conversation that the caller has with this entry's agent.</summary>
    public async Task<(CallerConversation Conversation, StoredTurn Turn)?> FindByRunAsync(
        Caller caller,
        ServedTool tool,
        Guid runId,
        CancellationToken cancellationToken
    )
    {
        var prefix = await PrefixAsync(caller, tool, cancellationToken);
        return
            tool.Admits(caller.Viewer)
            && await PlaceAsync($"t.run_id = {runId} AND c.agent_type = {tool.Plan.Steps[0].AgentType}", cancellationToken) is { } place
            && caller.Viewer.Tenants?.Contains(place.In.Tenant) != false
            && place.In.Key.StartsWith(prefix, StringComparison.Ordinal)
            && await TurnAsync(place, cancellationToken) is { } turn
            ? (new CallerConversation(caller, tool, place.In.Key[prefix.Length..], place.In), turn)
            : null;
    }

    /// <summary>Deletes the conversation and cancels its open turns. Returns false if it has not started.</summary>
    public Task<bool> DeleteAsync(CallerConversation conversation, CancellationToken cancellationToken) =>
        audit.ChangeThroughAsync(
            Entry(conversation.Caller, conversation.Tool, AuditKind.ConversationDelete, null),
            line => ClientOf(conversation).DeleteWithAsync(line, cancellationToken)
        );

    /// <summary>Returns the whole feed, including the questions that the caller may not see.</summary>
    /// <exception cref="FormatException">The cursor is not from a conversation's feed.</exception>
    public IAsyncEnumerable<FeedEvent> WatchAsync(CallerConversation conversation, string? after) =>
        ClientOf(conversation).WatchAsync(after, CancellationToken.None);

    /// <summary>Records that the caller has read inputs and replies.</summary>
    public Task NoteReadAsync(Caller caller, ServedTool tool, CancellationToken cancellationToken) =>
        audit.WriteAsync(Entry(caller, tool, AuditKind.PayloadRead, null), cancellationToken);

    private async Task<Guid> StoreAsync(
        CallerConversation conversation,
        string messageId,
        JsonElement input,
        IReadOnlyList<KeyValuePair<string, string>>? labels,
        Func<IUnitOfWork, Task>? accompany,
        CancellationToken cancellationToken
    )
    {
        var caller = conversation.Caller;
        var plan = (await catalog.ResolveAsync(conversation.Tool, cancellationToken)).PlanFor(input, caller.InputName);
        if (plan.Steps[0].Contract is not { } contract)
            throw new ToolRefusal(RefusalCode.Unavailable, "No worker has announced this agent yet. Nothing was stored.");
        // The step's id is part of its idempotency keys. It is the one that the .NET client gives a turn, because that client may repeat the message.
        plan = plan with
        {
            Steps = [plan.Steps[0] with { Id = plan.Steps[0].AgentType, Contract = TurnContract.Mark(contract) }],
        };
        var options = new SubmitOptions
        {
            Requester = caller.Requester,
            Caller = caller.IdentityFor(conversation.Tool),
            RequestBody = caller.PageBody,
            Labels = labels,
            // A shared key lets every caller read the conversation, so a viewer without the payload role must not learn it.
            Title = conversation.Tool.SharedKeys ? messageId : $"{conversation.Key} / {messageId}",
            FairnessKey = FairnessKeys.Of(conversation.Tool.FairnessKey, caller, labels),
            Priority = conversation.Tool.Priority,
            HasDefaultLimits = true,
            DefaultsOfLimits = defaults,
        };
        try
        {
            SubmitRules.CheckTurn(options, conversation.Stored.Tenant);
            var json = WholeJson.Of(input).GetRawText();
            ConversationRules.CheckInput(json);
            var hashes = InputIdentity.HashesOf(input, typeof(JsonElement));
            var turn = new NewTurn(conversation.Stored, messageId, json, hashes, SubmitRules.LabelsOf(options) ?? [])
            {
                Accompany = accompany,
                KeepsMessages = conversation.Tool.Chat is not null && defaults?.KeepsChatMessages is true,
            };
            return await runs.SubmitTurnAsync(
                turn,
                plan,
                options,
                runId => audit.Line(Entry(caller, conversation.Tool, AuditKind.RunSubmit, runId)),
                cancellationToken
            );
        }
        catch (AdmissionException refused)
        {
            throw ToolRefusal.Of(refused);
        }
        catch (ArgumentException invalid)
        {
            throw ToolRefusal.Invalid(caller.InputName, Text.Cause(invalid));
        }
        catch (ConversationException refused)
        {
            var code = refused.Cause switch
            {
                ConversationRefusal.IdConflict => RefusalCode.KeyConflict,
                ConversationRefusal.TooManyLabels => RefusalCode.InvalidInput,
                ConversationRefusal.Deleted or ConversationRefusal.Erased => RefusalCode.Gone,
                _ => RefusalCode.Backlog,
            };
            throw new ToolRefusal(code, refused.Message);
        }
    }

    /// <summary>Rebuilds the turn of a message that is repeated after its conversation was deleted. A refusal would make the caller send it as a new one.</summary>
    private async Task<StoredTurn> DeletedTurnAsync(Guid runId, string messageId, JsonElement input, CancellationToken cancellationToken)
    {
        var run =
            await runReads.FindAsync(runId, cancellationToken)
            ?? throw new ToolRefusal(RefusalCode.Gone, "The message belongs to a conversation that has been deleted.");
        var status = run switch
        {
            { EndedAt: null } => TurnStatus.Running,
            { Status: RunInfo.Completed } => TurnStatus.Completed,
            { Status: RunInfo.Cancelled } => TurnStatus.Cancelled,
            { Status: RunInfo.Expired } => TurnStatus.Expired,
            _ => TurnStatus.Failed,
        };
        var outcome = status == TurnStatus.Completed ? await runReads.OutcomeAsync(runId, withDetail: false, cancellationToken) : null;
        return new(
            Guid.Empty,
            Number: 0,
            runId,
            messageId,
            status,
            input.GetRawText(),
            outcome?.Output?.GetRawText(),
            run.AcceptedAt,
            run.EndedAt
        );
    }

    private async Task AwaitAdmissionAsync(Guid runId, TimeSpan wait, CancellationToken cancellationToken) =>
        await watch.UntilSoonAsync(runId, now => now is not { Run: null, Revision.TurnStatus: "open" }, wait, cancellationToken);

    public async Task<string> PrefixAsync(Caller caller, ServedTool tool, CancellationToken cancellationToken) =>
        tool.SharedKeys ? "" : CallerKeys.PrefixOf(caller.Requester, await runReads.SecretAsync(cancellationToken));

    private Task<TurnAddress?> PlaceAsync(Sql condition, CancellationToken cancellationToken) =>
        reads.FindAsync(
            $"""
            SELECT c.tenant, c.agent_type, c.key, t.number, t.run_id
            FROM coordination.conversation c JOIN coordination.conversation_turn t ON t.conversation_id = c.id WHERE c.team = '' AND {condition}
            """,
            row => new TurnAddress(new(row.Text("tenant"), row.Text("agent_type"), row.Text("key")), row.Int("number"), row.Id("run_id")),
            cancellationToken
        );

    /// <summary>Returns null if the key belongs to a new conversation by now.</summary>
    private async Task<StoredTurn?> TurnAsync(TurnAddress place, CancellationToken cancellationToken) =>
        await store.ReadAsync(units, place.In, place.Number - 1, place.Number + 1, limit: 1, newest: false, cancellationToken) is [var turn]
        && turn.RunId == place.RunId
            ? turn
            : null;

    private AgentConversation<JsonElement, JsonElement> ClientOf(CallerConversation conversation) =>
        runs.Conversation(
            new AgentContract<JsonElement, JsonElement>(conversation.Stored.AgentType),
            conversation.Stored.Key,
            conversation.Stored.Tenant
        );

    public static string Checked(string? name, string what, int maxLength) =>
        string.IsNullOrWhiteSpace(name) || Text.Bounded(name, maxLength) != name
            ? throw new ToolRefusal(RefusalCode.InvalidRequest, $"{what} must have 1 to {maxLength} characters, and no control characters.")
            : name;

    // A key may be personal data, which the audit log could not erase.
    public static AuditEntry Entry(Caller caller, ServedTool tool, string kind, Guid? runId) =>
        new(caller.Viewer, kind, $"conversation with {tool.Name}", runId, "done", Detail: $"requester {caller.Requester}");

    private sealed record TurnAddress(ConversationKey In, int Number, Guid RunId);
}
