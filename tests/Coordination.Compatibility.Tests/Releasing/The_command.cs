using System.Text.Json.Nodes;

namespace Coordination.Compatibility.Tests.Releasing;

public sealed class The_command : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-runtime-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Starts_where_only_a_newer_major_version_of_dotnet_is_installed()
    {
        var command = Path.Combine(AppContext.BaseDirectory, "coordination");
        var config = JsonNode.Parse(await File.ReadAllTextAsync($"{command}.runtimeconfig.json"))!;
        // Ask for a version of the previous major that cannot be installed, so that this runtime is the newer one.
        foreach (var framework in config["runtimeOptions"]!["frameworks"]!.AsArray())
            framework!["version"] = $"{Environment.Version.Major - 1}.99.0";
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "older.json"), config.ToJsonString());

        var (exitCode, output) = await Processes.RunAsync(
            folder,
            "dotnet",
            "exec",
            "--runtimeconfig",
            "older.json",
            $"{command}.dll",
            "--version"
        );

        exitCode.ShouldBe(0, output);
    }
}
