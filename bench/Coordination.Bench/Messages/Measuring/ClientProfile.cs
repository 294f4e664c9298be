using System.Diagnostics;
using System.Globalization;

namespace Coordination.Bench.Messages.Measuring;

/// <summary>
/// Where a contender's processor time goes: 1. Linux' perf samples its stacks during a window; 2. each sample belongs to the
/// innermost library on its stack; what only sockets, queues and the thread pool are seen in belongs to them.
/// </summary>
internal sealed class ClientProfile : IDisposable
{
    private const int SamplesPerSecond = 1_999;
    private readonly Process perf;
    private readonly string file;

    private ClientProfile(Process perf, string file)
    {
        this.perf = perf;
        this.file = file;
    }

    /// <summary>What the contender needs, so that perf can read its stacks.</summary>
    public static IReadOnlyDictionary<string, string> Environment { get; } =
        new Dictionary<string, string>(StringComparer.Ordinal) { ["DOTNET_PerfMapEnabled"] = "1", ["DOTNET_EnableWriteXorExecute"] = "0" };

    public static ClientProfile Start(int process, TimeSpan window)
    {
        var output = Path.GetTempFileName();
        string[] arguments =
        [
            "record",
            "--quiet",
            "--event=cpu-clock",
            $"--freq={SamplesPerSecond}",
            "--call-graph=fp",
            $"--pid={process}",
            $"--output={output}",
        ];
        string[] whileSleeping = ["--", "sleep", window.TotalSeconds.ToString(CultureInfo.InvariantCulture)];
        return new ClientProfile(Run([.. arguments, .. whileSleeping]), output);
    }

    /// <summary>Milliseconds by area and by method; call it after the window.</summary>
    public async Task<ClientTime> EndAsync(CancellationToken ct)
    {
        await perf.StandardOutput.ReadToEndAsync(ct);
        await perf.WaitForExitAsync(ct);
        using var script = Run(["script", $"--input={file}", "--fields=ip,sym,dso"]);
        var (areas, methods) = (
            new Dictionary<string, double>(StringComparer.Ordinal),
            new Dictionary<string, double>(StringComparer.Ordinal)
        );
        var stack = new List<string>();
        while (await script.StandardOutput.ReadLineAsync(ct) is { } line)
        {
            if (line.Length > 0)
            {
                stack.Add(line);
                continue;
            }
            if (stack.Count > 0)
            {
                Add(areas, Areas.Of(stack));
                if (Areas.MethodOf(stack) is { } method)
                    Add(methods, method);
            }
            stack.Clear();
        }
        return new ClientTime(areas, methods);

        static void Add(Dictionary<string, double> times, string name) =>
            times[name] = times.GetValueOrDefault(name) + (1_000.0 / SamplesPerSecond);
    }

    public void Dispose()
    {
        perf.Dispose();
        File.Delete(file);
    }

    internal sealed record ClientTime(IReadOnlyDictionary<string, double> Areas, IReadOnlyDictionary<string, double> Methods);

    private static Process Run(string[] arguments) =>
        Process.Start(new ProcessStartInfo("perf", arguments) { UseShellExecute = false, RedirectStandardOutput = true })!;
}
