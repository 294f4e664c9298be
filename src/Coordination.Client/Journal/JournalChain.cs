using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace Coordination.Client;

/// <summary>
/// The hash chain of a run's journal: <c>hash = sha256(previous hash | seq as 8 bytes | digest)</c>. The digest covers every stored field, each with its length. The
/// previous hash of the first record is 32 zero bytes.
/// </summary>
internal static class JournalChain
{
    public static readonly byte[] Start = new byte[SHA256.HashSizeInBytes];

    public static byte[] Digest(JournalRecord record)
    {
        var parts = new HashedParts(1_024 + (record.Args?.Length ?? 0) + (record.Result?.Length ?? 0));
        parts.Add(record.RunId.ToString("D"));
        parts.Add(record.Kind);
        parts.Add(record.StepId);
        parts.Add(record.Compensating ? "1" : "0");
        parts.Add(Number(record.Attempt));
        parts.Add(Number(record.Epoch));
        parts.Add(record.Worker);
        parts.Add(Moment(record.At));
        parts.Add(record.Definition);
        parts.Add(record.Tool);
        parts.Add(record.Class);
        parts.Add(record.Key);
        parts.Add(record.ArgsHash);
        parts.Add(record.Args);
        parts.Add(record.Status);
        parts.Add(record.Result);
        parts.Add(record.Code);
        parts.Add(record.Detail);
        parts.Add(Moment(record.RetryAt));
        parts.Add(record.Model);
        parts.Add(Number(record.InputTokens));
        parts.Add(Number(record.OutputTokens));
        parts.Add(Number(record.CostMicroUsd));
        parts.Add(Number(record.DurationMs));
        parts.Add(record.TraceId);
        return parts.Sha256();
    }

    public static byte[] Next(byte[] before, long seq, byte[] digest)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(before);
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(number, seq);
        hash.AppendData(number);
        hash.AppendData(digest);
        return hash.GetHashAndReset();
    }

    /// <summary>Returns the first fault in a run's journal, given in sequence order, or null if the journal is intact.</summary>
    public static string? Fault(IEnumerable<JournalRecord> records)
    {
        var (before, expected) = (Start, 1L);
        foreach (var record in records)
        {
            if (Fault(record, before, expected) is { } fault)
            {
                return fault;
            }

            (before, expected) = (record.Hash, expected + 1);
        }

        return null;
    }

    /// <summary>Checks one record, given the hash of its predecessor and the sequence number that it must have.</summary>
    public static string? Fault(JournalRecord record, byte[] before, long expected) =>
        record.Seq != expected ? $"record {expected} is missing"
        : CryptographicOperations.FixedTimeEquals(Next(before, record.Seq, Digest(record)), record.Hash) ? null
        : $"record {record.Seq} or an earlier record was changed";

    private static string? Number(long? value) => value?.ToString(CultureInfo.InvariantCulture);

    private static string? Moment(DateTimeOffset? at) =>
        at is { } moment ? Number((moment.UtcTicks - DateTimeOffset.UnixEpoch.Ticks) / 10) : null;
}
