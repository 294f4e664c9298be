using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Coordination.Gateway;

/// <summary>Finds the processes that a guard's program has left.</summary>
internal static class Descendants
{
    /// <summary>Lists the children of this process on Linux, including those that have exited and are not reaped.</summary>
    public static List<int> Children() =>
        [
            .. Directory
                .EnumerateDirectories("/proc")
                .Select(folder => Number(Path.GetFileName(folder)))
                .Where(id => id > 0 && ParentOf(id) == Environment.ProcessId),
        ];

    /// <summary>
    /// Without a subreaper, an orphan has no link to this process. So this lists the members of its process group, the processes that have inherited
    /// a variable, and the descendants of both. Returns null if <c>ps</c> does not work.
    /// </summary>
    public static List<int>? Marked(string variable)
    {
        try
        {
            // macOS and Linux both understand these options, and "e" appends each environment to its command.
            string[] arguments = ["axeww", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "stat=", "-o", "command="];
            var start = new ProcessStartInfo("/bin/ps", arguments)
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            var table = Process.RunAndCaptureText(start, TimeSpan.FromSeconds(30));
            return table.ExitStatus.ExitCode == 0 ? [.. Select(table.StandardOutput, variable).Except([table.ProcessId])] : null;
        }
        catch (Exception error) when (error is Win32Exception or TimeoutException)
        {
            return null;
        }
    }

    private static IEnumerable<int> Select(string table, string variable)
    {
        var living = (
            from line in table.Split('\n')
            let fields = line.Split(' ', 5, StringSplitOptions.RemoveEmptyEntries)
            where fields is [_, _, _, [not 'Z', ..], _] && Number(fields[0]) > 0
            let isMarked = Number(fields[2]) == Environment.ProcessId || fields[4].Contains($"{variable}=", StringComparison.Ordinal)
            select (Id: Number(fields[0]), Parent: Number(fields[1]), IsMarked: isMarked)
        ).ToList();
        var children = living.Where(process => !process.IsMarked).ToLookup(process => process.Parent, process => process.Id);
        var found = living.Where(process => process.IsMarked).Select(process => process.Id).ToList();
        for (var next = 0; next < found.Count; next++)
        {
            found.AddRange(children[found[next]]);
        }

        return found.Except([Environment.ProcessId]);
    }

    private static int? ParentOf(int process)
    {
        try
        {
            // The fields are id, name in parentheses, state and parent. The name may contain anything.
            var status = File.ReadAllText($"/proc/{process}/stat");
            return status[(status.LastIndexOf(')') + 1)..].Split(' ') is [_, _, var parent, ..] ? Number(parent) : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static int Number(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
