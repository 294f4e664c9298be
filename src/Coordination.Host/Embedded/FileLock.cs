using Coordination.Host.CommandLine;
using Coordination.Host.Settings;

namespace Coordination.Host.Serving;

/// <summary>Keeps a second <c>dev</c> or <c>serve</c> off a file. At its start, it would release the claims of the first, whose calls may be acting.</summary>
internal static class FileLock
{
    /// <summary>Creates the file's folder, and returns the lock. The system releases it when the process dies.</summary>
    /// <exception cref="CommandFailure">The file is in use, or its folder cannot be written.</exception>
    public static FileStream Take(string file)
    {
        if (Directory.Exists(file))
            throw new CommandFailure(ExitCode.Usage, $"{file} is a folder. Give --database a file.");
        var (folder, lockFile) = (new FileInfo(file).Directory!, $"{file}.dev-lock");
        try
        {
            if (!folder.Exists)
            {
                folder.Create();
                if (folder.Name == Path.GetDirectoryName(DatabaseFile.OfDev))
                    File.WriteAllText(Path.Combine(folder.FullName, ".gitignore"), "*\n");
            }
            return new FileStream(lockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException error) when (File.Exists(lockFile))
        {
            throw new CommandFailure(
                ExitCode.Failed,
                $"Another `coordination dev` is using {file}, or a `coordination serve`. Stop it, or give another file with --database.",
                inner: error
            );
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Failed, $"{file} cannot be created. {error.Message}", inner: error);
        }
    }
}
