using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Coordination.Bench.Workloads;

/// <summary>Processes with the runtime's default settings, their descendants, and a temporary folder for their files.</summary>
internal sealed class Processes : IAsyncDisposable
{
    public static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);

    /// <summary>Where <c>bench/run.sh</c> puts the programs in Python and TypeScript, below their packages.</summary>
    private static readonly string Programs = Path.Combine(AppContext.BaseDirectory, "others", "workloads");

    /// <summary>Variables that would tune or configure a measured process.</summary>
    private static readonly string[] Tuning =
    [
        "DOTNET_Tiered",
        "DOTNET_TC_",
        "DOTNET_GC",
        "DOTNET_ThreadPool",
        "DOTNET_EnableWriteXorExecute",
        "COORDINATION_",
    ];

    private readonly List<Process> started = [];
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-workload-");

    /// <summary>The variables that each later process gets.</summary>
    public Dictionary<string, string> Variables { get; } =
        new(StringComparer.Ordinal)
        {
            ["NODE_ENV"] = "production",
            // A process of .NET that is killed would leave the sockets of its diagnostics behind.
            ["DOTNET_EnableDiagnostics"] = "0",
            // The compiler's thread must not end when it is idle, because its CPU time is subtracted.
            ["DOTNET_TC_BackgroundWorkerTimeoutMs"] = "7FFFFFFF",
        };

    public IEnumerable<int> Descendants => started.SelectMany(process => DescendantsOf(process.Id));

    public string PathOf(string file) => Path.Combine(folder.FullName, file);

    public Process Start(string[] command)
    {
        var info = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = Programs,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in info.Environment.Keys.ToArray())
        {
            if (Tuning.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
                info.Environment.Remove(name);
        }
        foreach (var (name, value) in Variables)
            info.Environment[name] = value;
        var process = Process.Start(info)!;
        started.Add(process);
        _ = ShowWarningsAsync(process.StandardError);
        return process;
    }

    /// <summary>Passes a process's log on to standard error, without the lines that report ordinary work.</summary>
    public static async Task ShowWarningsAsync(StreamReader log)
    {
        while (await log.ReadLineAsync() is { } line)
        {
            if (!line.Contains("\"level\":\"information\"", StringComparison.Ordinal))
                await Console.Error.WriteLineAsync(line);
        }
    }

    /// <summary>Starts a program, and waits until it prints <c>ready</c>.</summary>
    public async Task<Process> StartReadyAsync(string[] command, CancellationToken ct)
    {
        var process = Start(command);
        while (await process.StandardOutput.ReadLineAsync(ct).AsTask().WaitAsync(StartLimit, ct) is { } line)
        {
            if (line == "ready")
                return process;
        }
        throw new InvalidOperationException($"{string.Join(' ', command)} ended before it was ready.");
    }

    /// <summary>The CPU time of all of them, without .NET's background compiler, which a process that runs for hours no longer needs.</summary>
    public double CpuSeconds() => started.Select(process => process.Id).Concat(Descendants).Sum(id => Clock(id) - CompilerSeconds(id));

    public async ValueTask DisposeAsync()
    {
        foreach (var process in started)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }
        folder.Delete(recursive: true);
    }

    private static IEnumerable<int> DescendantsOf(int process) =>
        Directory
            .EnumerateDirectories($"/proc/{process}/task")
            .SelectMany(thread => Read(thread, "children").Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(child => int.Parse(child, CultureInfo.InvariantCulture))
            .SelectMany(child => DescendantsOf(child).Prepend(child));

    private static double CompilerSeconds(int process) =>
        Directory
            .EnumerateDirectories($"/proc/{process}/task")
            .Where(thread => Read(thread, "comm").StartsWith(".NET Tiered", StringComparison.Ordinal))
            .Sum(thread => long.Parse(Read(thread, "schedstat").Split(' ')[0], CultureInfo.InvariantCulture) / 1e9);

    private static string Read(string thread, string file)
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, file));
        }
        catch (IOException) when (!Directory.Exists(thread))
        {
            return "";
        }
    }

    /// <summary>Reads the process's CPU clock, because the 10 ms ticks of /proc are too coarse for a resumption.</summary>
    private static double Clock(int process) =>
        ClockOf(process, out var clock) == 0 && ReadClock(clock, out var time) == 0
            ? time.Seconds + (time.Nanoseconds / 1e9)
            : throw new InvalidOperationException($"The process {process} has ended.");

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static extern int ClockOf(int process, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ReadClock(int clock, out ClockTime time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ClockTime(long Seconds, long Nanoseconds);
}
