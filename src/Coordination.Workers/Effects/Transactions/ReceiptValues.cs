using System.Buffers.Text;
using Coordination.Contracts;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

/// <summary>
/// Stores the value of a transaction beside its receipt, so that both commit together. Applications own the table, which has no column for a value. So the
/// keys of further rows hold it, as <c>PREFIX.NUMBER.BASE64</c>. The journal cannot hold it before the commit: on the store's SQLite file the write would wait
/// for the application's transaction, and a restored journal may be older than the receipt.
/// </summary>
internal static class ReceiptValues
{
    public const int MaxBytes = 4_096;

    // A key has at most 64 characters: 20 of the effect's key, 5 for the number and its dots, and 36 for these bytes.
    private const int PrefixLength = 20;
    private const int HeadLength = PrefixLength + 5;
    private const int BytesPerRow = 27;

    /// <summary>Returns the keys of the rows that hold a value.</summary>
    public static IEnumerable<string> KeysOf(string key, byte[] value) =>
        value.Chunk(BytesPerRow).Select((part, number) => $"{key[..PrefixLength]}.{number:D3}.{Base64Url.EncodeToString(part)}");

    /// <summary>Returns the value of a committed transaction; null if it has stored none.</summary>
    public static async Task<byte[]?> ReadAsync(DbContext db, string key, CancellationToken token)
    {
        var prefix = $"{key[..PrefixLength]}.";
        try
        {
#pragma warning disable CA1310, MA0074 // EF Core translates only this overload.
            var rows = await db.Set<Dictionary<string, object>>(EffectReceipts.Entity)
                .Select(receipt => EF.Property<string>(receipt, EffectReceipts.Key))
                .Where(row => row.StartsWith(prefix))
                .ToListAsync(token);
#pragma warning restore CA1310, MA0074
            return rows.Count == 0
                ? null
                : [.. rows.Order(StringComparer.Ordinal).SelectMany(row => Base64Url.DecodeFromChars(row.AsSpan(HeadLength)))];
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // The write has happened, so this error must not be recorded as its failure.
            throw new CallFailedException(
                CallErrors.Read(error, null) with
                {
                    Certain = false,
                    Retryable = true,
                    Code = ReasonCode.Degraded,
                },
                error
            );
        }
    }
}
