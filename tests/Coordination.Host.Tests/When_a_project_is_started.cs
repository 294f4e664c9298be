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

    private Task<Typed> InitAsync(string arguments) =>
        Typed.RunAsync([], ["init", .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)], folder: folder.FullName);
}
