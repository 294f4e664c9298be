using System.Text;

namespace Coordination.Store;

/// <summary>
/// Reads a whole text, or throws <see cref="FileTooLargeException"/>. It checks a file's length first, and then counts characters,
/// because a pipe or a device has no length and may never end.
/// </summary>
internal sealed class TextFile
{
    /// <summary>Refuses other encodings, whose letters would be lost without an error if they were read as UTF-8.</summary>
    public static readonly Encoding StrictUtf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly StringBuilder text = new();
    private readonly char[] block = new char[8_192];
    private readonly string name;
    private readonly int megabytes;

    private TextFile(TextReader reader, string name, int megabytes)
    {
        var length = reader is StreamReader { BaseStream: { CanSeek: true } stream } ? stream.Length : 0;
        this.name = name;
        this.megabytes = length > 0 ? megabytes : Math.Min(megabytes, FileLimits.Pipe);
        Check(length);
    }

    /// <summary>A byte order mark overrides the encoding, which is UTF-8 by default.</summary>
    public static string Read(string path, int megabytes, Encoding? encoding = null)
    {
        using var reader = Open(path, encoding ?? Encoding.UTF8);
        return Read(reader, path, megabytes);
    }

    /// <summary>Shares the file, because Windows would otherwise refuse one that a spreadsheet or an editor has open.</summary>
    public static StreamReader Open(string path, Encoding encoding) =>
        new(
            path,
            encoding,
            detectEncodingFromByteOrderMarks: true,
            new FileStreamOptions { Share = FileShare.ReadWrite | FileShare.Delete }
        );

    public static string Read(TextReader reader, string name, int megabytes)
    {
        var file = new TextFile(reader, name, megabytes);
        while (reader.Read(file.block) is > 0 and var count)
            file.Append(count);
        return file.text.ToString();
    }

    public static async Task<string> ReadAsync(TextReader reader, string name, int megabytes, CancellationToken cancellationToken)
    {
        var file = new TextFile(reader, name, megabytes);
        while (await reader.ReadAsync(file.block, cancellationToken).ConfigureAwait(false) is > 0 and var count)
            file.Append(count);
        return file.text.ToString();
    }

    public static string NotUtf8(string name, DecoderFallbackException fault) =>
        $"{name} is not in UTF-8: it has the byte 0x{Convert.ToHexString(fault.BytesUnknown ?? [])}. Save it as UTF-8.";

    private void Append(int count) => Check(text.Append(block, 0, count).Length);

    private void Check(long size)
    {
        if (size > megabytes * 1_048_576L)
            throw new FileTooLargeException(name, megabytes);
    }
}
