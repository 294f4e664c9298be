namespace Coordination.Store;

/// <summary>Compares statement texts, hashing only the length and a few characters. The texts are long constants that rarely have the same
/// length, so a full hash would cost more than the comparison.</summary>
internal sealed class StatementTexts : IEqualityComparer<string>
{
    private const int Samples = 8;

    public static readonly StatementTexts Comparer = new();

    public bool Equals(string? x, string? y) => string.Equals(x, y, StringComparison.Ordinal);

    public int GetHashCode(string obj)
    {
        var hash = obj.Length;
        for (var i = 1; i <= Samples && obj.Length > 0; i++)
        {
            hash = (hash * 31) + obj[(obj.Length - 1) * i / Samples];
        }

        return hash;
    }
}
