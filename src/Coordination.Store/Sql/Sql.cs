using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Persistence;

/// <summary>
/// A statement or a part of one, written as an interpolated string. Every value becomes a typed parameter, and another <see cref="Sql"/> becomes text.
/// Tables are written as <c>coordination.name</c> for both databases. The same code gives the same text for all values.
/// <list type="table">
/// <item><term><c>run_id = {runId}</c></term><description>a parameter of the value's static type</description></item>
/// <item><term><c>run_id {runIds:in}</c></term><description>a test against an array of any length</description></item>
/// <item><term><c>FROM {runIds:keys} AS k</c></term><description>a table of ids, with the column <c>id</c></description></item>
/// <item><term><c>{text:json}</c></term><description>a value for a JSON column</description></item>
/// <item><term><c>{delay:fromNow}</c></term><description>the database's clock plus a duration, which may be negative</description></item>
/// <item><term><c>LIMIT {count:literal}</c></term><description>a number as text, where the planner must see it</description></item>
/// </list>
/// </summary>
[InterpolatedStringHandler]
internal sealed partial class Sql
{
    public static readonly Sql Empty = new(0, 0);

    /// <inheritdoc cref="SqlDialect.Now"/>
    public static readonly Sql Now = Of(dialect => dialect.Now);

    /// <inheritdoc cref="SqlDialect.ForUpdate"/>
    public static readonly Sql ForUpdate = Of(dialect => dialect.ForUpdate);

    /// <inheritdoc cref="SqlDialect.ForUpdateSkipLocked"/>
    public static readonly Sql ForUpdateSkipLocked = Of(dialect => dialect.ForUpdateSkipLocked);

    /// <inheritdoc cref="SqlDialect.ForShare"/>
    public static readonly Sql ForShare = Of(dialect => dialect.ForShare);

    private readonly List<Part> parts;

    public Sql(int literalLength, int formattedCount) => parts = new(literalLength == 0 ? formattedCount : 2 * formattedCount + 1);

    /// <summary>Takes text that the program has built, such as a column's name. It must never contain a user's text.</summary>
    public static Sql Raw(string text) => Of(_ => text);

    /// <summary>Takes text that depends on the database.</summary>
    public static Sql Of(Func<SqlDialect, string> text) => new(0, 1) { parts = { new Part((dialect, _) => text(dialect)) } };

    /// <summary>Takes text that depends on the database and refers to an id. The function receives the name of the id's parameter.</summary>
    public static Sql Of(Func<SqlDialect, string, string> text, Guid id) => new(0, 1) { parts = { new Part(text, ColumnKind.Uuid, id) } };

    public static Sql Join(string separator, IEnumerable<Sql> items)
    {
        var joined = new Sql(0, 0);
        foreach (var (index, item) in items.Index())
        {
            joined.AppendLiteral(index == 0 ? "" : separator);
            joined.AppendFormatted(item);
        }

        return joined;
    }

    /// <summary>Returns the part if the condition holds, and otherwise nothing.</summary>
    public static Sql If(bool condition, Sql part) => condition ? part : Empty;

    /// <summary>Builds the statement. A part that occurs twice shares its parameters.</summary>
    public Statement For(SqlDialect dialect)
    {
        var (text, names) = (new StringBuilder(), new Dictionary<Part, string>(ReferenceEqualityComparer.Instance));
        List<StatementParameter> parameters = [];
        foreach (var part in parts)
        {
            if (part.Kind is { } kind && names.TryAdd(part, $"p{names.Count}"))
            {
                parameters.Add(new(names[part], part.Value, kind));
            }

            text.Append(part.Write(dialect, part.Kind is null ? "" : $"@{names[part]}"));
        }

        return new Statement(text.ToString(), [.. parameters]);
    }

    /// <summary>Throws, because an ordinary interpolated string would lose the parameters.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1065", Justification = "No text would be right.")]
    public override string ToString() => throw new InvalidOperationException("A statement's part belongs in another Sql, not in a string.");

    public void AppendLiteral(string text) =>
        parts.Add(new Part((dialect, _) => dialect.Table("") is "" ? Schema().Replace(text, "") : text));

    public void AppendFormatted(Sql part) => parts.AddRange(part.parts);

    public void AppendFormatted(string? value) => Add(value, ColumnKind.Text);

    public void AppendFormatted(Guid? value) => Add(value, ColumnKind.Uuid);

    public void AppendFormatted(int? value) => Add(value, ColumnKind.Int32);

    public void AppendFormatted(long? value) => Add(value, ColumnKind.Int64);

    public void AppendFormatted(double? value) => Add(value, ColumnKind.Real);

    public void AppendFormatted(bool? value) => Add(value, ColumnKind.Bool);

    public void AppendFormatted(byte[]? value) => Add(value, ColumnKind.Bytes);

    public void AppendFormatted(DateTimeOffset? value) => Add(value, ColumnKind.Time);

    public void AppendFormatted(string? value, string format) =>
        Add(value, ColumnKind.Json, Expect(format, "json", (dialect, name) => dialect.Json(name)));

    public void AppendFormatted(long value, string format) => parts.Add(new Part(Expect(format, "literal", (_, _) => $"{value}")));

    public void AppendFormatted(TimeSpan value, string format) =>
        Add((long)value.TotalMilliseconds, ColumnKind.Int64, Expect(format, "fromNow", (dialect, name) => dialect.NowPlus(name)));

    public void AppendFormatted(IEnumerable<string> values, string? format = null) => AddArray(values.ToArray(), ColumnKind.Text, format);

    public void AppendFormatted(IEnumerable<Guid> values, string? format = null) => AddArray(values.ToArray(), ColumnKind.Uuid, format);

    public void AppendFormatted(IEnumerable<long> values, string? format = null) => AddArray(values.ToArray(), ColumnKind.Int64, format);

    public void AppendFormatted(byte[][] values) => Add(values, ColumnKind.Bytes);

    private static Func<SqlDialect, string, string> Expect(string format, string expected, Func<SqlDialect, string, string> write) =>
        format == expected ? write : throw new ArgumentException($"This type has only the format '{expected}'.", nameof(format));

    private void AddArray(Array values, ColumnKind kind, string? format) =>
        Add(
            values,
            kind,
            format switch
            {
                null => null,
                "keys" when kind == ColumnKind.Uuid => (dialect, name) => dialect.Keys(name),
                _ => Expect(format, "in", (dialect, name) => dialect.AnyOf("", name).TrimStart()),
            }
        );

    private void Add(object? value, ColumnKind kind, Func<SqlDialect, string, string>? write = null) =>
        parts.Add(new Part(write ?? ((_, name) => name), kind, value));

    /// <summary>The schema's name before a table, but not at the start of a text literal.</summary>
    [GeneratedRegex(@"(?<![\w'])coordination\.", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Schema();

    /// <param name="Write">Returns the text, given the dialect and the parameter's name.</param>
    /// <param name="Kind">The parameter's type; null for plain text.</param>
    /// <param name="Value">The parameter's value.</param>
    private sealed record Part(Func<SqlDialect, string, string> Write, ColumnKind? Kind = null, object? Value = null);
}
