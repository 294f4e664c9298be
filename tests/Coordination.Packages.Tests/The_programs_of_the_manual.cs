using System.Text.Json.Nodes;
using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>Every whole program of C# that the manual shows, built on the packages that its page has the reader add.</summary>
[Trait("tier", "wide")]
public sealed class The_programs_of_the_manual(The_programs_of_the_manual.Folder folder) : IClassFixture<The_programs_of_the_manual.Folder>
{
    [Theory]
    [InlineData("docs/start/first-agent.md")]
    [InlineData("docs/reference/store.md")]
    public async Task Print_what_their_page_says(string page)
    {
        var shown = ManualBlock.Of(page).SkipWhile(block => !block.IsProgram).First(block => block.Mark == "text").Text;

        (await folder.RunAsync(page)).TrimEnd().ShouldBe(shown.TrimEnd());
    }

    [Fact]
    public async Task Include_one_of_at_most_25_lines_that_needs_one_package_and_no_using()
    {
        const string Page = "docs/guides/hosting.md";
        var lines = ManualBlock.Of(Page).Single(block => block.IsProgram).Text.TrimEnd().Split('\n');

        lines.Length.ShouldBeLessThanOrEqualTo(25);
        lines.ShouldNotContain(line => line.StartsWith("using Coordination", StringComparison.Ordinal));
        (await folder.RunAsync(Page)).ShouldContain("Welcome, Ada.");
    }

    [Fact]
    public async Task Begin_with_one_that_also_runs_as_a_file_based_app() =>
        (await folder.RunAsFileAsync("docs/start/first-agent.md")).ShouldContain("Refunded 700 cents.");

    [Theory]
    [InlineData("System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported")]
    [InlineData("System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault")]
    public async Task Say_what_to_set_when_they_are_built_without(string feature) =>
        (
            await Should.ThrowAsync<InvalidOperationException>(folder.RunWithoutAsync("docs/start/first-agent.md", feature))
        ).Message.ShouldContain("Set PublishAot and PublishTrimmed to false");

    [Fact]
    public void Are_built() => folder.Pages.ShouldContain("docs/start/first-ballot.md");

    [Fact]
    public void Break_no_rule_of_the_analyzer() => folder.Reports.Where(line => !line.Contains(CarelessAgent.Strict)).ShouldBeEmpty();

    [Theory]
    [InlineData("COORD001")]
    [InlineData("COORD002")]
    [InlineData("COORD003")]
    public void Are_built_beside_a_careless_agent_that_gets_warnings_only_under_strict_analysis(string rule)
    {
        var reports = folder.Reports.Where(line => line.Contains(rule)).ToList();

        reports.ShouldNotBeEmpty();
        reports.ShouldAllBe(line => line.Contains(CarelessAgent.Strict) && line.Contains($"warning {rule}"));
    }

    /// <summary>All of them side by side: one build takes less than one for each.</summary>
    public sealed class Folder(Feed feed) : IAsyncLifetime
    {
        private const string Client = "src/Coordination.Client/README.md";
        private readonly Outside outside = new(feed);
        private readonly string version = feed.Version;

        public IReadOnlyList<string> Pages { get; } =
        [.. ManualBlock.All.Concat(ManualBlock.Of(Client)).Where(block => block.IsProgram).Select(block => block.Page)];

        /// <summary>The lines of the build's output that come from the analyzer.</summary>
        public IReadOnlyList<string> Reports { get; private set; } = [];

        public async ValueTask InitializeAsync()
        {
            outside.Write(
                "Directory.Build.props",
                "<Project><PropertyGroup><CoordinationAnalysis>0.7</CoordinationAnalysis></PropertyGroup></Project>"
            );
            foreach (var page in Pages)
            {
                var program = ManualBlock.Of(page).Single(block => block.IsProgram).Text;
                outside.Write($"{NameOf(page)}/Program.cs", program);
                foreach (var usings in ManualBlock.Of(page).Where(block => block.IsGlobalUsings))
                    outside.Write($"{NameOf(page)}/{usings.FileName}", usings.Text);
                outside.Write($"{NameOf(page)}/{NameOf(page)}.csproj", outside.Project(program.Contains("WebApplication"), Added(page)));
            }
            var projects = Pages.Select(NameOf).Concat(CarelessAgent.WriteProjects(outside, version));
            var all = outside.Write(
                "all.slnx",
                $"<Solution>{string.Concat(projects.Select(name => $"""<Project Path="{name}/{name}.csproj" />"""))}</Solution>"
            );
            Reports = [.. (await outside.RunAsync("dotnet", "build", all)).Split('\n').Where(line => line.Contains(" COORD0"))];
        }

        public Task<string> RunAsync(string page) =>
            outside.RunAsync(Path.Combine(outside.Folder, NameOf(page), "bin", "Debug", "net11.0", NameOf(page)));

        public Task<string> RunAsFileAsync(string page)
        {
            var program = ManualBlock.Of(page).Single(block => block.IsProgram).Text;
            var file = outside.Write("app.cs", $"#:package Coordination@{version}\n{program}");
            // The built program shares this folder's database, so this one takes another order.
            string[] complaint = ["A-9", "Refund 700 cents."];
            return outside.RunAsync(
                "dotnet",
                ["run", "--artifacts-path", Path.Combine(outside.Folder, "app"), "--file", file, "--", .. complaint]
            );
        }

        /// <summary>Runs a program with a feature switch of the runtime turned off.</summary>
        public Task<string> RunWithoutAsync(string page, string feature)
        {
            var built = Path.Combine(outside.Folder, NameOf(page), "bin", "Debug", "net11.0", NameOf(page));
            var settings = JsonNode.Parse(File.ReadAllText($"{built}.runtimeconfig.json"))!;
            settings["runtimeOptions"]!["configProperties"] = new JsonObject { [feature] = false };
            return outside.RunAsync(
                "dotnet",
                "exec",
                "--runtimeconfig",
                outside.Write("without.json", settings.ToJsonString()),
                $"{built}.dll"
            );
        }

        public ValueTask DisposeAsync()
        {
            outside.Dispose();
            return ValueTask.CompletedTask;
        }

        // What a page without commands says in a sentence.
        private static string Added(string page) => page == Client ? "dotnet add package Coordination.Client" : Checkout.Read(page);

        private static string NameOf(string page) => page.Replace('/', '-')[..^".md".Length];
    }
}
