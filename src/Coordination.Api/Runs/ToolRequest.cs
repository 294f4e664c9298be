using System.Text.Json;
using Coordination.AspNetCore;

namespace Coordination.Api;

/// <summary>What a caller sends to start a run.</summary>
/// <param name="Key">Makes the request safe to repeat. Null stands for a key that is not a string.</param>
/// <param name="Input">The agent's input, or the arguments of a plan.</param>
internal sealed record ToolRequest(string? Key, JsonElement Input)
{
    private const string GeneratedPrefix = "server-key-";

    public IReadOnlyList<KeyValuePair<string, string>> Labels { get; init; } = [];
    public DateTimeOffset? StartAt { get; init; }
    public RequestedLimits Limits { get; init; } = RequestedLimits.None;

    /// <summary>What operators see as the run's title. That is no part of what a repeated request must match.</summary>
    public string? Title { get; init; }

    /// <summary>Who sends it. That is no part of what a repeated request must match.</summary>
    public Contracts.V1.RunCaller? Identity { get; init; }

    /// <summary>What the entry gives the run. That is no part of what a repeated request must match.</summary>
    public (string? FairnessKey, Workers.RunPriority? Priority) Scheduling { get; init; }

    /// <summary>In MCP, the key is one of the arguments. An agent whose input has such a member gets this value.</summary>
    public JsonElement? InputWithKey { get; init; }

    public static string NewKey() => $"{GeneratedPrefix}{Guid.NewGuid():N}";

    /// <summary>Whether a key has the form of <see cref="NewKey"/>.</summary>
    public static bool IsGenerated(string key) =>
        key.StartsWith(GeneratedPrefix, StringComparison.Ordinal) && Guid.TryParseExact(key.AsSpan(GeneratedPrefix.Length), "N", out _);

    /// <summary>Returns the caller's own key. If there is none, or it is a UUID, the labels say more about the run.</summary>
    public static string? TitleOf(string? ownKey, IReadOnlyList<KeyValuePair<string, string>> labels) =>
        labels.Count > 0 && (ownKey is null || Guid.TryParse(IdempotencyHeader.KeyOf(ownKey), out _))
            ? string.Join(", ", labels.Select(label => $"{label.Key}={label.Value}"))
            : ownKey;
}
