using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Who has asked for a run.</summary>
public sealed record RunCaller
{
    /// <summary>The authenticated subject, 1 to 200 characters.</summary>
    public required string Subject { get; init; }

    /// <summary>The values of further claims, by their names.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? Claims { get; init; }

    /// <summary>The team whose program has asserted this identity. The host sets it. Absent: the HTTP API or a program without a team has.</summary>
    public string? Team { get; init; }
}

/// <summary>What a run's request has besides its plan, up to 3 KB as JSON. It is no part of the submission's identity.</summary>
public sealed record RunRequest
{
    /// <summary>A child run has the caller of its parent, whatever its submission says.</summary>
    public RunCaller? Caller { get; init; }

    /// <summary>A JSON object that a chat page has added to its request. It is untrusted input, and child runs do not get it.</summary>
    public JsonElement? Body { get; init; }
}

/// <summary>Validates a <see cref="RunRequest"/>.</summary>
internal static class RequestRules
{
    public static void Check(RunRequest? request, Findings findings)
    {
        if (request?.Caller is { } caller)
        {
            findings.Text("request.caller.subject", caller.Subject, Bounds.PartyLength);
        }

        if (request?.Body is { } body)
        {
            findings.Object("request.body", body);
        }
    }
}
