using System.Globalization;
using System.Text;

namespace System.Runtime.CompilerServices;

// Makes interpolated strings use the invariant culture, so that keys, SQL and recorded texts do not depend on the application's culture.
// Directory.Build.targets compiles this file into every .NET 11 project, and the compiler prefers a project's own type of this name to the runtime's.
// It has no XML comment, because ASP.NET Core's OpenAPI generator fails on a type that several assemblies document.
[InterpolatedStringHandler]
internal ref struct DefaultInterpolatedStringHandler
{
    private const int MaxSpareLength = 4096;

    [ThreadStatic]
    private static StringBuilder? spare;

    private readonly StringBuilder text;
    private StringBuilder.AppendInterpolatedStringHandler inner;

    public DefaultInterpolatedStringHandler(int literalLength, int formattedCount)
    {
        text = spare ?? new StringBuilder(literalLength + (16 * formattedCount));
        // A nested interpolation needs a builder of its own.
        spare = null;
        inner = new(literalLength, formattedCount, text, CultureInfo.InvariantCulture);
    }

    public void AppendLiteral(string value) => inner.AppendLiteral(value);

    public void AppendFormatted<T>(T value, int alignment = 0, string? format = null) => inner.AppendFormatted(value, alignment, format);

    public void AppendFormatted(string? value, int alignment = 0, string? format = null) =>
        inner.AppendFormatted(value.AsSpan(), alignment, format);

    public void AppendFormatted(scoped ReadOnlySpan<char> value, int alignment = 0, string? format = null) =>
        inner.AppendFormatted(value, alignment, format);

    public void AppendFormatted(object? value, int alignment = 0, string? format = null) => inner.AppendFormatted(value, alignment, format);

    public readonly string ToStringAndClear()
    {
        var result = text.ToString();
        if (result.Length <= MaxSpareLength)
        {
            spare = text.Clear();
        }

        return result;
    }
}
