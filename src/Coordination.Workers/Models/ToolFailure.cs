using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>What a model is told of a failed tool call. Nothing in it depends on timing.</summary>
internal sealed class ToolFailure(string code, string? detail)
{
    private static readonly string[] Members = ["code", "retryable", "retryAfterMs", "detail", "stillWorks"];

    public ToolFailure(EffectFailure cause)
        : this(cause.Code, cause.Detail) => Cause = cause;

    public string Code => code;

    /// <summary>The library has made every retry that could help.</summary>
    public bool Retryable { get; }

    public string? Detail => detail;

    /// <summary>Null where the arguments were refused before any call.</summary>
    internal EffectFailure? Cause { get; }

    /// <summary>What an earlier release told the model with this failure, once the legacy replay has found it out.</summary>
    internal IReadOnlyList<string>? LegacyStillWorks { get; set; }

    /// <summary>Whether a tool's result is this, or <see cref="EffectFailure.ToModel"/>.</summary>
    public static bool IsOne(JsonNode? result) =>
        result is JsonObject failure
        && failure.ContainsKey("retryable")
        && failure["code"]?.GetValueKind() == JsonValueKind.String
        && ReasonCode.All.Contains(failure["code"]!.GetValue<string>())
        && failure.All(member => Members.Contains(member.Key));

    public override string ToString() => JsonSerializer.Serialize(this, ChatJson.Options);
}
