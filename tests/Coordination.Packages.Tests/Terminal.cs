using System.Diagnostics;
using System.Text;
using Coordination.Testing;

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
    /// <param name="kind">The shell.</param>
    public Terminal(string folder, IReadOnlyDictionary<string, string> environment, ShellKind kind = ShellKind.Bash)
    {
        (this.folder, Kind) = (folder, kind);
        string[] command = kind switch
        {
            ShellKind.Bash => ["bash", "--noprofile", "--norc"],
            // Interactive, because zsh then knows no comments. It has no job control, line editor or prompt.
            ShellKind.Zsh =>
            [
                "env",
                "PS1=",
                "PS2=",
                "VIRTUAL_ENV_DISABLE_PROMPT=1",
                "zsh",
                "-fis",
                "+m",
                "+Z",
                "+o",
                "promptcr",
                "+o",
                "promptsp",
            ],
            _ => kind.Running("while ($null -ne ($typed = [Console]::In.ReadLine())) { Invoke-Expression $typed }"),
        };
        var start = new ProcessStartInfo("bash", ["-c", "exec \"$@\" 2>&1", "bash", .. command])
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
        shell.StandardInput.WriteLine(
            kind switch
            {
                ShellKind.Bash => $"set -E -o pipefail; trap 'echo \"{Failure}$BASH_COMMAND\"' ERR",
                ShellKind.Zsh => $"set -o pipefail; trap 'echo \"{Failure}with $?\"' ZERR",
                _ => "$ProgressPreference = 'SilentlyContinue'",
            }
        );
        shell.StandardInput.Flush();
    }

    public ShellKind Kind { get; }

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
        try
        {
            await Eventually.Until(
                () => shell.HasExited || Output.IndexOf(end, before, StringComparison.Ordinal) >= 0,
                maxWait,
                $"the end of\n{block}",
                cancellationToken
            );
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"{timeout.Message}\nIt printed:\n{Output[before..]}", timeout);
        }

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

    private int Begin(string block)
    {
        var number = ++typed;
        // What a program reads from its input must not be the next line that is typed.
        shell.StandardInput.WriteLine(
            Kind switch
            {
                ShellKind.Bash => $". '{Save("")}' </dev/null; echo '{End}{number}'",
                // In a file, zsh would accept comments. A pattern without a match ends the block, and runs no trap.
                ShellKind.Zsh => $"{{\n{block}\n}} </dev/null\n(( $? == 0 )) || echo '{Failure}'; echo '{End}{number}'",
                _ => $"try {{ . '{Save(".ps1")}' | Out-Host }} catch {{ Write-Host \"{Failure}$_\" }}; Write-Host '{End}{number}'",
            }
        );
        shell.StandardInput.Flush();
        return number;

        string Save(string extension)
        {
            var file = Path.Combine(folder, $".typed-{number}-{shell.Id}{extension}");
            File.WriteAllText(file, block);
            return file;
        }
    }

    private void Keep(string? line)
    {
        if (line is null)
            return;
        lock (output)
            output.Append(line).Append('\n');
    }
}
