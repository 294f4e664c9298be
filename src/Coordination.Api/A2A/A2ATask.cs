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

    /// <summary>The task has no provisional text: only a stream carries that.</summary>
    public object Snapshot() =>
        new
        {
            Id,
            ContextId,
            status = Status(),
            artifacts = Reply() is { } reply ? new[] { Artifact(reply) } : null,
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
        Run switch
        {
            { Outcome: { Error: null, Missing: { Count: > 0 } missing } } => Status(
                "COMPLETED",
                [new($"The result is degraded. Missing: {string.Join("; ", missing)}")]
            ),
            { Outcome: { Error: null } } => Status("COMPLETED", []),
            { Outcome: { } outcome } => Status(outcome.Status == RunInfo.Cancelled ? "CANCELED" : "FAILED", [new(outcome.Error)]),
            { Questions.Count: > 0 } => Status("INPUT_REQUIRED", [.. Run.Questions.SelectMany(PartsOf)]),
            _ => Status(IsQueued ? "SUBMITTED" : "WORKING", []),
        };

    private object Status(string state, IReadOnlyList<A2APart> parts) =>
        new
        {
            state = $"TASK_STATE_{state}",
            message = parts.Count == 0
                ? null
                : new
                {
                    messageId = Run.Outcome is null ? string.Join('-', Run.Questions.Select(question => question.Key)) : Id,
                    role = "ROLE_AGENT",
                    taskId = Id,
                    ContextId,
                    parts,
                },
        };
}

/// <summary>A part of a message or an artifact. It has either text or data.</summary>
internal sealed record A2APart(string? Text, object? Data = null);
