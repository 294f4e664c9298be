namespace Coordination.Host.CommandLine;

/// <summary>A file with one secret, which a command reads once.</summary>
internal static class PasswordFile
{
    /// <param name="file">Its path.</param>
    /// <param name="secret">What it holds, such as "broker password".</param>
    /// <exception cref="CommandFailure">The file is missing, is empty or has several lines.</exception>
    public static string Read(string file, string secret)
    {
        try
        {
            return SecretFile.Read(file) switch
            {
                "" => throw new CommandFailure(ExitCode.Usage, $"{file} is empty: it must contain the {secret}."),
                var text when text.Contains('\n', StringComparison.Ordinal) => throw new CommandFailure(
                    ExitCode.Usage,
                    $"{file} has several lines: it must contain only the {secret}."
                ),
                var text => text,
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{file} cannot be read: {error.Message}", inner: error);
        }
    }
}
