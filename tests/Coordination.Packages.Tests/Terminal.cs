using System.Diagnostics;
using System.Text;

namespace Coordination.Packages.Tests;

/// <summary>A terminal in which somebody types what a page says: folder, settings and functions stay from one block to the next.</summary>
internal sealed class Terminal : IDisposable
{
    private const string Failure = "@failed ";
    private const string End = "@end ";
    private readonly Process shell;
    private readonly string folder;
    private readonly StringBuilder output = new();
    private int typed;

    /// <param name="folder">Where it begins.</param>
    /// <param name="environment">What is set there besides this process's own.</param>
    public Terminal(string folder, IReadOnlyDictionary<string, string> environment)
    {
        this.folder = folder;
        var start = new ProcessStartInfo("bash", ["--noprofile", "--norc"])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        // The settings of the tests' own run are not the reader's.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("COORDINATION_", StringComparison.Ordinal)).ToList())
            start.Environment.Remove(name);
        start.Environment["DOTNET_NOLOGO"] = "1";
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        shell = Process.Start(start)!;
        shell.OutputDataReceived += (_, line) => Keep(line.Data);
        shell.BeginOutputReadLine();
        shell.StandardInput.WriteLine($"exec 2>&1; set -E -o pipefail; trap 'echo \"{Failure}$BASH_COMMAND\"' ERR");
        shell.StandardInput.Flush();
    }

    public string Output
    {
        get
        {
            lock (output)
                return output.ToString();
        }
    }

    /// <summary>Types a block and waits for its end.</summary>
    /// <returns>What it printed.</returns>
    /// <exception cref="InvalidOperationException">One of its commands failed.</exception>
    public async Task<string> TypeAsync(string block, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        var before = Output.Length;
        var end = $"{End}{Begin(block)}";
        await Coordination.Testing.Eventually.Until(
            () => shell.HasExited || Output.IndexOf(end, before, StringComparison.Ordinal) >= 0,
            maxWait,
            $"the end of\n{block}\nIt printed:\n{Output[before..]}",
            cancellationToken
        );
        var printed = Output[before..].Replace(end + "\n", "", StringComparison.Ordinal);
        return printed.Contains(Failure, StringComparison.Ordinal) || shell.HasExited
            ? throw new InvalidOperationException($"{block}\nfailed:\n{printed}")
            : printed;
    }

    /// <summary>Types a block whose last command does not end.</summary>
    public void Leave(string block) => Begin(block);

    /// <summary>A shell goes on after a command that failed, so the last line of a block may do its work all the same.</summary>
    public void ShouldHaveNoFailure() => Output.ShouldNotContain(Failure, Case.Sensitive, Output);

    public void Dispose()
    {
        shell.Kill(entireProcessTree: true);
        shell.Dispose();
    }

    // From a file: what a program reads from its input is not the next line that is typed.
    private int Begin(string block)
    {
        var number = ++typed;
        var file = Path.Combine(folder, $".typed-{number}-{shell.Id}");
        File.WriteAllText(file, block);
        shell.StandardInput.WriteLine($". '{file}' </dev/null; echo '{End}{number}'");
        shell.StandardInput.Flush();
        return number;
    }

    private void Keep(string? line)
    {
        if (line is null)
            return;
        lock (output)
            output.Append(line).Append('\n');
    }
}
