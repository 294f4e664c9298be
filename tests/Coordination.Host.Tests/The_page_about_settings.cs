using System.Runtime.CompilerServices;
using Coordination.Host.Settings;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Host.Tests;

/// <summary>docs/reference/settings.md and docs/operating/notifications.md tell of everything that a host can be told.</summary>
public sealed class The_page_about_settings
{
    [Theory]
    [InlineData("Runs", typeof(RunsOptions))]
    [InlineData("Delivery of messages", typeof(OutboxOptions))]
    [InlineData("Who may send what", typeof(GuardOptions))]
    [InlineData("HTTP API", typeof(ApiSettings))]
    [InlineData("Settings", typeof(NotificationSettings), "operating/notifications.md")]
    [InlineData("Settings", typeof(Gateway.GatewaySettings), "operating/gateway.md")]
    public void Names_every_member(string heading, Type options, string page = "reference/settings.md")
    {
        var part = Page(page).Split("\n## ").Single(one => one.StartsWith($"{heading}\n", StringComparison.Ordinal));

        // Some have members of their own, after a colon.
        options
            .GetProperties()
            .Select(property => property.Name)
            .Where(name => !part.Contains($"`{name}`", StringComparison.Ordinal) && !part.Contains($"`{name}:", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    private static string Page(string name, [CallerFilePath] string here = "") =>
        File.ReadAllText(Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "../../docs", name)));
}
