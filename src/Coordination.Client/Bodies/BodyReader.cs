using System.Runtime.InteropServices;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Resolves body references from the table <c>stored_body</c>. A reference resolves only within its run, and each value's hash is verified.</summary>
internal sealed class BodyReader(SqlDialect sql, Func<Statement, CancellationToken, Task<IReadOnlyList<byte[]>>> query)
{
    /// <summary>Returns a stored value, or null if it is missing, incomplete or does not match its hash.</summary>
    public async Task<byte[]?> FindAsync(Guid runId, BodyReference reference, CancellationToken cancellationToken)
    {
        var found = await query(BodyTable.Of(sql).Read(runId, reference.Hash).For(sql), cancellationToken);
        if (reference.Bytes < 0 || found.Sum(piece => (long)piece.Length) < reference.Bytes)
        {
            return null;
        }

        var text = new byte[reference.Bytes];
        var written = 0;
        // Ignore any pieces that were appended to a complete value.
        foreach (var piece in found.TakeWhile(piece => piece.Length <= text.Length - written))
        {
            piece.CopyTo(text, written);
            written += piece.Length;
        }

        return BodyReference.To(text).Hash == reference.Hash ? text : null;
    }

    /// <summary>Returns the value with all references resolved.</summary>
    /// <param name="runId">The run it belongs to.</param>
    /// <param name="value">The value, which may contain references.</param>
    /// <param name="name">The value's name in error messages, for example <c>input</c>.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <exception cref="BodyFault">A reference cannot be resolved, or the resolved values are too large in total.</exception>
    public async Task<JsonElement> WholeAsync(Guid runId, JsonElement value, string name, CancellationToken cancellationToken)
    {
        if (!BodyReference.IsIn(value))
        {
            return value;
        }

        var references = In(value, name).ToList();
        // The size of a part is unknown until it is read, so only references to whole values count here.
        Bounded(references.Where(reference => reference.At.Length == 0).Sum(reference => (long)reference.Bytes), name);
        var parts = new Dictionary<BodyReference, byte[]>();
        foreach (var body in references.Distinct().GroupBy(reference => reference with { At = "" }))
        {
            var text =
                await FindAsync(runId, body.Key, cancellationToken)
                ?? throw new BodyFault(
                    $"{name}: a part of {body.Key.Bytes:N0} bytes with the hash {body.Key.Hash} is not stored for this run."
                );
            foreach (var reference in body)
            {
                parts[reference] = reference.At.Length == 0 ? text : PartOf(text, reference.At, name);
            }

            Bounded(references.Where(parts.ContainsKey).Sum(reference => (long)parts[reference].Length), name);
        }

        return PlainJson.Written(writer => Write(writer, value, parts));
    }

    private static void Bounded(long bytes, string name)
    {
        if (bytes > BodyLimits.MaxTogether)
        {
            throw new BodyFault(
                $"{name}: including the outputs of other steps, it has {bytes:N0} bytes; {BodyLimits.MaxTogether:N0} are allowed. Select less with inputFrom, or let those steps return references."
            );
        }
    }

    private static IEnumerable<BodyReference> In(JsonElement value, string name)
    {
        if (value.ValueKind == JsonValueKind.Array)
        {
            return value.EnumerateArray().SelectMany(item => In(item, name));
        }

        if (value.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        var within = value
            .EnumerateObject()
            .Where(member => !member.NameEquals(BodyReference.Member))
            .SelectMany(member => In(member.Value, name));
        return !value.TryGetProperty(BodyReference.Member, out _) ? within
            : BodyReference.Of(value) is { } reference ? within.Prepend(reference)
            : throw new BodyFault(
                $"{name}: the member '{BodyReference.Member}' is reserved for references, and its value is not a valid reference."
            );
    }

    private static byte[] PartOf(byte[] text, string at, string name)
    {
        using var document = JsonDocument.Parse(text);
        return JsonPointer.Find(document.RootElement, at) is { } part
            ? JsonMarshal.GetRawUtf8Value(part).ToArray()
            : throw new BodyFault($"{name}: a part is taken from an earlier output, which has nothing at '{at}'.");
    }

    private static void Write(Utf8JsonWriter writer, JsonElement value, Dictionary<BodyReference, byte[]> parts)
    {
        if (!BodyReference.IsIn(value))
        {
            value.WriteTo(writer);
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            writer.WriteStartArray();
            foreach (var item in value.EnumerateArray())
            {
                Write(writer, item, parts);
            }

            writer.WriteEndArray();
        }
        else if (BodyReference.Of(value) is { } reference && value.EnumerateObject().Count() == 1)
        {
            writer.WriteRawValue(parts[reference], skipInputValidation: true);
        }
        else
        {
            writer.WriteStartObject();
            foreach (var member in value.EnumerateObject())
            {
                if (member.NameEquals(BodyReference.Member))
                {
                    WriteMembers(writer, parts[BodyReference.Of(value)!]);
                }
                else
                {
                    writer.WritePropertyName(member.Name);
                    Write(writer, member.Value, parts);
                }
            }

            writer.WriteEndObject();
        }
    }

    /// <summary>Writes the members of an externally stored object into the object that references it and later gained more members.</summary>
    private static void WriteMembers(Utf8JsonWriter writer, byte[] text)
    {
        using var document = JsonDocument.Parse(text);
        if (document.RootElement.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in document.RootElement.EnumerateObject())
            {
                member.WriteTo(writer);
            }
        }
    }
}

/// <summary>A value cannot be reassembled from its stored parts. The message is meant for users.</summary>
internal sealed class BodyFault(string message) : InvalidOperationException(message);
