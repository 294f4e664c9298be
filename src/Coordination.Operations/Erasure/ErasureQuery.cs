using Coordination.Persistence;
using Coordination.Sagas.Erasure;

namespace Coordination.Operations;

/// <summary>Selects runs and ballots by exact values. It reads their own tables, because the run list lags and forgets deleted runs.</summary>
internal sealed class ErasureQuery
{
    private readonly IReadOnlyList<QueryClause> clauses;

    /// <exception cref="Refusal">The query is invalid, or has a clause that erasure does not support.</exception>
    public ErasureQuery(OperationSelect select)
    {
        if (select is not { Group: null, Reason: null, Type: null, Run: null })
            throw Invalid("An erasure selects by query only.");
        var parsed = QueryText.Parse(select.Query);
        if (parsed.Problems is [var problem, ..])
            throw Invalid(problem.Message);
        clauses = parsed.Clauses;
        if (
            clauses.FirstOrDefault(clause => clause.Negated || clause.Field is not ("label" or "scope" or "requester" or "tenant")) is
            { } other
        )
            throw Invalid($"An erasure cannot select by '{other.Text}'. Use label:, scope:, requester: and tenant:, without negation.");
        if (clauses.All(clause => clause.Field == "tenant"))
            throw Invalid("An erasure needs label:, scope: or requester:.");
    }

    /// <summary>The values that may name a person.</summary>
    public IEnumerable<string> Subjects =>
        clauses
            .Where(clause => clause.Field != "tenant")
            .SelectMany(clause => clause.Field == "label" ? clause.Values.Select(ValueOf) : clause.Values);

    /// <summary>The requesters whose runs are all selected.</summary>
    public IReadOnlyList<string> Requesters =>
        clauses.Any(clause => clause.Field is "label" or "scope") ? [] : [.. Narrow(null, "requester")!];

    /// <summary>Returns the selected tenants among the allowed ones. Null means all.</summary>
    public IReadOnlySet<string>? TenantsOf(IReadOnlySet<string>? allowed) => Narrow(allowed, "tenant");

    public static string ValueOf(string label) => label.Split('=', 2)[^1];

    /// <summary>Returns the matches, without the children and ballots of other matches.</summary>
    public async Task<IReadOnlyList<OperationTarget>> TargetsAsync(
        IUnitOfWorkFactory units,
        IReadOnlySet<string>? tenants,
        DateTimeOffset asOf,
        CancellationToken cancellationToken
    )
    {
        tenants = TenantsOf(tenants);
        // These are read first, so that a submission that a host accepts meanwhile is found as a run.
        var unaccepted = await units.QueryAsync(
            UnacceptedSubmission.Where($"TRUE"),
            row =>
                IsSelected(UnacceptedSubmission.Read(row)) && tenants?.Contains(UnacceptedSubmission.TenantOf(row)) is not false
                    ? row.IdOrNull("group_id")
                    : null,
            cancellationToken
        );
        var matches = Sql.Join(" INTERSECT ", clauses.Where(clause => clause.Field != "tenant").Select(Matches));
        var rows = await units.QueryAsync(
            $"""
            SELECT DISTINCT m.id, m.tenant, m.kind, COALESCE(c.parent_run_id, b.run_id) AS parent, t.conversation_id
            FROM ({matches}) AS m LEFT JOIN coordination.conversation_turn t ON t.run_id = m.id
            LEFT JOIN coordination.run r ON r.run_id = m.id
            LEFT JOIN coordination.run_child c ON c.run_id = m.id
            LEFT JOIN coordination.ballot b ON b.ballot_id = m.id AND m.kind = 'ballot'
            WHERE COALESCE(r.accepted_at, b.opened_at, {asOf}) <= {asOf} ORDER BY m.id
            """,
            row =>
                (
                    Id: row.Id("id"),
                    Tenant: row.Text("tenant"),
                    IsBallot: row.Text("kind") == "ballot",
                    Parent: row.IdOrNull("parent"),
                    Conversation: row.IdOrNull("conversation_id")
                ),
            cancellationToken
        );
        var runs = rows.Where(row => !row.IsBallot).Select(row => (row.Id, row.Tenant)).ToHashSet();
        return
        [
            .. rows.Where(row => tenants?.Contains(row.Tenant) is not false)
                .Where(row => row.Parent is not { } parent || !runs.Contains((parent, row.Tenant)))
                .DistinctBy(row => (row.Conversation ?? row.Id, row.IsBallot))
                .Select(row => row.IsBallot ? new OperationTarget { Ballot = row.Id } : new OperationTarget { Run = row.Id }),
            .. unaccepted.OfType<Guid>().Except(rows.Select(row => row.Id)).Select(id => new OperationTarget { Run = id }),
        ];
    }

    private bool IsSelected(UnacceptedSubmission? submission) =>
        submission is not null
        && clauses.All(clause =>
            clause.Field switch
            {
                "label" => clause.Values.Intersect(submission.Labels ?? [], StringComparer.Ordinal).Any(),
                "scope" => clause.Values.Any(value => value == submission.BusinessScope),
                "requester" => clause.Values.Any(value => value == submission.Requester),
                _ => true,
            }
        );

    private IReadOnlySet<string>? Narrow(IReadOnlySet<string>? allowed, string name) =>
        clauses
            .Where(clause => clause.Field == name)
            .Aggregate(
                allowed,
                (left, clause) => clause.Values.Where(value => left?.Contains(value) is not false).ToHashSet(StringComparer.Ordinal)
            );

    private static Sql Matches(QueryClause clause)
    {
        if (clause.Field == "label")
            return WithLabel(clause.Values);
        Sql runs = $"SELECT run_id AS id, tenant, 'run' AS kind FROM coordination.run";
        if (clause.Field == "scope")
            return $"{runs} WHERE business_scope {clause.Values:in}";
        return $"""
            SELECT id, tenant, kind FROM ({runs} WHERE requester {clause.Values:in}
              UNION ALL SELECT ballot_id, tenant, 'ballot' FROM coordination.ballot WHERE requester {clause.Values:in}) AS requested
            """;
    }

    /// <summary>
    /// Selects by label. The label of one turn stands for all turns, also when their conversation has been deleted. A conversation keeps its
    /// labels even if its turns were rejected, or retention has deleted their runs.
    /// </summary>
    private static Sql WithLabel(IEnumerable<string> labels)
    {
        var ofConversation = SqlFragments.JsonElements($"c.labels");
        return $"""
            SELECT id, tenant, kind FROM (SELECT run_id AS id, tenant, kind FROM coordination.run_label WHERE label {labels:in}
              UNION ALL SELECT run_id, tenant, kind FROM coordination.run_label WHERE (tenant, label) IN (
                SELECT o.tenant, o.label FROM coordination.run_label l JOIN coordination.run_label o ON o.run_id = l.run_id
                WHERE l.label {labels:in} AND o.label LIKE 'conversation=________-____-____-____-____________')
              UNION ALL SELECT t.run_id, c.tenant, 'run' FROM coordination.conversation c
              JOIN coordination.conversation_turn t ON t.conversation_id = c.id AND t.number = 1
              WHERE EXISTS (SELECT 1 FROM {ofConversation} AS l WHERE l.value {labels:in})) AS labelled
            """;
    }

    private static Refusal Invalid(string message) =>
        Refusal.BadRequest("The query is invalid", new BodyProblem("BAD_QUERY", "select.query", message));
}
