using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>The project in C#. Gateway.Tests has those of the SDKs.</summary>
[Trait("tier", "wide")]
public sealed class The_project_that_init_writes(Feed feed)
{
    private static string Tool =>
        Path.Combine(Checkout.Root, "artifacts/bin/Coordination.Host", Feed.IsRelease ? "release" : "debug", "coordination");

    [Fact]
    public async Task With_Agent_Framework_builds_without_a_warning_and_passes_its_test()
    {
        using var outside = new Outside(feed);
        await outside.RunAsync(Tool, "init", "shop", "--framework", "agent-framework", "--packages", feed.Folder);

        (await outside.RunAsync("sh", "-c", "cd shop && dotnet test -p:TreatWarningsAsErrors=true")).ShouldContain("succeeded: 1");
    }

    [Fact]
    public async Task Builds_without_a_warning_passes_its_test_and_pays_an_order_once()
    {
        using var outside = new Outside(feed);
        await outside.RunAsync(Tool, "init", "csharp", "shop", "--packages", feed.Folder);

        (await TypeAsync("dotnet test -p:TreatWarningsAsErrors=true")).ShouldContain("succeeded: 1");
        (await TypeAsync("dotnet run --no-build --project Refunds -- A-1 900")).ShouldContain("Paid 900 cents");
        (await TypeAsync("dotnet run --no-build --project Refunds -- A-1 900")).ShouldNotContain("Paid 900 cents");

        Task<string> TypeAsync(string line) => outside.RunAsync("sh", "-c", $"cd shop && {line}");
    }

    [Theory, InlineData(ShellKind.Zsh), InlineData(ShellKind.PowerShell)]
    public async Task Has_a_README_whose_commands_work_in(ShellKind shell)
    {
        using var outside = new Outside(feed);
        var readme = await outside.RunAsync(Tool, "init", "csharp", "my shop", "--packages", feed.Folder);
        var command = shell.Running(
            "cd 'my shop'\n" + string.Concat(ManualBlock.Of("README.md", readme).Select(block => block.For(shell)))
        );

        var printed = await outside.RunAsync(command[0], command[1..]);

        printed.ShouldContain("succeeded: 1");
        printed.ShouldContain("Paid 900 cents");
    }
}
