using System.Diagnostics;
using System.Runtime.CompilerServices;
using Coordination.TestRun;

namespace Coordination.Testing.Tests;

public sealed class A_quick_run
{
    private static readonly IReadOnlyList<TestProgram> Programs = TestProgram.All(Root());

    [Theory]
    [InlineData("src/Coordination.Workers/Effects/ToolCall.cs", "Workers Simulation Models")]
    [InlineData("src/Coordination.Store.Sqlite/SqliteStore.cs", "Persistence")]
    [InlineData("samples/TicketTriage/tickets.jsonl", "TicketTriage")]
    [InlineData("tests/Coordination.Sagas.Tests/Runs/RunEndingTests.cs", "Sagas")]
    [InlineData("test.sh", "Testing")]
    [InlineData("src/Coordination.Monitor/web/src/main.tsx", "")]
    [InlineData("docs/start/first-agent.md", "")]
    public void Runs_the_tests_of_the_project_that_a_changed_file_is_in(string file, string programs) =>
        Names(AffectedTests.OfFile(file, Programs)).ShouldBe(programs);

    [Theory]
    [InlineData("host", "Host")]
    [InlineData("Coordination.Host", "Host")]
    [InlineData("./src/Coordination.Host/", "Host")]
    [InlineData("Workers.Tests", "Workers")]
    [InlineData("tests/Coordination.Workers.Tests/Coordination.Workers.Tests.csproj", "Workers")]
    [InlineData("Wrokers", "")]
    public void Takes_a_project_by_its_name_or_its_path(string project, string programs) =>
        Names(AffectedTests.OfProject(project, Programs)).ShouldBe(programs);

    [Theory]
    [InlineData("src")]
    [InlineData("samples")]
    [InlineData("tests")]
    public void Has_tests_for_every_project(string folder) =>
        Directory
            .EnumerateDirectories(Path.Combine(Root(), folder))
            .Select(project => Path.GetFileName(project))
            .Where(project => AffectedTests.OfProject(project, Programs).Count == 0)
            .ShouldBeEmpty();

    [Fact]
    public async Task Takes_uncommitted_files_and_else_those_of_the_last_commit()
    {
        var clone = Directory.CreateTempSubdirectory("coordination-quick-");
        try
        {
            var run = new QuickRun(clone.FullName);
            (await run.ChangedFilesAsync()).ShouldBeNull();

            await ShellAsync(
                clone,
                "git init && echo 1 >first && git add . && git commit -m 1 && echo 2 >'zwei ü' && git add . && git commit -m 2"
            );
            (await run.ChangedFilesAsync()).ShouldBe(["zwei ü"]);

            await ShellAsync(clone, "echo 3 >first && echo 4 >new");
            (await run.ChangedFilesAsync()).ShouldBe(["first", "new"]);
        }
        finally
        {
            clone.Delete(recursive: true);
        }
    }

    private static async Task ShellAsync(DirectoryInfo folder, string commands)
    {
        const string Git =
            "git() { command git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false \"$@\" >/dev/null 2>&1; }";
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", $"{Git}; {commands}"]) { WorkingDirectory = folder.FullName })!;
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        shell.ExitCode.ShouldBe(0);
    }

    private static string Names(IEnumerable<TestProgram> programs) =>
        string.Join(' ', programs.Select(program => program.Name["Coordination.".Length..^".Tests".Length]));

    private static string Root([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "..");
}
