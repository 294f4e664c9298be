using System.CommandLine;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Projects;

/// <summary><c>init</c>: writes a new project.</summary>
internal static class InitCommand
{
    public static Command Build(Terminal terminal)
    {
        var language = new Argument<string>("LANGUAGE") { Description = "The project's language." };
        language.AcceptOnlyFromAmong("python", "typescript", "csharp");
        var folder = new Argument<string>("FOLDER") { Description = "Where to write it.", DefaultValueFactory = _ => "." };
        var packages = new Option<string?>("--packages")
        {
            Description = "The folder with a release's wheel, npm package or NuGet packages. Default: packages, beside the project.",
            HelpName = "FOLDER",
        };
        var command = new Command("init", "Write a small project with an agent and its test.") { language, folder, packages }.WithExamples(
            "coordination init python shop",
            "coordination init typescript shop --packages ~/Downloads"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var target = FullPath(arguments.GetValue(folder)!);
                var source = FullPath(arguments.GetValue(packages) ?? Path.Combine(target, "..", "packages"));
                var files = ProjectTemplate.Files(arguments.GetValue(language)!, Path.GetRelativePath(target, source));
                await WriteAsync(target, files, cancellationToken);
                invocation.Output.Show(
                    new { folder = target, files = files.Keys },
                    _ => invocation.Output.Line($"Wrote {string.Join(", ", files.Keys)} to {target}.\n\n{files["README.md"]}")
                );
                if (!Directory.Exists(source))
                    invocation.Output.Note(
                        $"The project installs Coordination from {source}, which does not exist. Put a release's packages there."
                    );
                return ExitCode.Ok;
            }
        );
        return command;

        string FullPath(string path) => Path.GetFullPath(Path.Combine(terminal.Folder ?? ".", path));
    }

    private static async Task WriteAsync(string folder, IReadOnlyDictionary<string, string> files, CancellationToken cancellationToken)
    {
        if (files.Keys.Where(name => Path.Exists(Path.Combine(folder, name))).ToList() is [_, ..] taken)
            throw new CommandFailure(ExitCode.Usage, $"{folder} already has {string.Join(", ", taken)}. Name a new folder.");
        try
        {
            foreach (var (name, text) in files)
            {
                var file = new FileInfo(Path.Combine(folder, name));
                file.Directory!.Create();
                await File.WriteAllTextAsync(file.FullName, text, cancellationToken);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Failed, $"The project cannot be written to {folder}. {error.Message}", inner: error);
        }
    }
}
