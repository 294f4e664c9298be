using System.Text.Json;

namespace Coordination.Client;

/// <summary>The manifest of a folder with one <see cref="RecordingFile"/> for each run. It is written last, so an interrupted export has none.</summary>
/// <param name="Format">Always <see cref="FormatName"/>.</param>
/// <param name="Runs">The runs that have a file. Readers ignore other files.</param>
/// <param name="Skipped">The runs that could not be exported.</param>
internal sealed record RecordingFolder(string Format, IReadOnlyList<Guid> Runs, IReadOnlyList<SkippedRun> Skipped)
{
    public const string FormatName = "coordination-runs.v1";

    public static readonly JsonSerializerOptions Indented = new(RecordingFile.Json) { WriteIndented = true, NewLine = "\n" };

    /// <summary>The ballots whose voting has not ended. Exports of release 0.4 have none.</summary>
    public IReadOnlyList<BallotRecording> Ballots { get; init; } = [];

    public static string ManifestIn(string folder) => Path.Combine(folder, "coordination-export.json");

    public static string FileOf(string folder, Guid runId) => Path.Combine(folder, $"replay-{runId}.json");

    /// <summary>Creates a file that only its owner can read, because exports contain payloads.</summary>
    public static async Task WriteAsync<T>(string file, T content, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        if (Path.GetDirectoryName(file) is { Length: > 0 } folder)
        {
            Directory.CreateDirectory(folder);
        }

        await using var stream = new FileStream(file, options);
        await JsonSerializer.SerializeAsync(stream, content, Indented, cancellationToken);
    }
}

/// <summary>A run that a <see cref="RecordingFolder"/> lacks.</summary>
internal sealed record SkippedRun(Guid RunId, string Cause);

/// <summary>An open ballot, and the voters that it may still ask. Votes are sealed, so it does not say who has voted.</summary>
internal sealed record BallotRecording(Guid BallotId, IReadOnlyList<string> Voters, Guid? RunId = null, string? StepId = null);
