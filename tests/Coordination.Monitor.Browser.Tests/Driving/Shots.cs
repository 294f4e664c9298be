using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Driving;

/// <summary>Pictures for people to look at, in the folder that COORDINATION_MONITOR_SHOTS names; without it none are taken.</summary>
internal static class Shots
{
    private static readonly string? Folder = Environment.GetEnvironmentVariable("COORDINATION_MONITOR_SHOTS") is { Length: > 0 } folder
        ? Directory.CreateDirectory(folder).FullName
        : null;

    public static Task TakeAsync(IPage page, string name) =>
        Folder is null
            ? Task.CompletedTask
            : page.ScreenshotAsync(
                new PageScreenshotOptions { Path = Path.Combine(Folder, $"{name}.png"), Animations = ScreenshotAnimations.Disabled }
            );
}
