using System.Reflection;
using System.Xml.Linq;

namespace Coordination.Packages.Tests;

/// <summary>Each commit has a higher version than the one before, so NuGet's cache never hides an update.</summary>
public sealed class The_version : IDisposable
{
    private const string CommitTime = "1800000000";

    // A release and two commits after it, with this repository's rules.
    private const string Repository = $"""
        export GIT_COMMITTER_DATE='{CommitTime} +0000' GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org
        export GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org
        git init -q origin && cd origin && mkdir eng && cp "$0/eng/Version.targets" eng && cp "$0/.gitattributes" .
        echo '<Project><PropertyGroup><BaseVersion>0.3</BaseVersion><Version>0.3.0</Version><PackageVersion>$(Version)</PackageVersion></PropertyGroup>
          <Import Project="eng/Version.targets" /></Project>' >version.proj
        git add . && git commit -qm release && release=$(git rev-parse HEAD)
        git commit -qm one --allow-empty && git commit -qm two --allow-empty && cd ..
        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-version-");

    [Theory]
    [InlineData("git clone -q origin copy", "0.3.2")]
    [InlineData("git clone -q --depth 1 \"file://$PWD/origin\" copy", "0.3.0." + CommitTime)]
    [InlineData("mkdir copy && git -C origin archive HEAD | tar -xmC copy", "0.3.0." + CommitTime)]
    [InlineData("cp -r origin copy && mv copy/.git .", "0.3.0")]
    [InlineData("git clone -q origin copy && options=-p:Version=1.2.3", "1.2.3")]
    public async Task Counts_the_commits_since_the_release_where_there_is_a_history(string copy, string version)
    {
        // ./test.sh --quick turns counting off through the environment.
        const string Print =
            "dotnet msbuild copy/version.proj -t:CountCommits -p:CountCommits=true -p:PreviousRelease=$release -getProperty:PackageVersion $options";

        (await RunAsync("sh", "-ec", $"{Repository}\n{copy}\n{Print}", Checkout.Root)).ShouldBe(version);
    }

    [Fact]
    public async Task Of_an_assembly_is_that_of_the_commit_that_it_names()
    {
        var properties = XDocument.Parse(Checkout.Read("Directory.Build.props"));
        var (release, series) = (
            properties.Descendants("PreviousRelease").Single().Value,
            properties.Descendants("BaseVersion").Single().Value
        );
        var built = typeof(The_version)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion.Split('+');

        // A copy without the release in its history counts nothing.
        var count = built is [_, var commit]
            ? await RunAsync("sh", "-c", $"git -C \"$0\" rev-list --count {release}..{commit} 2>/dev/null || echo 0", Checkout.Root)
            : "0";

        Version.Parse(built[0]).ToString(3).ShouldBe($"{series}.{count}");
    }

    public void Dispose() => folder.Delete(recursive: true);

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var started = OtherProgram.Start(folder.FullName, new Dictionary<string, string>(), program, arguments);
        return (await started.EndAsync(TestContext.Current.CancellationToken)).Trim();
    }
}
