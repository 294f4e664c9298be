using System.CommandLine;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Projects;

/// <summary><c>init</c>: writes a new project.</summary>
internal static class InitCommand
{
    public static Command Build(Terminal terminal)
    {
        var language = new Argument<string?>("LANGUAGE")
        {
            Description = "The project's language. It may be left out for a framework that has only one.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        language.CompletionSources.Add(ProjectTemplate.Languages);
        var folder = new Argument<string>("FOLDER") { Description = "Where to write it.", DefaultValueFactory = _ => "." };
        var framework = new Option<string?>("--framework")
        {
            Description =
                "Start from an agent of this framework, made durable: "
                + string.Join(", ", ProjectTemplate.Frameworks.Select(one => $"{one.Key} ({string.Join(" or ", one)})"))
                + ".",
            HelpName = "NAME",
        };
        var packages = new Option<string?>("--packages")
        {
            Description = "The folder with a release's wheel, npm package or NuGet packages. Default: packages, beside the project.",
            HelpName = "FOLDER",
        };
        var command = new Command("init", "Write a small project with an agent and its test.")
        {
            language,
            folder,
            framework,
            packages,
        }.WithExamples(
            "coordination init python shop",
            "coordination init typescript shop --packages ~/Downloads",
            "coordination init python shop --framework openai-agents",
            "coordination init shop --framework langgraph"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var (first, kind) = (arguments.GetValue(language), arguments.GetValue(framework));
                // A framework may imply the language, and a single argument is then the folder.
                var isFolder =
                    kind is not null && !ProjectTemplate.Languages.Contains(first) && arguments.GetResult(folder) is not { Tokens: [_] };
                var target = FullPath((isFolder ? first : null) ?? arguments.GetValue(folder)!);
                var source = FullPath(arguments.GetValue(packages) ?? Path.Combine(target, "..", "packages"));
                var chosen = LanguageOf(isFolder ? null : first, kind);
                var package = PackageSource.Find(chosen, source);
                var files = ProjectTemplate.Files(chosen, kind, PackageSource.InManifest(chosen, package, target));
                await WriteAsync(target, files, cancellationToken);
                invocation.Output.Show(
                    new { folder = target, files = files.Keys },
                    _ => invocation.Output.Lines($"Wrote {string.Join(", ", files.Keys)} to {target}.\n\n{files["README.md"]}")
                );
                if (!Directory.Exists(source))
                    invocation.Output.Note(
                        $"The project installs Coordination from {source}, which does not exist. Put a release's packages there."
                    );
                if (package != source && !File.Exists(package))
                    invocation.Output.Note($"The project needs the file {package}, which does not exist yet.");
                return ExitCode.Ok;
            }
        );
        return command;

        string FullPath(string path) => Path.GetFullPath(Path.Combine(terminal.Folder ?? ".", path));
    }

    private static string LanguageOf(string? named, string? framework)
    {
        var frameworks = ProjectTemplate.Frameworks.Select(one => one.Key).ToList();
        string[] possible = framework is null ? ProjectTemplate.Languages : [.. ProjectTemplate.Frameworks[framework]];
        var choices = possible is [.., _, _] ? $"{string.Join(", ", possible[..^1])} or {possible[^1]}" : string.Concat(possible);
        return (named, possible) switch
        {
            (_, []) => throw Usage(
                $"The framework '{Text.Bounded(framework!, 64)}' is unknown{Nearest.Hint(framework!, frameworks)}. It must be one of {string.Join(", ", frameworks)}."
            ),
            (null, [var only]) => only,
            (null, _) => throw Usage($"Name the project's language first: {choices}."),
            _ when possible.Contains(named) => named,
            _ when ProjectTemplate.Languages.Contains(named) => throw Usage(
                $"The framework {framework} has no project in {named}. Use {choices}."
            ),
            _ => throw Usage($"The language '{Text.Bounded(named, 64)}' is unknown{Nearest.Hint(named, possible)}. Use {choices}."),
        };

        static CommandFailure Usage(string message) => new(ExitCode.Usage, message);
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
