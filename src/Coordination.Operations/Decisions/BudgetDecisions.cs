using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The budgets that hold steps, the oldest hold first.</summary>
internal sealed class BudgetDecisions(Reads reads) : IDecisionSource
{
    private static readonly Sql Alerts = $"coordination.coord_v1_spend_alerts";

    public string Kind => DecisionRules.Budget;

    public async Task<(IReadOnlyList<OpenDecision> Rows, string? Next)> PageAsync(
        DecisionScope scope,
        string? after,
        int size,
        CancellationToken cancellationToken
    )
    {
        var (_, at, id) = Cursor.Place(after);
        var holds = new Listing<OpenDecision>
        {
            Source = Alerts,
            Columns = $"""
                id, budget_id, message, raised_at, run_id, agent_type,
                (SELECT count(*) FROM coordination.budget_wait w WHERE w.budget_id = listed.budget_id) AS waiting,
                (SELECT b.tenant FROM coordination.budget b WHERE b.id = listed.budget_id) AS tenant,
                (SELECT b.fairness_key FROM coordination.budget b WHERE b.id = listed.budget_id) AS fairness_key
                """,
            Order = $"raised_at, id",
            Where = [.. Holds(scope), at == "" ? null : (Sql)$"(raised_at, id) > ({Cursor.Time(at)}, {id})"],
            Read = Read,
            CursorOf = hold => Cursor.Write(0, hold.Since, hold.Alike),
        };
        return await holds.PageAsync(reads, size, cancellationToken);
    }

    public Task<DecisionCount> CountAsync(DecisionScope scope, CancellationToken cancellationToken) =>
        DecisionCount.ReadAsync(reads, $"SELECT id FROM {Alerts}{Conditions.Where(Holds(scope))}", $"1", cancellationToken);

    private static Sql?[] Holds(DecisionScope scope) =>
        [
            $"kind = 'budget-held' AND is_open",
            // A budget can cover the work of several tenants.
            Conditions.If(scope.Tenants is not null, $"FALSE"),
            Conditions.If(scope.AgentTypes is not null, $"agent_type {scope.AgentTypes ?? []:in}"),
            Conditions.If(scope.Link is not null, $"budget_id {scope.Link?.Budgets ?? []:in}"),
        ];

    private static OpenDecision Read(Row row)
    {
        var (budget, since) = (row.Text("budget_id"), row.Time("raised_at"));
        return new(
            $"{DecisionLink.ToBudget(budget)}:{since.ToUnixTimeMilliseconds()}",
            DecisionRules.Budget,
            Alike: row.Text("id"),
            since,
            Until: null,
            row.IdOrNull("run_id"),
            RunName: null,
            About: null,
            StepId: null,
            row.TextOrNull("agent_type"),
            QuestionId: null,
            Question: null,
            Effect: null,
            Ballot: null
        )
        {
            Budget = new BudgetHold(budget, row.Text("message"), (int)row.Long("waiting"))
            {
                Covers = CustomerBudgetStore.ReadName(budget, row),
            },
        };
    }
}
