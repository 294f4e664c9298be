using System.Text;

namespace Coordination.Host.CommandLine;

/// <summary>A text that a person hands over: a file, or standard input where its name is <c>-</c>. UTF-8, or UTF-16 with its mark; line ends as they are.</summary>
internal static class InputFile
{
    public static string NameOf(string file) => file == "-" ? "standard input" : file;

    /// <exception cref="CommandFailure">It cannot be read, is in another encoding, or is too large.</exception>
    public static async Task<string> ReadAsync(string file, Terminal terminal, int megabytes, CancellationToken cancellationToken)
    {
        if (file.Length == 0)
            throw new CommandFailure(ExitCode.Usage, "The file name is empty.");
        try
        {
            using var opened = file == "-" ? null : TextFile.Open(file, TextFile.StrictUtf8);
            return await TextFile.ReadAsync(opened ?? terminal.In, NameOf(file), megabytes, cancellationToken);
        }
        catch (FileTooLargeException large)
        {
            throw new CommandFailure(ExitCode.Usage, large.Message, inner: large);
        }
        catch (DecoderFallbackException foreign)
        {
            throw new CommandFailure(ExitCode.Usage, TextFile.NotUtf8(NameOf(file), foreign), inner: foreign);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{NameOf(file)} cannot be read: {exception.Message}", inner: exception);
        }
    }
}
