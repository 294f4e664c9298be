using System.Diagnostics;
using System.Runtime.Versioning;

namespace Coordination.Testing.Tests.Workflows;

/// <summary>
/// Runs the steps of the workflows in a temporary workspace. The path has only basic utilities and the fakes of <c>fake-tool.sh</c>, so
/// no step can reach a real registry.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class FakeRunner : IDisposable
{
    private const string Utilities = "bash cat chmod cp date dirname git grep gzip ls mkdir mktemp rm sed sha256sum sleep tar tee touch";
    private const string Fakes = "conda coordination curl docker dotnet gh helm kind npm pipx python3 unzip zip";

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("coordination-runner-");

    public FakeRunner()
    {
        var bin = root.CreateSubdirectory("bin").FullName;
        foreach (var name in Utilities.Split(' '))
            File.CreateSymbolicLink(Path.Combine(bin, name), OnPath(name));
        foreach (var name in Fakes.Split(' '))
            File.CreateSymbolicLink(Path.Combine(bin, name), InRepository("tests/Coordination.Testing.Tests/Workflows/fake-tool.sh"));
        Workspace = root.CreateSubdirectory("work space").FullName;
        Directory.CreateSymbolicLink(Path.Combine(Workspace, ".github"), InRepository(".github"));
        Environment = new(StringComparer.Ordinal)
        {
            ["PATH"] = bin,
            ["CONDA"] = root.FullName,
            ["HOME"] = root.CreateSubdirectory("home").FullName,
            ["REMOTE"] = root.CreateSubdirectory("remote").FullName,
            ["RUNNER_TEMP"] = root.CreateSubdirectory("temp").FullName,
            ["GITHUB_PATH"] = Path.Combine(root.FullName, "path"),
            ["GITHUB_STEP_SUMMARY"] = Path.Combine(root.FullName, "summary"),
            ["GITHUB_REF_NAME"] = "v1.2.3",
            ["GITHUB_REPOSITORY"] = "team/coordination",
            ["GITHUB_SERVER_URL"] = "https://github.com",
            ["GITHUB_RUN_NUMBER"] = "7",
        };
    }

    public string Workspace { get; }

    /// <summary>The variables that every step gets.</summary>
    public Dictionary<string, string> Environment { get; }

    /// <summary>Secrets and inputs, by variable. A step gets those that its <c>env</c> names, and a missing one is empty.</summary>
    public Dictionary<string, string> StepVariables { get; } = new(StringComparer.Ordinal);

    /// <summary>Replaces GNU's tar and sha256sum with the programs that macOS has.</summary>
    public void UseToolsOfMacOS()
    {
        var bin = Environment["PATH"];
        File.Delete(Path.Combine(bin, "tar"));
        File.Delete(Path.Combine(bin, "sha256sum"));
        File.CreateSymbolicLink(Path.Combine(bin, "tar"), OnPath("bsdtar"));
        File.CreateSymbolicLink(Path.Combine(bin, "shasum"), OnPath("shasum"));
    }

    /// <summary>Copies a file of the repository into the workspace.</summary>
    public void CheckOut(string file) => File.Copy(InRepository(file), Prepare(file));

    /// <summary>Writes an executable file into the workspace.</summary>
    public void Write(string file, string text)
    {
        var path = Prepare(file);
        File.WriteAllText(path, text);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>Runs a step that a workflow has, given with values for its matrix expressions, and returns its output.</summary>
    public Task<string> RunStepAsync(string command, int exitCode = 0)
    {
        var step = WorkflowStep.All.First(step => command.StartsWith(step.Prefix, StringComparison.Ordinal));
        return ExecuteAsync(command, step.Variables, exitCode);
    }

    public Task<string> ShellAsync(string commands) => ExecuteAsync(commands, [], exitCode: 0);

    public void Dispose() => root.Delete(recursive: true);

    private static string OnPath(string name) =>
        System
            .Environment.GetEnvironmentVariable("PATH")!
            .Split(':')
            .Select(folder => Path.Combine(folder, name))
            .FirstOrDefault(File.Exists)
        ?? throw new InvalidOperationException($"{name} is not on the PATH.");

    private static string InRepository(string path) => Path.Combine(ManualBlock.Root, path);

    private string Prepare(string file)
    {
        var target = new FileInfo(Path.Combine(Workspace, file));
        target.Directory!.Create();
        return target.FullName;
    }

    private async Task<string> ExecuteAsync(string commands, IReadOnlyList<string> variables, int exitCode)
    {
        var start = new ProcessStartInfo("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", $"exec 2>&1 </dev/null; {commands}"])
        {
            WorkingDirectory = Workspace,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        start.Environment.Clear();
        foreach (var (name, value) in Environment)
            start.Environment[name] = value;
        foreach (var name in variables)
            start.Environment[name] = StepVariables.GetValueOrDefault(name, "");
        var cancellationToken = TestContext.Current.CancellationToken;
        using var shell = Process.Start(start)!;
        try
        {
            var output = await shell
                .StandardOutput.ReadToEndAsync(cancellationToken)
                .WaitAsync(TimeSpan.FromSeconds(60), cancellationToken);
            await shell.WaitForExitAsync(cancellationToken);
            shell.ExitCode.ShouldBe(exitCode, $"{commands}\n{output}");
            return output.TrimEnd();
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }
}
