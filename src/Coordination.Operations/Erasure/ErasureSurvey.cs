using Coordination.Persistence;
using Coordination.Sagas.Erasure;

namespace Coordination.Operations;

/// <summary>One target's tree, the records that it has written, and why it cannot be erased.</summary>
internal sealed record SurveyedTree(OperationTarget Target, ErasureTree Tree, IReadOnlyList<RecordName> Records, string? Refusal);

/// <summary>Finds out what an erasure would do. It only reads.</summary>
internal static class ErasureSurvey
{
    public static Guid IdOf(OperationTarget target) => target.Run ?? target.Ballot!.Value;

    /// <summary>Inspects each tree once, however many of its members are targets.</summary>
    public static async Task<IReadOnlyList<SurveyedTree>> ReadAsync(
        IUnitOfWorkFactory units,
        IEnumerable<OperationTarget> targets,
        OperationParameters parameters,
        CancellationToken cancellationToken
    )
    {
        var (eraser, seen, trees) = (new Eraser(units, parameters.Force is true), new HashSet<Guid>(), new List<SurveyedTree>());
        foreach (var target in targets)
        {
            if (!seen.Add(IdOf(target)))
                continue;
            var tree = await eraser.InspectAsync(IdOf(target), parameters.Detached is true, cancellationToken);
            seen.UnionWith(tree.Ids);
            var records = await units.QueryAsync(RecordEraser.WrittenBy(tree), RecordName.Read, cancellationToken);
            var refusal = tree.Refusal;
            foreach (var record in parameters.Records is true ? records : [])
                refusal ??= await RecordEraser.RefusalAsync(units, record, cancellationToken);
            trees.Add(new(target, tree, records, refusal));
        }
        return trees;
    }

    public static ErasureResult Sum(IReadOnlyList<SurveyedTree> trees, OperationParameters parameters)
    {
        var possible = trees.Where(one => one.Refusal is null).ToList();
        var runs = possible.SelectMany(one => one.Tree.Runs).ToHashSet();
        var records = possible.SelectMany(one => one.Records).Distinct().ToList();
        return new ErasureResult
        {
            Runs = runs.Count,
            Ballots = possible.SelectMany(one => one.Tree.Ballots).Distinct().Count(),
            Records = parameters.Records is true ? records.Count : 0,
            Refusals = [.. trees.Where(one => one.Refusal is not null).Select(one => $"{CommandLines.Name(one.Target)}: {one.Refusal}")],
            Faults = [.. possible.SelectMany(one => one.Tree.Faults)],
            KeptDetachedRuns = [.. possible.SelectMany(one => one.Tree.Detached).Except(runs)],
            KeptRecords = parameters.Records is true ? [] : [.. records.Select(record => record.Name)],
        };
    }
}
