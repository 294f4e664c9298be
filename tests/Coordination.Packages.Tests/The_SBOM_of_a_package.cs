using System.Text.Json;

namespace Coordination.Packages.Tests;

/// <summary>What a package says it is made of is what it asks for, or brings along.</summary>
public sealed class The_SBOM_of_a_package(Feed feed)
{
    public static TheoryData<string> Libraries() => Every_package.AllLibraries();

    [Theory, MemberData(nameof(Libraries))]
    public void Lists_what_a_library_asks_for(string id)
    {
        using var package = feed.Open(id);

        var listed = Sbom.OfAssemblies(package);

        listed[id].Licence.ShouldBe("Apache-2.0");
        foreach (var (needed, version) in package.Dependencies)
            ShouldList(listed, needed, version.Trim('[', ']', ')').Split(',')[0]);
    }

    [Fact]
    public void Lists_what_the_tool_brings_along()
    {
        using var package = feed.Open(Feed.Tool);
        using var brought = JsonDocument.Parse(package.Read("tools/net11.0/any/coordination.deps.json"));

        var listed = Sbom.OfAssemblies(package);

        var libraries = brought.RootElement.GetProperty("libraries").EnumerateObject().Select(one => one.Name.Split('/')).ToList();
        libraries.Count.ShouldBeGreaterThan(40);
        foreach (var library in libraries.Where(one => one[0] != "coordination"))
            ShouldList(listed, library[0], library[1]);
    }

    [Theory]
    [InlineData("Coordination.Monitor")]
    [InlineData(Feed.Tool)]
    public void Lists_what_the_page_is_made_of(string id)
    {
        using var package = feed.Open(id);
        using var asked = JsonDocument.Parse(Checkout.Read("src/Coordination.Monitor/web/package.json"));

        var listed = Sbom.OfPage(package);

        foreach (var needed in asked.RootElement.GetProperty("dependencies").EnumerateObject())
            listed[needed.Name].Version.ShouldBe(needed.Value.GetString());
        listed.Values.ShouldAllBe(one => one.Licence != "");
        listed.ShouldNotContainKey("vite");
    }

    private static void ShouldList(IReadOnlyDictionary<string, Component> listed, string id, string version)
    {
        listed.ShouldContainKey(id);
        if (id.StartsWith("Coordination.", StringComparison.Ordinal))
        {
            // The feed adds a number to the version of the build it is made of.
            Version.Parse(listed[id].Version).ToString(3).ShouldBe(Feed.Built);
            return;
        }
        listed[id].Version.ShouldBe(version);
        // SQLite is in the public domain, and its package says so in a file instead of an SPDX expression.
        if (id != "SQLite")
            listed[id].Licence.ShouldNotBeEmpty($"The licence of {id}");
    }
}
