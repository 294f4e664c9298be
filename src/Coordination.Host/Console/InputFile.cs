using System.Text;

namespace Coordination.Host.CommandLine;

/// <summary>A text that a person hands over: a file, or standard input where its name is <c>-</c>. UTF-8, or UTF-16 with its mark; line ends as they are.</summary>
internal static class InputFile
{
    /// <summary>Other encodings are refused: read as UTF-8 their letters would be lost without a word.</summary>
    public static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string NameOf(string file) => file == "-" ? "standard input" : file;

    /// <exception cref="CommandFailure">It cannot be read, or is in another encoding.</exception>
    public static Task<string> ReadAsync(string file, Terminal terminal, CancellationToken cancellationToken) =>
        ReadAsync(file, terminal, mostMegabytes: null, cancellationToken);

    /// <exception cref="CommandFailure">It cannot be read, is in another encoding, or is too large.</exception>
    public static async Task<string> ReadAsync(string file, Terminal terminal, int? mostMegabytes, CancellationToken cancellationToken)
    {
        if (file.Length == 0)
            throw new CommandFailure(ExitCode.Usage, "The file name is empty.");
        try
        {
            using var opened = file == "-" ? null : new StreamReader(file, Utf8);
            CheckSize(opened?.BaseStream is { CanSeek: true } stream ? stream.Length : 0);
            // A pipe has no length, and may never end.
            var (text, block) = (new StringBuilder(), new char[32_768]);
            while (await (opened ?? terminal.In).ReadAsync(block, cancellationToken) is > 0 and var read)
                CheckSize(text.Append(block, 0, read).Length);
            return text.ToString();
        }
        catch (DecoderFallbackException foreign)
        {
            throw new CommandFailure(ExitCode.Usage, Foreign(file, foreign), inner: foreign);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{NameOf(file)} cannot be read: {exception.Message}", inner: exception);
        }

        void CheckSize(long size)
        {
            if (size > mostMegabytes * 1_048_576L)
                throw new CommandFailure(ExitCode.Usage, $"{NameOf(file)} is larger than the limit of {mostMegabytes} MB.");
        }
    }

    public static string Foreign(string file, DecoderFallbackException fault) =>
        $"{NameOf(file)} is not in UTF-8: it has the byte 0x{Convert.ToHexString(fault.BytesUnknown ?? [])}. Save it as UTF-8.";
}
