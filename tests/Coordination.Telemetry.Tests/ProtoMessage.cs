using System.Text;

namespace Coordination.Telemetry.Tests;

/// <summary>A Protocol Buffers message, read without its schema. Callers name fields by number.</summary>
internal sealed class ProtoMessage
{
    private readonly List<(int Field, long Number, byte[] Bytes)> fields = [];

    public ProtoMessage(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        while (reader.BaseStream.Position < bytes.Length)
        {
            var tag = reader.Read7BitEncodedInt();
            fields.Add(
                (tag & 7) switch
                {
                    0 => (tag >> 3, reader.Read7BitEncodedInt64(), []),
                    1 => (tag >> 3, reader.ReadInt64(), []),
                    2 => (tag >> 3, 0, reader.ReadBytes(reader.Read7BitEncodedInt())),
                    5 => (tag >> 3, reader.ReadInt32(), []),
                    _ => throw new InvalidDataException($"Unknown wire type in tag {tag}."),
                }
            );
        }
    }

    public IEnumerable<ProtoMessage> All(int field) => fields.Where(one => one.Field == field).Select(one => new ProtoMessage(one.Bytes));

    public ProtoMessage One(int field) => new(Bytes(field));

    public long Number(int field) => fields.Find(one => one.Field == field).Number;

    public string Text(int field) => Encoding.UTF8.GetString(Bytes(field));

    public string Hex(int field) => Convert.ToHexStringLower(Bytes(field));

    /// <summary>Reads a list of OTLP's <c>KeyValue</c>.</summary>
    public Dictionary<string, object> Attributes(int field) =>
        All(field)
            .DistinctBy(pair => pair.Text(1))
            .ToDictionary(pair => pair.Text(1), pair => pair.One(2).AnyValue(), StringComparer.Ordinal);

    private object AnyValue() =>
        fields.FirstOrDefault().Field switch
        {
            2 => Number(2) != 0,
            3 => Number(3),
            4 => BitConverter.Int64BitsToDouble(Number(4)),
            5 => One(5).All(1).Select(item => item.AnyValue()).ToArray(),
            _ => Text(1),
        };

    private byte[] Bytes(int field) => fields.Find(one => one.Field == field).Bytes ?? [];
}
