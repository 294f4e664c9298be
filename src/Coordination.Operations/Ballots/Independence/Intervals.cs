namespace Coordination.Operations;

/// <summary>Confidence intervals of 95 % for proportions. Pure.</summary>
internal static class Intervals
{
    public const double Z = 1.96;

    /// <summary>The score interval (Wilson 1927), which stays between 0 and 1 for any sample.</summary>
    public static ConfidenceInterval OfShare(int hits, int trials)
    {
        var (share, spread) = ((double)hits / trials, Z * Z / trials);
        var middle = (share + spread / 2) / (1 + spread);
        var margin = Math.Sqrt(spread * share * (1 - share) + spread * spread / 4) / (1 + spread);
        return new(share, hits == 0 ? 0 : middle - margin, hits == trials ? 1 : middle + margin);
    }

    /// <summary>The difference of two shares of the same trials (Agresti and Min 2005).</summary>
    /// <param name="wins">The trials in which only the first has succeeded.</param>
    /// <param name="losses">The trials in which only the second has succeeded.</param>
    /// <param name="trials">All trials.</param>
    /// <param name="candidates">The caller will choose the smallest of so many differences, which needs a higher upper bound (Bonferroni).</param>
    public static ConfidenceInterval OfDifference(int wins, int losses, int trials, int candidates)
    {
        var (lead, size) = ((double)wins - losses, trials + 2.0);
        var error = Math.Sqrt(wins + losses + 1 - lead * lead / size) / size;
        var high = lead / size + UpperQuantile(0.025 / candidates) * error;
        return new(lead / trials, Math.Max(-1, lead / size - Z * error), Math.Min(1, high));
    }

    /// <summary>The value that a standard normal variable exceeds with this probability (Abramowitz and Stegun, formula 26.2.22).</summary>
    private static double UpperQuantile(double probability)
    {
        var t = Math.Sqrt(-2 * Math.Log(probability));
        return t - (2.30753 + 0.27061 * t) / (1 + 0.99229 * t + 0.04481 * t * t);
    }
}
