using System.Text.Json;
using System.Text.Json.Nodes;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;

namespace Coordination.Mcp.Server;

/// <summary>Presents a run as a tool result or as a task. Pure.</summary>
internal static class McpResults
{
    private const int PollIntervalMs = 1_000;

    public static CallToolResult Error(string message) =>
        new() { IsError = true, Content = [new TextContentBlock { Text = Text.Bounded(message, 4_000) }] };

    /// <summary>Returns the run's outcome or, before its end, a handle for <c>run_status</c>.</summary>
    public static CallToolResult Result(ToolRun run)
    {
        var (runId, outcome) = (run.Id, run.Outcome);
        var message = outcome is not null
            ? outcome.Error
            : $"Run {runId} {(run.NeedsPerson ? "is waiting for a person to answer in the monitor" : "is still running")}. Do not repeat the call. "
                + $"Call {ServedTool.Status} with this runId to get the result, or {ServedTool.Cancel} to cancel it.";
        var output = outcome?.Output is { } value ? value.AsString() ?? JsonSerializer.Serialize(value, ToolJson.Options) : null;
        var isError = outcome?.Error is not null;
        var missing = outcome?.Missing is { Count: > 0 } lacks ? lacks : null;
        // A model may see only the text. The warning follows the output, which clients expect in the first block.
        var warning = missing is null ? null : Text.Bounded($"The result is degraded. Missing: {string.Join("; ", missing)}", 4_000);
        return new CallToolResult
        {
            IsError = isError,
            Content = [.. new[] { message, output, warning }.OfType<string>().Select(text => new TextContentBlock { Text = text })],
            // The outputs of a partial run need not match the tool's schema.
            StructuredContent = ToolJson.Of(
                new
                {
                    runId,
                    status = outcome?.Status ?? "running",
                    output = isError ? null : outcome?.Output,
                    missing,
                }
            ),
        };
    }

    /// <summary>The client learns questions and outcome from <c>tasks/get</c>.</summary>
    public static CreateTaskResult Created(ToolRun run) =>
        new()
        {
            TaskId = $"{run.Id}",
            Status = McpTaskStatus.Working,
            CreatedAt = run.AcceptedAt,
            LastUpdatedAt = run.AcceptedAt,
            TimeToLive = TimeSpan.FromMilliseconds((long)run.Retained.TotalMilliseconds),
            PollIntervalMs = PollIntervalMs,
        };

    /// <summary>Returns the result of <c>tasks/get</c>. A run that fails is a completed task with a tool error: <c>failed</c> is for protocol errors.</summary>
    public static JsonObject Task(ToolRun run, bool canAnswer)
    {
        var requests = new JsonObject();
        foreach (var question in canAnswer ? run.Questions : [])
        {
            if (QuestionForm.Of(question) is not { } form)
                continue;
            var parameters = new JsonObject
            {
                ["mode"] = "form",
                ["message"] = question.Text,
                ["requestedSchema"] = form,
            };
            requests[question.Key] = new JsonObject { ["method"] = RequestMethods.ElicitationCreate, ["params"] = parameters };
        }
        var task = new JsonObject
        {
            ["resultType"] = "complete",
            ["taskId"] = $"{run.Id}",
            ["status"] = "working",
            ["createdAt"] = run.AcceptedAt.UtcDateTime,
            ["lastUpdatedAt"] = (run.EndedAt ?? run.AcceptedAt).UtcDateTime,
            ["ttlMs"] = (long)run.Retained.TotalMilliseconds,
            ["pollIntervalMs"] = PollIntervalMs,
        };
        if (run.Outcome is { Status: "cancelled" } cancelled)
            (task["status"], task["statusMessage"]) = ("cancelled", cancelled.Error);
        else if (run.Outcome is not null)
        {
            var result = Result(run);
            result.ResultType = "complete";
            (task["status"], task["result"]) = ("completed", JsonSerializer.SerializeToNode(result, McpJsonUtilities.DefaultOptions));
        }
        else if (requests.Count > 0)
            (task["status"], task["inputRequests"]) = ("input_required", requests);
        else if (run.NeedsPerson)
            task["statusMessage"] = "Waiting for a person to answer in the monitor.";
        return task;
    }
}
