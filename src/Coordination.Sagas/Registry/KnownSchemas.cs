using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Registry;

/// <summary>Checks plans against the schemas of this process's agents and, from a cache, the last ones that other workers have announced.</summary>
internal sealed class KnownSchemas : IDisposable
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    /// <summary>A plan is faulted only by schemas that were just read, because its agent may have been deployed a moment ago.</summary>
    private static readonly TimeSpan JustRead = TimeSpan.FromMilliseconds(100);

    private readonly Cached<ILookup<string, KnownSchema>> announced;
    private readonly ILookup<string, LocalContract> local;
    private readonly IReadOnlyCollection<string>? policies;

    public KnownSchemas(
        IUnitOfWorkFactory units,
        IEnumerable<LocalContract> local,
        IReadOnlyCollection<string>? policies,
        bool isStrict,
        TimeProvider time
    )
    {
        (this.local, this.policies, IsStrict) = (local.ToLookup(one => one.AgentType, StringComparer.Ordinal), policies, isStrict);
        announced = new(time, Fresh, async token => ByType(await units.QueryAsync(Current, ReadSchema, token)));
    }

    private static Sql Current =>
        $"""
            SELECT c.agent_type, c.contract, s.input_schema, s.output_schema
            FROM coordination.agent_contract AS c LEFT JOIN coordination.contract_schema AS s ON s.agent_type = c.agent_type AND s.contract = c.contract
            WHERE s.last_seen_at > {-ContractStore.LiveFor:fromNow} OR NOT EXISTS (SELECT 1 FROM coordination.contract_schema AS n
              WHERE n.agent_type = s.agent_type AND n.contract = s.contract AND n.last_seen_at > s.last_seen_at)
            """;

    /// <summary>Whether a plan with problems is rejected, as opposed to started with a warning.</summary>
    public bool IsStrict { get; }

    public async ValueTask<List<Problem>> ProblemsAsync(IUnitOfWork work, RunPlan plan, CancellationToken cancellationToken)
    {
        var known = await announced.GetAsync(cancellationToken);
        var problems = Check(plan, known);
        if (problems.Count == 0 && !NeedsSchema())
            return problems;
        known = await announced.GetAsync(JustRead, cancellationToken);
        // The unit of work may have admitted the plan because of an announcement that the cache lacks. On SQLite it may not be committed yet.
        if (NeedsSchema())
            known = ByType(await work.QueryAsync(Current, ReadSchema, cancellationToken));
        return Check(plan, known);

        bool NeedsSchema() => IsStrict && CheckWith(known).HasUnknownContract(plan);
    }

    /// <inheritdoc cref="WiringCheck.UnservedContracts"/>
    public async ValueTask<IEnumerable<string>> UnservedContractsAsync(RunPlan plan, CancellationToken cancellationToken) =>
        CheckWith(await announced.GetAsync(cancellationToken)).UnservedContracts(plan);

    public void Dispose() => announced.Dispose();

    private List<Problem> Check(RunPlan plan, ILookup<string, KnownSchema> known) => [.. CheckWith(known).Problems(plan)];

    private WiringCheck CheckWith(ILookup<string, KnownSchema> known) =>
        new(type => known[type].Concat(local[type].Select(SchemaOf)), policies);

    private static KnownSchema SchemaOf(LocalContract contract) =>
        new(contract.Contract, contract.Schemas()?.Input, contract.Schemas()?.Output);

    private static (string Type, KnownSchema Schema) ReadSchema(Row row) =>
        (row.Text("agent_type"), new(row.Text("contract"), row.JsonOrNull("input_schema"), row.JsonOrNull("output_schema")));

    private static ILookup<string, KnownSchema> ByType(IEnumerable<(string Type, KnownSchema Schema)> rows) =>
        rows.ToLookup(row => row.Type, row => row.Schema, StringComparer.Ordinal);
}
