using System.Diagnostics;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The folder of one installation while its data is made.</summary>
internal sealed record Place(string Folder)
{
    public string Database => Path.Combine(Folder, "coordination.db");
    public string Work => Path.Combine(Folder, "work.json");
    public Bank Bank => new(Path.Combine(Folder, "bank.txt"));
    public Pace Pace => new(Path.Combine(Folder, "stopped.txt"));

    public static Place New() => new(Directory.CreateTempSubdirectory("coordination-stored-").FullName);
}

/// <summary>A process of the installation. It is never asked to stop: it is killed.</summary>
internal sealed class Victim
{
    private readonly Process process;

    private Victim(Process process) => this.process = process;

    /// <summary>Returns when it has said that it is ready.</summary>
    public static async Task<Victim> StartAsync(Part parts, Place place, params string[] database)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, ["child", parts.ToString(), place.Folder, .. database])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var victim = new Victim(Process.Start(start)!);
        // A failure of the maker must leave no process behind.
        AppDomain.CurrentDomain.UnhandledException += (_, _) => victim.process.Kill();
        await victim.UntilReadyAsync();
        return victim;
    }

    public async Task UntilReadyAsync()
    {
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line == Child.Ready)
                return;
            Console.WriteLine(line);
        }
        throw new InvalidOperationException("The process ended before it was ready.");
    }

    public Task TellAsync(string line) => process.StandardInput.WriteLineAsync(line);

    public async Task KillAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
    }
}
