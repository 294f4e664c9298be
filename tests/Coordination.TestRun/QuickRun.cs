using System.Diagnostics;
using System.Xml.Linq;

namespace Coordination.TestRun;

/// <summary>Prepares <c>./test.sh --quick</c>: finds the changed files and builds their test programs.</summary>
internal sealed class QuickRun(string root)
{
    public const string Page = "src/Coordination.Monitor/web";

    /// <summary>Builds the programs that test <paramref name="project"/>, or the changed files if it is null.</summary>
    /// <returns>The programs to run. If there is none, the run ends with the exit code.</returns>
    public async Task<(IReadOnlyList<TestProgram> Programs, int ExitCode)> PrepareAsync(string? project, IReadOnlyList<TestProgram> all)
    {
        var files = project is null ? await ChangedFilesAsync() : [];
        if (files is null)
            return Refuse("this folder is not a Git clone, so name the project to test, as in ./test.sh --quick Workers.");
        var programs = project is null
            ? [.. all.Intersect(files.SelectMany(file => AffectedTests.OfFile(file, all)))]
            : AffectedTests.OfProject(project, all);
        if (project is not null && programs.Count == 0)
            return Refuse($"no tests belong to \"{project}\"; name a project of src, samples or tests, as in ./test.sh --quick Workers.");

        var untested = files.Where(file => !AffectedTests.IsOfPage(file) && AffectedTests.OfFile(file, all).Count == 0).ToList();
        if (untested.Count > 0)
            Console.WriteLine(
                $"only ./test.sh --check and --all check {string.Join(", ", untested.Take(5))}{(untested.Count > 5 ? " and others" : "")}"
            );
        if (files.Any(AffectedTests.IsOfPage) && !await TestPageAsync())
            return ([], 1);
        if (programs.Count == 0)
        {
            Console.WriteLine("no C# project with tests has changed");
            return ([], 0);
        }
        Console.WriteLine($"building {string.Join(", ", programs.Select(program => program.Name))}");
        return await BuildAsync(programs) ? (programs, 0) : Refuse("the build failed.");

        static (IReadOnlyList<TestProgram>, int) Refuse(string why)
        {
            Console.Error.WriteLine($"test.sh: {why}");
            return ([], 2);
        }
    }

    /// <summary>The files that differ from the last commit or, if none does, those that the last commit changed. Null outside a Git work tree.</summary>
    public async Task<IReadOnlyList<string>?> ChangedFilesAsync()
    {
        var git = new Git(root);
        var uncommitted = await git.UncommittedFilesAsync();
        return uncommitted is { Count: 0 } ? await git.FilesOfLastCommitAsync() ?? [] : uncommitted;
    }

    /// <summary>Builds the programs in one invocation, so that the projects they share are checked once.</summary>
    private Task<bool> BuildAsync(IEnumerable<TestProgram> programs)
    {
        var solution = Path.Combine(root, "artifacts", "quick.slnx");
        new XElement(
            "Solution",
            programs.Select(program => new XElement("Project", new XAttribute("Path", $"../{program.Folder}/{program.Name}.csproj")))
        ).Save(solution);
        return SucceedsAsync("dotnet", "msbuild", solution, "-restore", "-maxCpuCount", "-verbosity:quiet", "-tl:off");
    }

    /// <summary>Checks the types of the monitor's page and runs its unit tests.</summary>
    private async Task<bool> TestPageAsync() =>
        (
            Directory.Exists(Path.Combine(root, Page, "node_modules"))
            || await SucceedsAsync("npm", "--prefix", Page, "ci", "--no-audit", "--no-fund")
        )
        && await SucceedsAsync("npm", "--prefix", Page, "--silent", "run", "check")
        && await SucceedsAsync("npm", "--prefix", Page, "--silent", "test");

    private async Task<bool> SucceedsAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = root })!;
        await process.WaitForExitAsync();
        return process.ExitCode == 0;
    }
}
