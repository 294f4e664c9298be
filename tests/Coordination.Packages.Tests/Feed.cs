using System.Globalization;

namespace Coordination.Packages.Tests;

/// <summary>
/// The packages of this repository in a folder, packed once for all tests from what is built. Their version is new each time, so that no cache of
/// packages on this machine has another one of that name.
/// </summary>
public sealed class Feed : IAsyncLifetime
{
    public const string Tool = "Coordination.Tool";

    // "release" or "debug": the build these tests are part of.
    private static readonly string Configuration = Path.GetFileName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-feed-");

    public string Folder => folder.FullName;

    /// <summary>The version of the build that is packed.</summary>
    public static string Built { get; } = typeof(Feed).Assembly.GetName().Version!.ToString(3);

    public string Version { get; } =
        Built + "." + TimeProvider.System.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);

    public static bool IsRelease => Configuration == "release";

    internal Package Open(string id) => new(Path.Combine(Folder, $"{id}.{Version}.nupkg"));

    public async ValueTask InitializeAsync()
    {
        using var pack = OtherProgram.Start(
            Checkout.Root,
            new Dictionary<string, string>(),
            "dotnet",
            // A Debug build has no documentation files: packing makes them.
            [
                "pack",
                .. IsRelease ? ["--no-build"] : Array.Empty<string>(),
                "-c",
                Configuration,
                "-o",
                Folder,
                $"-p:PackageVersion={Version}",
            ]
        );
        await pack.EndAsync(TestContext.Current.CancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }
}
