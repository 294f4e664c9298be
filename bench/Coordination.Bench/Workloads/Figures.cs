using System.Globalization;

namespace Coordination.Bench.Workloads;

internal sealed record Case(string Language, Engine Engine, Shape Shape, int Size)
{
    public Case On(Engine engine) => this with { Engine = engine, Shape = Shape.On(engine) };

    public override string ToString() => $"{Language}, engine {Engine}, {Shape.Name}, {Size}";
}

internal sealed record Cost(double CpuSeconds, long? WireBytes, long? StoredBytes, Served Served);

/// <summary>The costs of all rounds, and their tables.</summary>
internal sealed class Figures
{
    private readonly List<(Case Case, Cost Cost)> costs = [];
    private readonly List<(Case Case, Resumption Cost)> resumptions = [];

    /// <summary>Adds a round's cost, after that of its plain program.</summary>
    /// <exception cref="InvalidOperationException">The provider got other prompts than from the plain program.</exception>
    public void Add(Case measured, Cost cost)
    {
        costs.Add((measured, cost));
        var plain = costs.First(one => one.Case == measured.On(Engine.None)).Cost.Served;
        if (cost.Served != plain)
            throw new InvalidOperationException($"{measured} did other work than the plain program: {cost.Served} instead of {plain}.");
    }

    public void Add(Case measured, Resumption cost) => resumptions.Add((measured, cost));

    public override string ToString() => string.Join('\n', new[] { Costs(), Ratios(), Resumptions() }.Where(table => !table.IsEmpty));

    private IEnumerable<Case> Ours => costs.Select(one => one.Case).Where(one => one.Engine == Engine.Coordination).Distinct();

    private MarkdownTable Costs()
    {
        var table = new MarkdownTable(
            "shape",
            "size>",
            "language",
            "CPU s>",
            "plain s>",
            "DBOS s>",
            "prompts MB>",
            "wire MB>",
            "stored MB>",
            "DBOS stored MB>"
        );
        foreach (var ours in Shape.All.SelectMany(shape => Ours.Where(one => one.Shape == shape).OrderBy(one => one.Size)))
        {
            table.Add(
                ours.Shape.Name,
                $"{ours.Size:N0}",
                ours.Language,
                Cell(Cpu(ours), 2),
                Cell(Cpu(ours.On(Engine.None)), 2),
                Cell(Cpu(ours.On(Engine.Dbos)), 2),
                Cell(Median(ours, cost => cost.Served.PromptBytes) / 1e6, 1),
                Cell(Median(ours, cost => cost.WireBytes) / 1e6, 1),
                Cell(Median(ours, cost => cost.StoredBytes) / 1e6, 1),
                Cell(Median(ours.On(Engine.Dbos), cost => cost.StoredBytes) / 1e6, 1)
            );
        }
        return table;
    }

    private MarkdownTable Ratios()
    {
        var table = new MarkdownTable(
            "calls>",
            "language",
            "no-waits to plain>",
            "approvals to no-waits>",
            "checkpoints to no-waits>",
            "frequent-checkpoints to no-waits>"
        );
        foreach (var noWaits in Ours.Where(one => one.Shape == Shape.NoWaits).OrderBy(one => one.Size))
        {
            table.Add(
                $"{noWaits.Size:N0}",
                noWaits.Language,
                Cell(Cpu(noWaits) / Cpu(noWaits.On(Engine.None)), 2),
                ToNoWaits(Shape.Approvals),
                ToNoWaits(Shape.Checkpoints),
                ToNoWaits(Shape.FrequentCheckpoints)
            );

            string ToNoWaits(Shape shape) => Cell(Cpu(noWaits with { Shape = shape }) / Cpu(noWaits), 2);
        }
        return table;
    }

    private MarkdownTable Resumptions()
    {
        var table = new MarkdownTable("late call>", "language", $"CPU ms at call {Resumption.EarlyCall}>", "at the late call>", "ratio>");
        foreach (var rounds in resumptions.GroupBy(one => one.Case, one => one.Cost).OrderBy(rounds => rounds.Key.Size))
        {
            var (early, late) = (Percentile.Median(rounds.Select(one => one.Early)), Percentile.Median(rounds.Select(one => one.Late)));
            table.Add($"{rounds.Key.Size:N0}", rounds.Key.Language, Cell(early * 1e3, 1), Cell(late * 1e3, 1), Cell(late / early, 2));
        }
        return table;
    }

    private double Cpu(Case measured) => Median(measured, cost => cost.CpuSeconds);

    /// <summary>NaN if the case or this figure of it was not measured.</summary>
    private double Median(Case measured, Func<Cost, double?> figure) =>
        Percentile.Median(costs.Where(one => one.Case == measured).Select(one => figure(one.Cost)).OfType<double>());

    private static string Cell(double value, int decimals) =>
        double.IsNaN(value) ? "" : value.ToString($"N{decimals}", CultureInfo.InvariantCulture);
}
