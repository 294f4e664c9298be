using System.Globalization;

namespace Coordination.Client;

/// <summary>Amounts are stored in millionths of a US dollar, so that sums are exact.</summary>
internal static class Money
{
    /// <summary>The most that one call is charged or counted, in millionths of a dollar and in tokens. No sum of such calls overflows.</summary>
    public const long MaxPerCall = 10_000_000_000;

    public static long Micro(decimal usd) => (long)Math.Round(usd * 1_000_000m);

    public static decimal Usd(long micro) => micro / 1_000_000m;

    public static decimal? Usd(long? micro) => micro / 1_000_000m;

    /// <summary>Formats cents, or more digits where an amount would otherwise lose most of its value.</summary>
    public static string Format(decimal usd) =>
        "$" + usd.ToString(usd is > 0 and < 0.1m ? "0.00####" : "#,0.00", CultureInfo.InvariantCulture);
}
