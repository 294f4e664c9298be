using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The limit and the stored form of a <see cref="RunRequest"/>, and the request that a new run gets. The stored form also has the run's title. Pure.</summary>
internal static class StoredRequest
{
    /// <summary>A command has this much room beside the largest input and the largest answers.</summary>
    private const int MaxBytes = 3 * 1024;

    public const string TooLarge =
        "The caller's identity and the request's body must not exceed 3 KB together. Pass fewer claims, or put the data into the input.";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull,
        Encoder = AgentJson.Options.Encoder,
    };

    public static RunRequest? Of(RunCaller? caller, JsonElement? body) =>
        caller is null && body is null ? null : new RunRequest { Caller = caller, Body = body };

    public static bool Fits(RunRequest? request) =>
        request is null || JsonSerializer.SerializeToUtf8Bytes(request, Json).Length <= MaxBytes;

    public static RunRequest? Read(string? stored) => Parse(stored) is { } known ? Of(known.Caller, known.Body) : null;

    public static string? TitleOf(string? stored) => Parse(stored)?.Title;

    /// <summary>Returns the request of a child run. It has its parent's caller, and its parent's title unless it has a title or a business scope.</summary>
    public static string? OfChild(SubmitRun child, string? ofParent)
    {
        var parent = Parse(ofParent);
        return Write(new Stored(parent?.Caller, Body: null, child.Title ?? (child.BusinessScope is null ? parent?.Title : null)));
    }

    /// <summary>Returns the request of a root run. An identity that a team asserts names that team, whatever the team has written.</summary>
    public static string? OfRoot(SubmitRun run, string? team)
    {
        var caller = team is not null && run.Request?.Caller is { } asserted ? asserted with { Team = team } : run.Request?.Caller;
        return Write(new Stored(caller, run.Request?.Body, run.Title));
    }

    private static string? Write(Stored stored) => stored is (null, null, null) ? null : JsonSerializer.Serialize(stored, Json);

    private static Stored? Parse(string? stored) => stored is null ? null : JsonSerializer.Deserialize<Stored>(stored, Json);

    private sealed record Stored(RunCaller? Caller, JsonElement? Body, string? Title);
}
