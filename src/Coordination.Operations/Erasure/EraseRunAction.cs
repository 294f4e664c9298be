using Coordination.Persistence;
using Coordination.Sagas.Erasure;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Erases the tree of a run or ballot, and on request its detached runs and its records, in one transaction.</summary>
internal sealed class EraseRunAction(IUnitOfWorkFactory units, AuditTrail audit) : OperatorAction, ISelectingAction
{
    /// <summary>Precedes the faults in an item's detail.</summary>
    public const string FaultsFound = "Verification failed before the erasure:";

    /// <summary>Bounds the time of a dry run over HTTP.</summary>
    private const int MaxPreviewed = 200;
    public override string Kind => AuditKind.RunErase;

    public override async Task<OperationRequest> ConcealAsync(OperationRequest request, CancellationToken cancellationToken)
    {
        var key = await SubjectKey.ReadAsync(units, cancellationToken);
        if (request.Select is { } select)
            return key.Conceal(request, new ErasureQuery(select).Subjects);
        var ids = request.Targets!.Select(ErasureSurvey.IdOf).ToList();
        var subjects = await units.QueryAsync(
            $"""
            SELECT label FROM coordination.run_label WHERE run_id {ids:in}
            UNION SELECT 'scope=' || business_scope FROM coordination.run WHERE run_id {ids:in} AND business_scope IS NOT NULL
            UNION SELECT 'requester=' || requester FROM coordination.run WHERE run_id {ids:in}
            """,
            row => ErasureQuery.ValueOf(row.Text("label")),
            cancellationToken
        );
        return key.Conceal(request, subjects);
    }

    public async Task<IReadOnlyList<OperationTarget>> TargetsAsync(
        OperationRequest request,
        IReadOnlySet<string>? tenants,
        DateTimeOffset asOf,
        CancellationToken cancellationToken
    )
    {
        var select = request.Original!.Select;
        var targets = select is null
            ? request.Targets!
            : await new ErasureQuery(select).TargetsAsync(units, tenants, asOf, cancellationToken);
        if (tenants is not null && (select is null || request.Parameters.Detached is true))
        {
            var trees = await ErasureSurvey.ReadAsync(units, targets, request.Parameters, cancellationToken);
            var runs = trees.SelectMany(one => one.Tree.Runs);
            var found = await units.QueryAsync(
                $"SELECT DISTINCT tenant FROM coordination.run WHERE run_id {runs:in}",
                row => row.Text("tenant"),
                cancellationToken
            );
            if (!tenants.IsSupersetOf(found) || trees.Any(one => one.Tree.Tenant is not { } tenant || !tenants.Contains(tenant)))
                throw Refusal.NotFound("The target was not found");
        }
        return targets;
    }

    public async Task<(IReadOnlyList<TargetPreview> Looks, IReadOnlyList<string> Warnings)> PreviewAsync(
        IReadOnlyList<OperationTarget> targets,
        OperationRequest request,
        CancellationToken cancellationToken
    )
    {
        var trees = await ErasureSurvey.ReadAsync(units, targets.Take(MaxPreviewed), request.Parameters, cancellationToken);
        var sum = ErasureSurvey.Sum(trees, request.Parameters);
        List<string> warnings = [];
        if (targets.Count > MaxPreviewed)
            warnings.Add($"This preview covers the first {MaxPreviewed} of {targets.Count} targets. All of them will be erased.");
        if (targets.Count > 1)
            warnings.Add($"Erases {sum.Counts}.");
        if (sum.KeptDetachedRuns.Count > 0)
            warnings.Add($"Detached runs keep their content unless you include them: {Some(sum.KeptDetachedRuns)}.");
        if (sum.KeptRecords.Count > 0)
            warnings.Add($"Shared records keep their values unless you include them: {Some(sum.KeptRecords)}.");
        var looks = trees
            .OrderBy(one => one.Refusal is null)
            .Select(one => PreviewOf(one.Target) with { Refusal = one.Refusal, Will = Describe("Erases", one, request.Parameters) });
        return ([.. looks], warnings);
    }

    public override async Task BeginAsync(OperationRequest request, Viewer viewer, CancellationToken cancellationToken)
    {
        if (request.Original?.Select is not { } select || new ErasureQuery(select) is not { Requesters.Count: > 0 } query)
            return;
        await using var work = units.Create(alone: true);
        foreach (var requester in query.Requesters)
            await SpendErasure.EraseRequesterAsync(work, requester, query.TenantsOf(viewer.Tenants), cancellationToken);
        await audit.CommitAsync(
            work,
            new AuditEntry(viewer, Kind, $"daily spend of {request.Select!.Query}", null, "done", request.Reason),
            cancellationToken
        );
    }

    public override async Task<TargetPreview> PreviewAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    ) =>
        PreviewOf(target) with
        {
            Refusal = (
                await EraserOf(request).InspectAsync(ErasureSurvey.IdOf(target), request.Parameters.Detached is true, cancellationToken)
            ).Refusal,
            Known = request.Parameters.Records is true ? await SubjectKey.ReadAsync(units, cancellationToken) : null,
        };

    public override async ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var target = request.Targets![0];
        var tree = await EraserOf(request)
            .EraseAsync(work, ErasureSurvey.IdOf(target), request.Parameters.Detached is true, look.OperationId, cancellationToken);
        IReadOnlyList<RecordName> records = [];
        if (look.Known is SubjectKey key)
        {
            records = await work.QueryAsync(RecordEraser.WrittenBy(tree), RecordName.Read, cancellationToken);
            await RecordEraser.EraseAsync(work, records, key, look.OperationId, cancellationToken);
        }
        return Describe("Erased", new(target, tree, records, null), request.Parameters);
    }

    public override Task FinishAsync(CancellationToken cancellationToken) => new Eraser(units).PurgeAsync(cancellationToken);

    private Eraser EraserOf(OperationRequest request) => new(units, request.Parameters.Force is true);

    private static TargetPreview PreviewOf(OperationTarget target) =>
        new(CommandLines.Name(target), target.Run is { } run ? $"/runs/{run}" : $"/consensus/{target.Ballot}", "") { RunId = target.Run };

    private static string Describe(string verb, SurveyedTree tree, OperationParameters parameters)
    {
        var sum = ErasureSurvey.Sum([tree], parameters);
        return sum.IsEmpty
            ? "It is already erased."
            : $"{verb} {sum.Counts}.{(sum.Faults.Count > 0 ? $" {FaultsFound} {Some(sum.Faults)}" : "")}";
    }

    private static string Some<T>(IReadOnlyList<T> all) =>
        string.Join(", ", all.Take(10)) + (all.Count > 10 ? $" and {all.Count - 10} more" : "");
}
