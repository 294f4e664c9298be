using System.Text.RegularExpressions;

namespace Coordination.Packages.Tests;

/// <summary>
/// An empty folder outside any checkout, as a user has it. Its nuget.config adds the feed to the user's own sources; what else is needed is taken from this
/// machine's packages where they are.
/// </summary>
internal sealed partial class Outside : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-outside-");
    private readonly Feed feed;

    public Outside(Feed feed)
    {
        this.feed = feed;
        Write("nuget.config", Sources(feed));
    }

    public string Folder => folder.FullName;

    /// <summary>What the programs started here find in their environment.</summary>
    public Dictionary<string, string> Environment { get; } = new(StringComparer.Ordinal);

    public string Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    /// <summary>Starts a program here.</summary>
    public OtherProgram Start(string program, params string[] arguments) => OtherProgram.Start(Folder, Environment, program, arguments);

    /// <summary>Runs a program here to its good end.</summary>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var started = Start(program, arguments);
        return await started.EndAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>A nuget.config whose folder has the packages of the feed, and takes others from this machine.</summary>
    public static string Sources(Feed feed)
    {
        var cache =
            System.Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(System.Environment.GetFolderPath(System.Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        return $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="packages" /></config>
              <packageSources><add key="coordination" value="{feed.Folder}" /></packageSources>
              <fallbackPackageFolders><add key="machine" value="{cache}" /></fallbackPackageFolders>
            </configuration>
            """;
    }

    /// <summary>A project as <c>dotnet new console</c> or <c>dotnet new web</c> makes it.</summary>
    /// <param name="isWeb">Which of them.</param>
    /// <param name="added">Lines with <c>dotnet add package</c>, whatever else there is between them.</param>
    public string Project(bool isWeb, string added)
    {
        var references = Added()
            .Matches(added)
            .Select(one => (Id: one.Groups["id"].Value, Version: one.Groups["version"]))
            .Select(one =>
                $"""<PackageReference Include="{one.Id}" Version="{(one.Version.Success ? one.Version.Value : feed.Version)}" />"""
            );
        return $"""
            <Project Sdk="Microsoft.NET.Sdk{(isWeb ? ".Web" : "")}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>{string.Concat(references)}</ItemGroup>
            </Project>
            """;
    }

    /// <summary>Builds a console program on packages and returns its path.</summary>
    /// <param name="name">The project's name.</param>
    /// <param name="source">Program.cs.</param>
    /// <param name="added">Lines with <c>dotnet add package</c>, whatever else there is between them.</param>
    public async Task<string> BuildAsync(string name, string source, string added)
    {
        Write($"{name}/Program.cs", source);
        var project = Write($"{name}/{name}.csproj", Project(isWeb: false, added));
        await RunAsync("dotnet", "build", project, "-o", Path.Combine(Folder, name, "out"));
        UseCompiledDependencies(Path.Combine(Folder, name, "out"));
        return Path.Combine(Folder, name, "out", name);
    }

    /// <summary>
    /// Replaces the third-party assemblies of a built program with the copies that <c>test.sh</c> has compiled ahead of time. The
    /// product's assemblies stay those of its packages.
    /// </summary>
    public static void UseCompiledDependencies(string output)
    {
        var node = Path.Combine(Checkout.Root, "artifacts/bin/Coordination.Faults.Node");
        foreach (var file in new DirectoryInfo(output).GetFiles("*.dll"))
        {
            var (original, compiled) = (Path.Combine(node, "release", file.Name), Path.Combine(node, "ahead", file.Name));
            if (
                !file.Name.StartsWith("Coordination", StringComparison.Ordinal)
                && File.Exists(compiled)
                && File.ReadAllBytes(original).AsSpan().SequenceEqual(File.ReadAllBytes(file.FullName))
            )
            {
                // The build may have linked the file to the package's.
                file.Delete();
                File.Copy(compiled, file.FullName);
            }
        }
    }

    public void Dispose() => folder.Delete(recursive: true);

    [GeneratedRegex(
        @"^dotnet add package (?<id>[\w.]+)( --version (?<version>[\d.]+))?$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        1_000
    )]
    private static partial Regex Added();
}
