using System.Text;

namespace Coordination.Client;

/// <summary>
/// Stores a large checkpoint as pieces in <c>stored_body</c>, which has equal values once for each run. Its record has the references as its arguments, and
/// no result, so earlier releases ignore it. The content decides where a piece ends, so a list that grows or loses its start keeps most of its pieces. Pure.
/// </summary>
internal static class CheckpointPieces
{
    /// <summary>The largest value that a record has itself.</summary>
    public const int MaxInline = 64 * 1024;

    /// <summary>The only member of a chat message in a checkpoint. Earlier releases cannot read such a value, so it is stored as pieces too.</summary>
    public const string MessageMember = "coordination:message";

    private const int MinPiece = 16 * 1024;
    private const int MaxPiece = 128 * 1024;

    /// <summary>Beyond its least size, a piece ends after 2 to the power of this many bytes on average.</summary>
    private const int BoundaryBits = 13;

    private static readonly byte[] MessageMark = Encoding.UTF8.GetBytes($"\"{MessageMember}\"");

    /// <summary>Whether the record is a checkpoint that must be stored as pieces. That of a step without a history has no number.</summary>
    public static bool AreNeededFor(JournalRecord record) =>
        JournalKind.IsCheckpoint(record)
        && record is { ArgsHash: not null, Result: { } value }
        && (value.Length > MaxInline || HasMessages(value));

    public static bool HasMessages(ReadOnlySpan<byte> value) => value.IndexOf(MessageMark) >= 0;

    /// <summary>Returns the record as it is stored, and its pieces.</summary>
    public static (JournalRecord Record, List<(BodyReference Reference, byte[] Bytes)> Pieces) Split(JournalRecord record)
    {
        List<(BodyReference Reference, byte[] Bytes)> pieces = [];
        for (var rest = record.Result.AsSpan(); rest.Length > 0; rest = rest[pieces[^1].Bytes.Length..])
        {
            var piece = rest[..LengthOfPiece(rest)].ToArray();
            pieces.Add((BodyReference.To(piece), piece));
        }

        var references = PlainJson.Text(writer =>
        {
            writer.WriteStartArray();
            pieces.ForEach(piece => piece.Reference.WriteTo(writer));
            writer.WriteEndArray();
        });
        return (record with { Args = references, Result = null }, pieces);
    }

    /// <summary>Returns the bytes of all pieces; 0 if the record has none.</summary>
    public static int SizeOf(JournalRecord record) => In(record).Sum(piece => piece.Bytes);

    /// <summary>Returns the references to a checkpoint's pieces; none if the record has its value itself, or is damaged.</summary>
    private static List<BodyReference> In(JournalRecord record)
    {
        if (!JournalKind.IsCheckpoint(record) || record.Result is not null || UntrustedJson.Parse(record.Args) is not { } json)
        {
            return [];
        }

        var references = json.AsItems().Select(item => BodyReference.Of(item) ?? new BodyReference("", -1)).ToList();
        return references.TrueForAll(one => one.Bytes > 0) && references.Sum(one => (long)one.Bytes) <= BodyLimits.Most ? references : [];
    }

    /// <summary>Returns a checkpoint's value; null if a piece is no longer stored.</summary>
    public static async Task<byte[]?> JoinAsync(JournalRecord record, Func<BodyReference, Task<byte[]?>> read)
    {
        if (In(record) is not [_, ..] references)
        {
            return record.Result;
        }

        var (value, written) = (new byte[references.Sum(reference => reference.Bytes)], 0);
        foreach (var reference in references)
        {
            if (await read(reference) is not { } piece)
            {
                return null;
            }

            piece.CopyTo(value, written);
            written += piece.Length;
        }

        return value;
    }

    /// <summary>A piece ends where a hash of its last 64 bytes begins with zeros.</summary>
    private static int LengthOfPiece(ReadOnlySpan<byte> rest)
    {
        const ulong Multiplier = 0x9E3779B97F4A7C15;
        var (end, hash) = (Math.Min(rest.Length, MaxPiece), 0UL);
        for (var i = MinPiece - 64; i < end; i++)
        {
            hash = unchecked((hash << 1) + ((rest[i] + 1UL) * Multiplier));
            if (i >= MinPiece && hash >> (64 - BoundaryBits) == 0)
            {
                return i + 1;
            }
        }

        return end;
    }
}
