namespace Coordination.Operations;

/// <summary>
/// The errors of two voters as a table of two by two cells, whose correlation is the phi coefficient. Its standard error comes from each ballot's influence
/// on it (the delta method), which also gives that of a mean over pairs that share ballots. Pure.
/// </summary>
internal sealed class ErrorPair
{
    /// <summary>Each voter needs so many right and so many wrong votes.</summary>
    public const int MinOfEach = 5;

    private const int Cells = 4;
    private const byte Absent = Cells;

    /// <summary>For each ballot, 2 if the first voter was wrong, plus 1 if the second was.</summary>
    private readonly byte[] cellOf;
    private readonly int[] counts = new int[Cells + 1];

    /// <summary>Each argument says for every ballot whether one voter was right; null if it has not voted.</summary>
    public ErrorPair(IEnumerable<bool?> first, IEnumerable<bool?> second)
    {
        cellOf = [.. first.Zip(second, (a, b) => a is null || b is null ? Absent : (byte)((a.Value ? 0 : 2) + (b.Value ? 0 : 1)))];
        foreach (var cell in cellOf)
            counts[cell]++;
    }

    public int Ballots => cellOf.Length - counts[Absent];

    public bool HasEnoughErrors =>
        new[] { counts[2] + counts[3], counts[1] + counts[3] }.All(errors => errors >= MinOfEach && Ballots - errors >= MinOfEach);

    /// <summary>Estimates the mean correlation of pairs that have enough errors.</summary>
    public static ConfidenceInterval MeanCorrelation(IReadOnlyList<ErrorPair> pairs)
    {
        var value = Math.Clamp(pairs.Average(pair => pair.Fit(extra: 0).Phi), -1, 1);
        // An empty cell would claim certainty, so each cell gets an extra count. The usual half understates a strong correlation, so a tenth extends the outer bound.
        double[] bounds = [value, .. Bounds(pairs, extra: 0.5), Bounds(pairs, extra: 0.1).MaxBy(Math.Abs)];
        return new(value, bounds.Min(), bounds.Max());
    }

    private static double[] Bounds(IReadOnlyList<ErrorPair> pairs, double extra)
    {
        var influences = new double[pairs[0].cellOf.Length];
        var (sum, variance) = (0.0, 0.0);
        foreach (var pair in pairs)
        {
            var (phi, ofCell) = pair.Fit(extra);
            sum += phi;
            variance += extra * ofCell.Sum(influence => influence * influence);
            for (var ballot = 0; ballot < influences.Length; ballot++)
                influences[ballot] += ofCell[pair.cellOf[ballot]];
        }
        variance += influences.Sum(influence => influence * influence);
        // Fisher's transformation keeps the bounds between -1 and 1.
        var mean = sum / pairs.Count;
        var margin = Intervals.Z * Math.Sqrt(variance) / pairs.Count / (1 - mean * mean);
        return [Math.Tanh(Math.Atanh(mean) - margin), Math.Tanh(Math.Atanh(mean) + margin)];
    }

    /// <summary>Returns the correlation, and by how much one ballot in each cell moves it.</summary>
    private (double Phi, double[] Influences) Fit(double extra)
    {
        var size = Ballots + Cells * extra;
        var (first, second) = ((counts[2] + counts[3] + 2 * extra) / size, (counts[1] + counts[3] + 2 * extra) / size);
        var (firstDeviation, secondDeviation) = (Math.Sqrt(first * (1 - first)), Math.Sqrt(second * (1 - second)));
        var phi = ((counts[3] + extra) / size - first * second) / (firstDeviation * secondDeviation);
        var influences = new double[Cells + 1];
        for (var cell = 0; cell < Cells; cell++)
        {
            var (x, y) = (((cell >> 1) - first) / firstDeviation, ((cell & 1) - second) / secondDeviation);
            influences[cell] = (x * y - phi * (x * x + y * y) / 2) / size;
        }
        return (phi, influences);
    }
}
