using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls functions that check the login and apply the rules, because teams have no right to the tables.</summary>
internal sealed class PostgresConversationStore : ConversationStore
{
    public override async Task<SentTurn> SendAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken)
    {
        Sql message = $"{Arguments(turn.To)}, {turn.MessageId}, {turn.Input}, {turn.InputHashes}, {turn.Labels}, {turn.Submission}";
        var (whenBusy, budget) = (EnumNames.Of(turn.WhenBusy), turn.Budget);
        Sql options = $"{whenBusy}, {budget?.Usd}, {budget?.Tokens}, {budget?.Mode}, {budget?.IsStrict}";
        Sql plain = $"SELECT *, CAST(NULL AS integer) AS open_turn, NULL AS to_cancel FROM coordination.conversation_submit({message})";
        // The function with options needs a subtransaction, which most messages can do without.
        Sql withOptions = $"SELECT * FROM coordination.conversation_submit_with({message}, {options})";
        var results = await work.QueryAsync(
            turn is { WhenBusy: WhenBusy.Queue, Budget: null } ? plain : withOptions,
            row => new SentTurn(row.Text("outcome"), row.IdOrNull("of_conversation"), row.IdOrNull("of_run"), row.Texts("all_labels"))
            {
                OpenTurn = row.IntOrNull("open_turn"),
                ToCancel = [.. row.Texts("to_cancel").Select(Guid.Parse)],
            },
            cancellationToken
        );
        return results[0];
    }

    public override async Task<bool> ReleaseAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"SELECT coordination.conversation_release({Arguments(turn.To)}, {turn.MessageId}) AS is_released",
            row => row.Bool("is_released"),
            cancellationToken
        )
            is [true];

    public override async Task<IReadOnlyList<Guid>?> DeleteAsync(IUnitOfWork work, ConversationKey key, CancellationToken cancellationToken)
    {
        var runs = await work.QueryAsync(
            $"SELECT run_id FROM coordination.conversation_delete({Arguments(key)})",
            row => row.IdOrNull("run_id"),
            cancellationToken
        );
        return runs.Count == 0 ? null : [.. runs.OfType<Guid>()];
    }

    public override Statement Propose(SqlDialect sql, StepClaim claim, TurnChanges changes) =>
        sql.Statement(
            $"SELECT coordination.conversation_propose({Arguments(claim.Command)}, {changes.Added}, {changes.Replaces}, {changes.State})"
        );

    // A team may not read the table, so this asks the function for the newest turn.
    public override Sql Heads(string keys) =>
        $"""
            SELECT CAST(k.place - 1 AS integer) AS place, t.conversation_id AS id, t.number AS last_turn, t.settled_turn
            FROM json_array_elements(CAST({keys} AS json)) WITH ORDINALITY k (value, place),
              coordination.conversation_read(k.value ->> 0, k.value ->> 1, k.value ->> 2, 0, {int.MaxValue}, 1, TRUE) t
            """;

    // A trigger writes them.
    protected override Task LeaveTombstonesAsync(IUnitOfWork work, IReadOnlyList<Guid> ids, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    protected override Sql Read(ConversationKey key, int after, int before, int limit, bool newest) =>
        $"SELECT * FROM coordination.conversation_read({Arguments(key)}, {after}, {before}, {limit}, {newest})";

    protected override Sql Load(StepCommand command) =>
        $"SELECT *, FALSE AS is_gone FROM coordination.conversation_load({Arguments(command)})";

    private static Sql Arguments(ConversationKey key) => $"{key.Tenant}, {key.AgentType}, {key.Key}";

    private static Sql Arguments(StepCommand command) => $"{command.RunId}, {command.StepId}, {command.Attempt}";
}
