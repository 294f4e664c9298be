using System.Globalization;
using System.Runtime.InteropServices;

namespace Coordination.Gateway;

/// <summary>The system calls for process trees that .NET does not offer. On Apple silicon, .NET cannot pass variadic arguments.</summary>
internal static class Unix
{
    private const int KillSignal = 9;
    private const int NoHang = 1;
    private const int SetChildSubreaper = 36;
    private const int StandardInput = 0;
    private const int MaxTerminalSettingsBytes = 256;

    /// <summary><c>FIOCLEX</c>.</summary>
    private static readonly nuint CloseOnExec = OperatingSystem.IsLinux() ? 0x5451u : 0x20006601u;

    /// <summary>Makes this process the leader of a new session and process group.</summary>
    public static void StartSession() => _ = setsid();

    /// <summary>Makes this process the parent of its orphaned descendants. macOS and some emulators of Linux cannot do that.</summary>
    public static bool TryBecomeSubreaper() => OperatingSystem.IsLinux() && prctl(SetChildSubreaper, 1, 0, 0, 0) == 0;

    public static void HideFromChildren(string descriptor) => _ = ioctl(int.Parse(descriptor, CultureInfo.InvariantCulture), CloseOnExec);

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

    [DllImport("libc")]
    private static extern int setsid();

    [DllImport("libc")]
    private static extern int tcgetattr(int descriptor, [Out] byte[] settings);

    [DllImport("libc")]
    private static extern int tcsetattr(int descriptor, int when, byte[] settings);

    [DllImport("libc")]
    private static extern int prctl(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [DllImport("libc")]
    private static extern int ioctl(int descriptor, nuint request);

    [DllImport("libc")]
    private static extern int kill(int process, int signal);

    [DllImport("libc")]
    private static extern int waitpid(int process, nint status, int options);
}
