using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests;

/// <summary>Gateway.Tests and Packages.Tests run the projects.</summary>
public sealed class When_a_project_is_started : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-init-");

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [InlineData("python shop --framework openai-agents", "shop", "coordination.openai_agents")]
    [InlineData("typescript shop --framework openai-agents", "shop", "coordination-agents/openai-agents")]
    [InlineData("shop --framework langgraph", "shop", "coordination.langgraph")]
    [InlineData("python --framework langgraph", ".", "coordination.langgraph")]
    [InlineData("--framework ai-sdk", ".", "coordination-agents/ai")]
    [InlineData("--framework agent-framework shop", "shop", "Coordination.AgentFramework")]
    public async Task A_framework_s_files_join_those_of_its_language(string arguments, string target, string adapter)
    {
        var typed = await InitAsync(arguments);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var project = Path.Combine(folder.FullName, target);
        File.Exists(Path.Combine(project, ".gitignore")).ShouldBeTrue();
        var text = string.Concat(Directory.EnumerateFiles(project, "*", SearchOption.AllDirectories).Select(File.ReadAllText));
        text.ShouldContain(adapter);
        text.ShouldNotMatch(@"\{\{(release|packages)\}\}");
    }

    [Theory]
    [InlineData("", "Name the project's language first: python, typescript or csharp.")]
    [InlineData("pyhton shop", "The language 'pyhton' is unknown")]
    [InlineData("java shop --framework langgraph", "The language 'java' is unknown. Use python.")]
    [InlineData("shop --framework openai-agents", "Name the project's language first: python or typescript.")]
    [InlineData("typescript shop --framework langgraph", "The framework langgraph has no project in typescript. Use python.")]
    [InlineData("python --framework crewai", "It must be one of agent-framework, ai-sdk, langgraph, openai-agents.")]
    public async Task A_wrong_combination_names_the_right_ones_and_writes_nothing(string arguments, string refusal)
    {
        var typed = await InitAsync(arguments);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(refusal);
        folder.EnumerateFileSystemInfos().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("python", "coordination_agents-{0}-py3-none-any.whl", "requirements.txt", "../packages/{0}\n")]
    [InlineData("typescript", "coordination-agents-{0}.tgz", "package.json", "\"file:../packages/{0}\"")]
    public async Task Its_manifest_names_the_newest_file_of_this_release(string language, string name, string manifest, string entry)
    {
        var release = typeof(Terminal).Assembly.GetName().Version!.ToString(2);
        var packages = folder.CreateSubdirectory("packages");
        foreach (var version in new[] { $"{release}.9", $"{release}.10", "99.0.0" })
            await File.WriteAllTextAsync(
                Path.Combine(packages.FullName, name.Replace("{0}", version)),
                "",
                TestContext.Current.CancellationToken
            );

        var typed = await InitAsync($"{language} shop");

        typed.Error.ShouldBeEmpty();
        typed.All.ShouldNotContain("*");
        var text = await File.ReadAllTextAsync(Path.Combine(folder.FullName, "shop", manifest), TestContext.Current.CancellationToken);
        text.ShouldContain(entry.Replace("{0}", name.Replace("{0}", $"{release}.10")));
    }

    [Fact]
    public async Task A_missing_package_is_named()
    {
        folder.CreateSubdirectory("packages");

        (await InitAsync("typescript shop")).Error.ShouldMatch(@"needs the file .*packages.coordination-agents-[\d.-]+\.tgz");
    }

    private Task<Typed> InitAsync(string arguments) =>
        Typed.RunAsync([], ["init", .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)], folder: folder.FullName);
}
