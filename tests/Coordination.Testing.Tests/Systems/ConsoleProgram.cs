using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Coordination.Testing.Tests.Systems;

/// <summary>A command that runs in a console of its own on the other system, through <c>console.py</c>.</summary>
internal sealed class ConsoleProgram : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo channel = Directory.CreateTempSubdirectory("coordination-console-");
    private readonly Process console;

    /// <param name="folder">The current folder.</param>
    /// <param name="job">What <c>console.py</c> expects in <c>job.json</c>.</param>
    public ConsoleProgram(string folder, object job)
    {
        File.WriteAllText(PathOf("job.json"), JsonSerializer.Serialize(job));
        string[] command = [.. OtherSystem.Launcher, "python", Path.Combine(OtherSystem.Sources, "programs/console.py"), channel.FullName];
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = folder, UseShellExecute = false };
        // Wine's server outlives its first program, and would keep the test's own streams open.
        using var nothing = File.OpenNullHandle();
        start.StandardInputHandle = start.StandardOutputHandle = start.StandardErrorHandle = nothing;
        // The settings of the tests' own run are not the user's.
        foreach (
            var name in start.Environment.Keys.Where(name => name.StartsWith("COORDINATION", StringComparison.OrdinalIgnoreCase)).ToList()
        )
            start.Environment.Remove(name);
        console = Process.Start(start)!;
    }

    /// <summary>The bytes of the standard output.</summary>
    public byte[] Bytes => Read("out");

    /// <summary>Both streams.</summary>
    public string Output => Encoding.UTF8.GetString([.. Bytes, .. Read("err")]);

    public bool HasExited => console.HasExited;

    public void PressCtrlC() => File.WriteAllText(PathOf("interrupt"), "");

    /// <summary>Kills the command's own process, and none of its descendants.</summary>
    public Task KillAsync()
    {
        File.WriteAllText(PathOf("kill"), "");
        return console.WaitForExitAsync().WaitAsync(Timeout);
    }

    public async Task WaitForAsync(string text)
    {
        await Eventually.Until(() => Output.Contains(text, StringComparison.Ordinal) || console.HasExited, Timeout, $"\"{text}\"");
        Output.ShouldContain(text, Case.Sensitive, Output);
    }

    public async Task ShouldSucceedAsync()
    {
        await console.WaitForExitAsync().WaitAsync(Timeout);
        File.Exists(PathOf("exit")).ShouldBeTrue($"The console did not start its command. {Output}");
        long.Parse(File.ReadAllText(PathOf("exit")), CultureInfo.InvariantCulture).ShouldBe(0, Output);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(Output);
        console.Dispose();
        await Desk.DeleteAsync(channel.FullName);
    }

    private string PathOf(string name) => Path.Combine(channel.FullName, name);

    private byte[] Read(string name)
    {
        using var file = new FileStream(PathOf(name), FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }
}
