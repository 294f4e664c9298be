using System.Text;

namespace Coordination.Host.CommandLine;

/// <summary>A text that a person hands over: a file, or standard input where its name is <c>-</c>. UTF-8, or UTF-16 with its mark; line ends as they are.</summary>
internal static class InputFile
{
    /// <summary>Other encodings are refused: read as UTF-8 their letters would be lost without a word.</summary>
    public static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string NameOf(string file) => file == "-" ? "standard input" : file;

    /// <exception cref="CommandFailure">It cannot be read, is in another encoding, or is too large.</exception>
    public static async Task<string> ReadAsync(string file, Terminal terminal, int megabytes, CancellationToken cancellationToken)
    {
        if (file.Length == 0)
            throw new CommandFailure(ExitCode.Usage, "The file name is empty.");
        try
        {
            using var opened = file == "-" ? null : new StreamReader(file, Utf8);
            return await TextFile.ReadAsync(opened ?? terminal.In, NameOf(file), megabytes, cancellationToken);
        }
        catch (FileTooLargeException large)
        {
            throw new CommandFailure(ExitCode.Usage, large.Message, inner: large);
        }
        catch (DecoderFallbackException foreign)
        {
            throw new CommandFailure(ExitCode.Usage, Foreign(file, foreign), inner: foreign);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{NameOf(file)} cannot be read: {exception.Message}", inner: exception);
        }
    }

    public static string Foreign(string file, DecoderFallbackException fault) =>
        $"{NameOf(file)} is not in UTF-8: it has the byte 0x{Convert.ToHexString(fault.BytesUnknown ?? [])}. Save it as UTF-8.";
}
