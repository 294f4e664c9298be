namespace Coordination.Bench.Growth;

/// <summary>Random letters, because PostgreSQL would compress a repetitive text to almost nothing.</summary>
internal static class Texts
{
    public const int Length = 300;

    public static string Of(int seed, int length = Length) => new Random(seed).GetString("abcdefghijklmnopqrstuvwxyz", length);
}
