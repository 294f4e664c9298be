using System.Text.Json;

namespace Coordination.TestHost;

/// <summary>Reads the folder that <c>coordination runs export --unfinished</c> has written. Every fault is an <see cref="InvalidDataException"/>.</summary>
internal static class ExportFolder
{
    private const string Remedy = "Write it with `coordination runs export --unfinished --to FOLDER`.";

    public static RecordingFolder ReadManifest(string folder)
    {
        var manifest = Read(
            RecordingFolder.ManifestIn(folder),
            text => JsonSerializer.Deserialize<RecordingFolder>(text, RecordingFile.Json)
        );
        return manifest?.Format != RecordingFolder.FormatName
                ? throw new InvalidDataException(
                    $"The export in '{folder}' has an unknown format. Update the package Coordination.TestHost."
                )
            : manifest.Runs.Count + manifest.Skipped.Count + manifest.Ballots.Count == 0
                ? throw new InvalidDataException(
                    $"The export in '{folder}' has no runs, so nothing was checked. Verify its database and agent type."
                )
            : manifest;
    }

    public static RunRecording ReadRun(string folder, Guid runId) =>
        Read(
            RecordingFolder.FileOf(folder, runId),
            text =>
                RecordingFile.Read(text) is var run && run.RunId == runId
                    ? run
                    : throw new InvalidDataException($"holds another run. {Remedy}")
        );

    private static T Read<T>(string file, Func<string, T> parse)
    {
        try
        {
            return File.Exists(file)
                ? parse(TextFile.Read(file, FileLimits.Export))
                : throw new InvalidDataException($"is missing. {Remedy}");
        }
        catch (InvalidDataException refusal)
        {
            throw new InvalidDataException($"The file '{file}' {refusal.Message}", refusal.InnerException);
        }
        catch (Exception error) when (error is JsonException or FileTooLargeException)
        {
            throw new InvalidDataException($"The file '{file}' is damaged. {Remedy}", error);
        }
    }
}
