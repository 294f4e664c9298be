using System.Security.Cryptography;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>The export file of a run. Readers ignore members that they do not know, so only a change that they would misread raises the version.</summary>
/// <param name="Format">Always <c>coordination-run</c>.</param>
/// <param name="Version">The version of the format.</param>
/// <param name="Checksum">SHA-256 of the canonical JSON of <paramref name="Run"/>, so reformatting does not change it.</param>
/// <param name="Run">The <see cref="RunRecording"/>.</param>
internal sealed record RecordingFile(string Format, int Version, string Checksum, JsonElement Run)
{
    /// <summary>The limit on the values of one export, in characters.</summary>
    public const int MaxValues = 64 * 1024 * 1024;

    private const string FormatName = "coordination-run";
    private const int CurrentVersion = 1;

    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public static RecordingFile Of(RunRecording run)
    {
        var json = JsonSerializer.SerializeToElement(run, Json);
        return new RecordingFile(FormatName, CurrentVersion, ChecksumOf(json), json);
    }

    /// <exception cref="InvalidDataException">The file is too large, damaged, foreign or of a newer format. The message names it.</exception>
    public static RunRecording Load(string path)
    {
        try
        {
            return Read(TextFile.Read(path, FileLimits.Export));
        }
        catch (FileTooLargeException large)
        {
            throw new InvalidDataException($"The file '{path}' is larger than the limit of {large.Megabytes} MB.", large);
        }
        catch (InvalidDataException refusal)
        {
            throw new InvalidDataException($"The file '{path}' {refusal.Message}", refusal.InnerException);
        }
    }

    /// <exception cref="InvalidDataException">The text is damaged, foreign or of a newer format. The message continues a sentence about the file.</exception>
    public static RunRecording Read(string text)
    {
        try
        {
            var options = new JsonDocumentOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
            return Read(JsonElement.Parse(text, options));
        }
        catch (JsonException error)
        {
            throw new InvalidDataException(
                string.IsNullOrWhiteSpace(text) ? "is empty. Export the run again."
                    : text.Contains($"\"{FormatName}\"", StringComparison.Ordinal)
                        ? $"is damaged: it is cut off or is not valid JSON in line {error.LineNumber + 1}. Export the run again."
                    : "is not a run export: it is not JSON in UTF-8, or in UTF-16 with a byte order mark. Create one with `coordination runs export`.",
                error
            );
        }
    }

    private static RunRecording Read(JsonElement file)
    {
        if (file.At("format").AsString() != FormatName)
        {
            throw new InvalidDataException(
                file.At("events").ValueKind == JsonValueKind.Array && file.At("journal").ValueKind == JsonValueKind.Array
                    ? "is the monitor's export of a run's page, which lacks the results of calls. Use \"Export for replay\" or `coordination runs export`."
                    : $"is not a run export: it lacks \"format\": \"{FormatName}\". Create one with `coordination runs export`."
            );
        }

        if (file.At("version").AsInteger() is var version and not CurrentVersion)
        {
            throw new InvalidDataException(
                version > CurrentVersion
                    ? $"has format version {version}, and this release reads version {CurrentVersion}. Update the package Coordination.Workers."
                    : "is damaged: it has no valid format version. Export the run again."
            );
        }

        try
        {
            if (
                file.At("checksum") is { ValueKind: not JsonValueKind.Undefined } sum
                && !CanonicalForms.Hashes(file.At("run")).Contains(sum.AsString() ?? "")
            )
            {
                throw new InvalidDataException(
                    "is damaged: its content does not match its checksum. Export the run again. If you edited it on purpose, remove the member \"checksum\"."
                );
            }

            return file.At("run").Deserialize<RunRecording>(Json) is { } run && run.Steps.All(IsWhole)
                ? run
                : throw new JsonException("A list has an item that is null.");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            var where = (error as JsonException)?.Path is { Length: > 0 } path ? $"run{path[1..]}" : "run";
            throw new InvalidDataException(
                $"is damaged: a member is missing or has the wrong type at {where}. Export the run again.",
                error
            );
        }
    }

    private static bool IsWhole(StepRecording? step) =>
        step is not null
        && (
            (IEnumerable<object?>)
                [.. step.Questions, .. step.Records, .. step.Children, .. step.Journal, .. step.Conversation?.History ?? []]
        ).All(item => item is not null)
        && (step.Compensation?.Execution is not { } execution || IsWhole(execution));

    private static string ChecksumOf(JsonElement run) => Convert.ToHexStringLower(SHA256.HashData(CanonicalJson.Of(run)));
}
