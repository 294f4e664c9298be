using System.Globalization;
using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Presents a run as an A2A task, and its progress as updates. Pure.</summary>
/// <param name="Tool">The agent's entry.</param>
/// <param name="Run">The run, with its questions or its outcome.</param>
/// <param name="ContextId">The conversation's key, or the run's id if the agent holds no conversations.</param>
/// <param name="IsQueued">Whether an earlier turn has not ended.</param>
internal sealed record A2ATask(ServedTool Tool, ToolRun Run, string ContextId, bool IsQueued)
{
    public string Id => $"{Run.Id}";

    /// <summary>As A2A names it, without the prefix.</summary>
    public string State =>
        Run switch
        {
            { Outcome.Error: not null } => Run.Outcome.Status == RunInfo.Cancelled ? "CANCELED" : "FAILED",
            { Outcome: not null } or { Status: RunInfo.Completed } => "COMPLETED",
            { EndedAt: not null } => Run.Status == RunInfo.Cancelled ? "CANCELED" : "FAILED",
            { Questions.Count: > 0 } => "INPUT_REQUIRED",
            _ => IsQueued ? "SUBMITTED" : "WORKING",
        };

    /// <summary>The task has no provisional text: only a stream carries that.</summary>
    public object Snapshot(bool withArtifacts = true) =>
        new
        {
            Id,
            ContextId,
            status = Status(),
            artifacts = withArtifacts && Reply() is { } reply ? new[] { Artifact(reply) } : null,
        };

    public object StatusUpdate() =>
        new
        {
            statusUpdate = new
            {
                taskId = Id,
                ContextId,
                status = Status(),
            },
        };

    public object ArtifactUpdate(A2APart part, bool append, bool lastChunk) =>
        new
        {
            artifactUpdate = new
            {
                taskId = Id,
                ContextId,
                artifact = Artifact(part),
                append,
                lastChunk,
            },
        };

    /// <summary>Returns null unless the task has completed.</summary>
    public A2APart? Reply() =>
        Run.Outcome is not { Error: null, Output: var output } ? null
        : output is not { ValueKind: not JsonValueKind.Null } value ? new A2APart("")
        : Tool.Chat is not null ? new A2APart(ChatText.ReplyOf(Tool, value))
        : value.AsString() is { } text ? new A2APart(text)
        : new A2APart(null, value);

    private static object Artifact(A2APart part) => new { artifactId = "reply", parts = new[] { part } };

    private static IEnumerable<A2APart> PartsOf(RunQuestion asked) =>
        [
            new(asked.Text),
            new(
                null,
                new
                {
                    question = asked.Key,
                    name = asked.Asked.QuestionId,
                    asked.Asked.Schema,
                    asked.Open.Subject,
                }
            ),
        ];

    private object Status() =>
        Status(
            Run switch
            {
                { Outcome: { Error: null, Missing: { Count: > 0 } missing } } =>
                [
                    new($"The result is degraded. Missing: {string.Join("; ", missing)}"),
                ],
                { Outcome.Error: { } error } => [new(error)],
                { Outcome: null, Questions.Count: > 0 } => [.. Run.Questions.SelectMany(PartsOf)],
                { Outcome: null } when IsQueued => [new("The task waits for an earlier task of its context, which may need an answer.")],
                _ => [],
            }
        );

    private object Status(IReadOnlyList<A2APart> parts) =>
        new
        {
            state = $"TASK_STATE_{State}",
            timestamp = (Run.EndedAt ?? Run.AcceptedAt).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            message = parts.Count == 0
                ? null
                : new
                {
                    messageId = Run.Outcome is not null ? Id
                    : IsQueued ? $"{Id}-queued"
                    : string.Join('-', Run.Questions.Select(question => question.Key)),
                    role = "ROLE_AGENT",
                    taskId = Id,
                    ContextId,
                    parts,
                },
        };
}

/// <summary>A part of a message or an artifact. It has either text or data.</summary>
internal sealed record A2APart(string? Text, object? Data = null);
