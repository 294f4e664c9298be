using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Workers;

/// <summary>
/// The keys and names that occur in a step's dropped spans, as sorted digests of eight bytes. They let a new call find a free key, and tell whether it
/// repeats a dropped call, without loading any. Pure.
/// </summary>
internal sealed class DroppedNames(byte[] digests)
{
    private ReadOnlySpan<ulong> Sorted => MemoryMarshal.Cast<byte, ulong>(digests);

    public static string Of(RequestKind kind, string name) => $"{kind}:{name}";

    /// <summary>Stands for a call that has failed, or whose result reports an error.</summary>
    public static string OfFailure(string key) => $"failed {key}";

    public static string OfArguments(string key, string? hash) => $"{key}={hash}";

    public bool Has(string key) => Sorted.BinarySearch(DigestOf(key)) >= 0;

    public bool Has(RequestKind kind, string name) => Has(Of(kind, name));

    public bool HasSuccess(string key) => Has(key) && !Has(OfFailure(key));

    /// <summary>Returns a number, from the given one on, whose key was not dropped. It passes over a run of dropped keys in logarithmic time.</summary>
    public int NextAbsent(int from, Func<int, string> keyOf)
    {
        var (present, absent) = (from - 1, from);
        while (Has(keyOf(absent)))
        {
            (present, absent) = (absent, absent + (2 * (absent - present)));
        }

        while (absent - present > 1)
        {
            var middle = present + ((absent - present) / 2);
            (present, absent) = Has(keyOf(middle)) ? (middle, absent) : (present, middle);
        }

        return absent;
    }

    /// <summary>Returns the digests of these names and of further ones.</summary>
    public byte[] With(IEnumerable<string> names)
    {
        ulong[] all = [.. Sorted.ToArray().Union(names.Select(DigestOf))];
        Array.Sort(all);
        return MemoryMarshal.AsBytes(all.AsSpan()).ToArray();
    }

    private static ulong DigestOf(string name) => BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
