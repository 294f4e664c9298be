using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The rows of <c>shared_record</c>, one for each version. A writer must have serialized the name with the host's grants.</summary>
internal static class RecordTable
{
    /// <summary>Reads a row of the view <c>coord_v1_records</c>, with all its columns.</summary>
    public static RecordVersion Read(Row row) =>
        new()
        {
            Name = row.Text("name"),
            Version = row.Long("version"),
            Value = Parse(row.Text("value")),
            RunId = row.IdOrNull("run_id"),
            StepId = row.TextOrNull("step_id"),
            WrittenBy = row.Text("written_by"),
            WrittenAt = row.Time("written_at"),
        };

    public static string TextOf(JsonElement value) => JsonSerializer.Serialize(value, ContractJson.Options);

    // A team can store any JSON text through the database function, however deep.
    public static JsonElement Parse(string text) =>
        JsonElement.Parse(text, new JsonDocumentOptions { MaxDepth = LockNames.MaxRecordBytes });

    /// <summary>Returns why no message can carry the value, or null if one can.</summary>
    public static string? Fault(string name, JsonElement value)
    {
        try
        {
            var text = JsonSerializer.SerializeToUtf8Bytes(value, ContractJson.Options);
            using var _ = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = MaxDepth, AllowDuplicateProperties = false });
            return text.Length <= LockNames.MaxRecordBytes
                ? null
                : $"the record {LockNames.Quoted(name)} has {text.Length} bytes as escaped JSON; at most {LockNames.MaxRecordBytes} are allowed: store a reference instead";
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            return $"the record {LockNames.Quoted(name)} must be nested at most {MaxDepth} levels deep, with unique members and whole characters ({Text.Bounded(error.Message, 200)})";
        }
    }

    /// <summary>Returns why one step cannot have these records together, or null if it can.</summary>
    public static string? Fault(IEnumerable<(string Name, JsonElement? Value)> records)
    {
        var bytes = 0;
        foreach (var (name, value) in records)
        {
            if (value is { } set && Fault(name, set) is { } fault)
            {
                return fault;
            }

            bytes += JsonSize.AsSent(value);
        }

        return bytes <= LockNames.MaxRecordBytes
            ? null
            : $"the step's records have {bytes} bytes together; at most {LockNames.MaxRecordBytes} are allowed: name fewer records, or store references in them";
    }

    /// <summary>A command has its records three levels deep.</summary>
    private const int MaxDepth = 24;

    /// <summary>Adds a version to the unit of work.</summary>
    public static void Write(IUnitOfWork work, string tenant, RecordVersion record)
    {
        var (value, previous) = (TextOf(record.Value), record.Version - 1);
        work.Execute(
            $"UPDATE coordination.shared_record SET replaced_at = {Sql.Now} WHERE tenant = {tenant} AND name = {record.Name} AND version = {previous}"
        );
        work.Execute(
            $"""
            INSERT INTO coordination.shared_record (tenant, name, version, value, run_id, step_id, written_by, written_at)
            VALUES ({tenant}, {record.Name}, {record.Version}, {value}, {record.RunId}, {record.StepId}, {record.WrittenBy}, {Sql.Now})
            """
        );
    }
}
