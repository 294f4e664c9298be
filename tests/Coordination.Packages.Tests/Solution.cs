using System.IO.Compression;

namespace Coordination.Packages.Tests;

/// <summary>A solution outside any checkout that is built by this repository's rules, with packages that exist nowhere else.</summary>
internal sealed class Solution : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-solution-");

    /// <param name="projects">Names of its projects.</param>
    /// <param name="packages">Ids of the packages that each of them uses.</param>
    /// <param name="advisories">The index of a source of advisories.</param>
    /// <param name="exceptions">Items as in eng/Audit.props.</param>
    public Solution(string[] projects, string[] packages, string? advisories = null, string exceptions = "")
    {
        foreach (var rules in new[] { "Directory.Build.targets", "Directory.Solution.targets" })
            Write(rules, $"""<Project><Import Project="{Checkout.Root}/{rules}" /></Project>""");
        Write(
            "Directory.Build.props",
            $"""
            <Project>
              <Import Project="{Checkout.Root}/Directory.Build.props" />
              <PropertyGroup><ArtifactsPath>$(MSBuildThisFileDirectory)artifacts</ArtifactsPath></PropertyGroup>
              <ItemGroup>{exceptions}</ItemGroup>
            </Project>
            """
        );
        Write(
            "nuget.config",
            $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="packages" /></config>
              <packageSources><clear /><add key="made-up" value="feed" /></packageSources>
              <auditSources>
                <clear />
                {(advisories is null ? "" : $"""<add key="advisories" value="{advisories}" allowInsecureConnections="true" />""")}
              </auditSources>
            </configuration>
            """
        );
        foreach (var package in packages)
            Pack(package);
        var references = packages.Select(package => $"""<PackageReference Include="{package}" Version="1.0.0" />""");
        foreach (var project in projects)
        {
            Write(
                $"{project}/{project}.csproj",
                $"""
                <Project Sdk="Microsoft.NET.Sdk">
                  <ItemGroup>{string.Concat(references)}</ItemGroup>
                </Project>
                """
            );
        }
        Write(
            "Solution.slnx",
            $"<Solution>{string.Concat(projects.Select(project => $"""<Project Path="{project}/{project}.csproj" />"""))}</Solution>"
        );
    }

    /// <summary>What <c>dotnet restore</c> prints.</summary>
    /// <exception cref="InvalidOperationException">It failed; the message has what it printed.</exception>
    public async Task<string> RestoreAsync()
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["NUGET_HTTP_CACHE_PATH"] = Path.Combine(folder.FullName, "answers"),
        };
        using var restore = OtherProgram.Start(folder.FullName, environment, "dotnet", "restore", "Solution.slnx");
        return await restore.EndAsync(TestContext.Current.CancellationToken);
    }

    public void Dispose() => folder.Delete(recursive: true);

    private void Write(string name, string text)
    {
        var path = Path.Combine(folder.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private void Pack(string id)
    {
        var feed = folder.CreateSubdirectory("feed");
        using var package = ZipFile.Open(Path.Combine(feed.FullName, $"{id}.1.0.0.nupkg"), ZipArchiveMode.Create);
        using var specification = new StreamWriter(package.CreateEntry($"{id}.nuspec").Open());
        specification.Write(
            $"""
            <package>
              <metadata><id>{id}</id><version>1.0.0</version><authors>Nobody</authors><description>Made up.</description></metadata>
            </package>
            """
        );
    }
}
