using System.Text.Json;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads the outputs and answers of a run's row. The view of payloads parses them in the database, which fails on some valid JSON.</summary>
internal static class StoredContent
{
    public static IReadOnlyDictionary<string, StepContent> Parse(string? json) =>
        (json is null ? null : JsonSerializer.Deserialize(json, RunJson.Default.DictionaryStringStepContent)) ?? [];
}
