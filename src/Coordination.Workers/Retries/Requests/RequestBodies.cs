using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Workers;

/// <summary>Hashes the bodies of one call's requests, without consuming them.</summary>
internal sealed class RequestBodies
{
    private const int MaxBuffered = 16 * 1024 * 1024;

    private readonly ConditionalWeakTable<HttpContent, Lazy<Task<string?>>> hashes = [];

    /// <summary>Returns an object that stands for this very content. The copies that a hedging handler makes share theirs.</summary>
    public object? IdentityOf(HttpContent? content) =>
        content is null ? null
        : hashes.TryGetValue(content, out var hash) ? hash
        : new object();

    /// <summary>Returns null if the body can be read only once.</summary>
    /// <param name="content">The body.</param>
    /// <param name="isThorough">Whether to read files, and to buffer content of an unknown type.</param>
    public Task<string?> HashAsync(HttpContent? content, bool isThorough) =>
        content is null
            ? Task.FromResult<string?>(Hash([]))
            : hashes.GetValue(content, _ => new(() => ReadAsync(content, isThorough))).Value;

    /// <summary>Whether it requests an OAuth access token (RFC 6749), which a client does only while it has none cached.</summary>
    public static async Task<bool> AsksForTokenAsync(HttpContent? content) =>
        content is ByteArrayContent { Headers.ContentType.MediaType: "application/x-www-form-urlencoded" }
        && $"&{Encoding.Latin1.GetString(await content.ReadAsByteArrayAsync().ConfigureAwait(false))}".Contains(
            "&grant_type=",
            StringComparison.Ordinal
        );

    public static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private static async Task<string?> ReadAsync(HttpContent content, bool isThorough)
    {
        switch (content)
        {
            case MultipartContent parts:
                // The boundary is random, so only the parts count.
                var all = new StringBuilder();
                foreach (var part in parts)
                {
                    if (await ReadAsync(part, isThorough).ConfigureAwait(false) is not { } hash)
                    {
                        return null;
                    }

                    all.Append(part.Headers.ContentDisposition).Append('\n').Append(hash);
                }

                return Hash(Encoding.UTF8.GetBytes(all.ToString()));
            case ByteArrayContent or ReadOnlyMemoryContent:
            case StreamContent when isThorough && (await content.ReadAsStreamAsync().ConfigureAwait(false)).CanSeek:
                return await StreamedHashAsync(content).ConfigureAwait(false);
            case JsonContent:
            case not StreamContent when isThorough && content.Headers.ContentLength <= MaxBuffered:
                // This buffers the content, so the request sends the bytes that were hashed.
                var bytes = await content.ReadAsByteArrayAsync().ConfigureAwait(false);
                return Hash(WithoutBoundary(bytes, content));
            default:
                return null;
        }
    }

    private static async Task<string> StreamedHashAsync(HttpContent content)
    {
        using var sha = SHA256.Create();
        using var sink = new CryptoStream(Stream.Null, sha, CryptoStreamMode.Write);
        await content.CopyToAsync(sink).ConfigureAwait(false);
        await sink.FlushFinalBlockAsync().ConfigureAwait(false);
        return Convert.ToHexStringLower(sha.Hash!);
    }

    private static byte[] WithoutBoundary(byte[] bytes, HttpContent content) =>
        content.Headers.ContentType?.Parameters.FirstOrDefault(one => one.Name == "boundary")?.Value?.Trim('"') is { Length: > 0 } boundary
            ? Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes).Replace(boundary, "", StringComparison.Ordinal))
            : bytes;
}
