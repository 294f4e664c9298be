using System.Data.Common;
using System.Text.Json;

namespace Coordination.Persistence;

/// <summary>The current row of a query. Columns are read by name, so an expression needs an alias. A method without <c>OrNull</c> throws for a null.</summary>
internal readonly struct Row(SqlDialect dialect, DbDataReader reader)
{
    public bool IsNull(string column) => reader.IsDBNull(At(column));

    public string Text(string column) => reader.GetString(At(column));

    public string? TextOrNull(string column) => IsNull(column) ? null : Text(column);

    public int Int(string column) => reader.GetInt32(At(column));

    public int? IntOrNull(string column) => IsNull(column) ? null : Int(column);

    public long Long(string column) => reader.GetInt64(At(column));

    public long? LongOrNull(string column) => IsNull(column) ? null : Long(column);

    public double Real(string column) => reader.GetDouble(At(column));

    public bool Bool(string column) => reader.GetBoolean(At(column));

    public bool? BoolOrNull(string column) => IsNull(column) ? null : Bool(column);

    public Guid Id(string column) => dialect.ReadGuid(reader, At(column));

    public Guid? IdOrNull(string column) => IsNull(column) ? null : Id(column);

    public DateTimeOffset Time(string column) => dialect.ReadTime(reader, At(column));

    public DateTimeOffset? TimeOrNull(string column) => IsNull(column) ? null : Time(column);

    public byte[] Bytes(string column) => reader.GetFieldValue<byte[]>(At(column));

    public byte[]? BytesOrNull(string column) => IsNull(column) ? null : Bytes(column);

    public JsonElement? JsonOrNull(string column) => IsNull(column) ? null : JsonSerializer.Deserialize<JsonElement>(Text(column));

    /// <summary>Reads a JSON array of texts. A null is an empty array.</summary>
    public IReadOnlyList<string> Texts(string column) => IsNull(column) ? [] : JsonSerializer.Deserialize<List<string>>(Text(column)) ?? [];

    private int At(string column) => reader.GetOrdinal(column);
}
