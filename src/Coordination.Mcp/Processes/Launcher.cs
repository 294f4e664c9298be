using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Coordination.Mcp;

/// <summary>Finds and starts a program as a shell does, but leaves its arguments as they are.</summary>
internal static class Launcher
{
    private const string LineVariable = "COORDINATION_BATCH_COMMAND";
    private static readonly string[] BatchExtensions = [".cmd", ".bat"];
    private static readonly string[] WindowsExtensions = [".exe", ".com", .. BatchExtensions];

    /// <summary>A path is relative to the folder, and a bare name is searched in PATH. Returns null if there is no such file.</summary>
    public static string? Find(string program, string folder)
    {
        // On Windows, the file "npm" beside "npm.cmd" is a script for a POSIX shell.
        string[] extensions = OperatingSystem.IsWindows() && !HasExtension(program, WindowsExtensions) ? WindowsExtensions : [""];
        var folders =
            Path.GetFileName(program) != program
                ? [folder]
                : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return folders
            .Select(one => OperatingSystem.IsWindows() ? one.Trim('"') : one)
            .SelectMany(one => extensions.Select(extension => Path.Combine(folder, one, program + extension)))
            .FirstOrDefault(File.Exists);
    }

    /// <summary>
    /// Windows would pass a batch file's arguments to <c>cmd</c> unquoted, which interprets <c>&amp;</c>, <c>^</c> and <c>%</c>. So the quoted line goes
    /// through a variable, whose value <c>cmd</c> does not expand again. Call this after the environment is complete.
    /// </summary>
    /// <exception cref="Win32Exception">An argument has a line break, which would end the command.</exception>
    public static void WrapBatchFile(ProcessStartInfo start)
    {
        if (!OperatingSystem.IsWindows() || !HasExtension(start.FileName, BatchExtensions))
        {
            return;
        }

        if (start.ArgumentList.Any(argument => argument.ContainsAny('\r', '\n')))
        {
            throw new Win32Exception(0, "It is a batch file, whose arguments cannot contain a line break.");
        }

        start.Environment[LineVariable] = string.Join(' ', start.ArgumentList.Prepend(Path.GetFullPath(start.FileName)).Select(BatchWord));
        start.ArgumentList.Clear();
        (start.FileName, start.Arguments) = (Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /v:off /s /c \"%{LineVariable}%\"");
    }

    private static bool HasExtension(string file, string[] extensions) =>
        extensions.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase);

    /// <summary>Doubles each quote, because <c>cmd</c> knows no escape for it, and the backslashes before a quote, as the C runtime expects.</summary>
    private static string BatchWord(string argument)
    {
        // A batch file may compare %1 with a word, which quotes would break.
        if (argument.Length > 0 && argument.All(c => char.IsAsciiLetterOrDigit(c) || @"-_./\:@+".Contains(c, StringComparison.Ordinal)))
        {
            return argument;
        }

        var (word, backslashes) = (new StringBuilder("\""), 0);
        foreach (var c in argument)
        {
            _ = c == '"' ? word.Append('\\', backslashes).Append("\"\"") : word.Append(c);
            backslashes = c == '\\' ? backslashes + 1 : 0;
        }

        return word.Append('\\', backslashes).Append('"').ToString();
    }
}
