using System.Security.Cryptography;
using System.Text;

namespace Coordination.Store;

/// <summary>
/// Derives a consumer's inbox key from the names of its endpoint, consumer and message. Renaming any of them resets deduplication, so the names
/// are part of the endpoint's contract.
/// </summary>
internal static class ConsumerId
{
    public static Guid Of(string endpoint, string? consumer, string? message) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes($"{endpoint}|{consumer}|{message}")).AsSpan(0, 16));
}
