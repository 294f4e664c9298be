using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The limit and the stored form of a <see cref="RunRequest"/>, and the request that a new run gets. Pure.</summary>
internal static class StoredRequest
{
    /// <summary>A command has this much room beside the largest input and the largest answers.</summary>
    private const int MaxBytes = 3 * 1024;

    public const string TooLarge = "The caller's identity and the request's body must not exceed 3 KB together.";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull,
        Encoder = AgentJson.Options.Encoder,
    };

    public static RunRequest? Of(RunCaller? caller, JsonElement? body) =>
        caller is null && body is null ? null : new RunRequest { Caller = caller, Body = body };

    public static bool Fits(RunRequest? request) =>
        request is null || JsonSerializer.SerializeToUtf8Bytes(request, Json).Length <= MaxBytes;

    public static string? Write(RunRequest? request) => request is null ? null : JsonSerializer.Serialize(request, Json);

    public static RunRequest? Read(string? stored) => stored is null ? null : JsonSerializer.Deserialize<RunRequest>(stored, Json);

    /// <summary>Returns what a child run inherits of its parent's stored request.</summary>
    public static string? OfChild(string? ofParent) => Write(Of(Read(ofParent)?.Caller, body: null));

    /// <summary>Returns the request of a root run. An identity that a team asserts names that team, whatever the team has written.</summary>
    public static string? OfRoot(RunRequest? request, string? team) =>
        Write(team is not null && request?.Caller is { } caller ? request with { Caller = caller with { Team = team } } : request);
}
