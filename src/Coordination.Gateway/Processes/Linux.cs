using System.Globalization;
using System.Runtime.InteropServices;

namespace Coordination.Gateway;

/// <summary>The system calls for process trees that .NET does not offer.</summary>
internal static class Linux
{
    private const int KillSignal = 9;
    private const int NoHang = 1;
    private const int SetChildSubreaper = 36;
    private const int SetDescriptorFlags = 2;
    private const int CloseOnExec = 1;
    private const int StandardInput = 0;
    private const int MaxTerminalSettingsBytes = 256;

    /// <summary>Makes this process the leader of a new session and process group, and the parent of its orphaned descendants.</summary>
    public static void BecomeSubreaper()
    {
        _ = setsid();
        _ = prctl(SetChildSubreaper, 1, 0, 0, 0);
    }

    public static void HideFromChildren(string descriptor) =>
        _ = fcntl(int.Parse(descriptor, CultureInfo.InvariantCulture), SetDescriptorFlags, CloseOnExec);

    /// <summary>Returns false if the process is gone, or belongs to another user.</summary>
    public static bool Kill(int process) => kill(process, KillSignal) == 0;

    public static void KillGroup(int leader) => _ = kill(-leader, KillSignal);

    /// <summary>Removes a child from the process table, if it has exited.</summary>
    public static void Reap(int child) => _ = waitpid(child, 0, NoHang);

    /// <summary>Returns what restores the terminal's present settings; null if the standard input is no terminal.</summary>
    public static Action? SaveTerminal()
    {
        var settings = new byte[MaxTerminalSettingsBytes];
        return tcgetattr(StandardInput, settings) == 0 ? () => _ = tcsetattr(StandardInput, 0, settings) : null;
    }

    /// <summary>Lists the children of this process, including those that have exited and are not reaped.</summary>
    public static List<int> Children() =>
        [
            .. Directory
                .EnumerateDirectories("/proc")
                .Select(folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id) ? id : 0)
                .Where(id => id > 0 && ParentOf(id) == Environment.ProcessId),
        ];

    private static int? ParentOf(int process)
    {
        try
        {
            // The fields are id, name in parentheses, state and parent. The name may contain anything.
            var status = File.ReadAllText($"/proc/{process}/stat");
            return status[(status.LastIndexOf(')') + 1)..].Split(' ') is [_, _, var parent, ..]
                ? int.Parse(parent, CultureInfo.InvariantCulture)
                : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [DllImport("libc")]
    private static extern int setsid();

    [DllImport("libc")]
    private static extern int tcgetattr(int descriptor, [Out] byte[] settings);

    [DllImport("libc")]
    private static extern int tcsetattr(int descriptor, int when, byte[] settings);

    [DllImport("libc")]
    private static extern int prctl(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [DllImport("libc")]
    private static extern int fcntl(int descriptor, int command, int value);

    [DllImport("libc")]
    private static extern int kill(int process, int signal);

    [DllImport("libc")]
    private static extern int waitpid(int process, nint status, int options);
}
