using System.Text;

namespace Coordination.Packages.Tests;

/// <summary>What <c>dotnet pack</c> makes of this repository.</summary>
public sealed class Every_package(Feed feed)
{
    private static readonly string[] Libraries =
    [
        "Coordination",
        "Coordination.AgentFramework",
        "Coordination.Api",
        "Coordination.AspNetCore",
        "Coordination.Client",
        "Coordination.Contracts",
        "Coordination.Mcp",
        "Coordination.Mcp.Server",
        "Coordination.Monitor",
        "Coordination.Operations",
        "Coordination.Persistence",
        "Coordination.Sagas",
        "Coordination.Store",
        "Coordination.Store.Sqlite",
        "Coordination.Telemetry",
        "Coordination.TestHost",
        "Coordination.Workers",
    ];

    public static TheoryData<string> All() => [.. Libraries, Feed.Tool];

    public static TheoryData<string> AllLibraries() => [.. Libraries];

    [Fact]
    public void Is_a_library_or_the_tool() =>
        Directory
            .GetFiles(feed.Folder)
            .Select(Path.GetFileName)
            .ShouldBe(Libraries.Append(Feed.Tool).Select(id => $"{id}.{feed.Version}.nupkg"), ignoreOrder: true);

    [Theory, MemberData(nameof(All))]
    public void Says_what_it_is_and_under_which_licence(string id)
    {
        using var package = feed.Open(id);

        package["description"].ShouldNotBeNullOrEmpty();
        package["description"].ShouldNotBe("Package Description");
        package["license"].ShouldBe("Apache-2.0");
        Encoding.UTF8.GetString(package.Read(package["readme"]!)).ShouldStartWith($"# {id}\n");
        package.Read(package["icon"]!).AsSpan(1, 3).SequenceEqual("PNG"u8).ShouldBeTrue();
    }

    [Theory, MemberData(nameof(AllLibraries))]
    public void Of_a_library_has_symbols_and_documentation(string id)
    {
        using var package = feed.Open(id);
        string[] frameworks = id == "Coordination.Contracts" ? ["net11.0", "netstandard2.0"] : ["net11.0"];
        var assembly = id == "Coordination" ? "Coordination.Hosting" : id;

        package
            .Files.Where(file => file.StartsWith("lib/", StringComparison.Ordinal))
            .ShouldBe(frameworks.SelectMany(one => new[] { $"lib/{one}/{assembly}.dll", $"lib/{one}/{assembly}.xml" }), ignoreOrder: true);
        foreach (var framework in frameworks)
        {
            // A release says nothing of the machine it was built on.
            var root = Feed.IsRelease ? "/_/" : Checkout.Root;
            var sources = package.SourcesOf($"lib/{framework}/{assembly}.dll");
            sources.ShouldNotBeEmpty();
            sources.ShouldAllBe(source => source.StartsWith(root, StringComparison.Ordinal));
        }
    }

    [Theory, MemberData(nameof(AllLibraries))]
    public void Of_a_library_asks_for_the_others_of_its_own_version(string id)
    {
        using var package = feed.Open(id);
        var ours = package.Dependencies.Where(one => one.Id.StartsWith("Coordination.", StringComparison.Ordinal)).ToList();

        ours.ShouldAllBe(one => one.Version == $"[{feed.Version}]");
        ours.Count.ShouldBeGreaterThan(id == "Coordination.Contracts" ? -1 : 0);
    }

    [Fact]
    public void With_the_contracts_has_their_AsyncAPI_document()
    {
        using var package = feed.Open("Coordination.Contracts");

        Encoding.UTF8.GetString(package.Read("asyncapi.json")).ShouldBe(Checkout.Read("docs/reference/asyncapi.json"));
    }

    [Fact]
    public void With_the_one_call_has_the_global_usings_and_needs_no_monitor()
    {
        using var package = feed.Open("Coordination");

        package.Files.ShouldContain("buildTransitive/Coordination.props");
        package
            .Dependencies.Select(one => one.Id)
            .Where(id => id.StartsWith("Coordination.", StringComparison.Ordinal))
            .ShouldBe(["Coordination.Sagas", "Coordination.Workers"], ignoreOrder: true);
    }

    [Fact]
    public void That_needs_no_Node_js_is_in_the_solution_filter_of_the_library()
    {
        var filter = Checkout.Read("src/library.slnf");

        Libraries
            .Select(id => id == "Coordination" ? "Coordination.Hosting" : id)
            .Where(project => !filter.Contains($"{project}.csproj", StringComparison.Ordinal))
            .ShouldBe(["Coordination.Monitor"]);
    }

    [Fact]
    public void With_the_workers_has_the_analyzer()
    {
        using var package = feed.Open("Coordination.Workers");

        var sources = package.SourcesOf("analyzers/dotnet/cs/Coordination.Analyzers.dll");

        sources.ShouldNotBeEmpty();
        sources.ShouldAllBe(source => source.StartsWith(Feed.IsRelease ? "/_/" : Checkout.Root, StringComparison.Ordinal));
    }

    [Fact]
    public void With_the_tool_names_no_folder_of_the_build_in_a_release()
    {
        using var package = feed.Open(Feed.Tool);
        var ours = package
            .Files.Where(file => file.StartsWith("tools/net11.0/any/coordination", StringComparison.OrdinalIgnoreCase))
            .Where(file => file.EndsWith(".dll", StringComparison.Ordinal))
            .ToList();

        ours.ShouldContain("tools/net11.0/any/Coordination.Gateway.dll");
        ours.SelectMany(package.SourcesOf)
            .ShouldAllBe(source => source.StartsWith(Feed.IsRelease ? "/_/" : Checkout.Root, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Coordination.Monitor", "lib/net11.0/Coordination.Monitor.dll")]
    [InlineData(Feed.Tool, "tools/net11.0/any/Coordination.Monitor.dll")]
    public void With_the_monitor_has_its_page(string id, string assembly)
    {
        using var package = feed.Open(id);

        package.ResourcesOf(assembly).ShouldContain("web/index.html.br");
    }
}
