using System.Text;
using System.Text.Json.Nodes;

namespace Coordination.Mcp.Server.Tests;

/// <summary>Speaks MCP over plain HTTP, as a client of revision 2026-07-28.</summary>
internal sealed record RawClient(string Url, string? Token)
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);
    public static readonly HttpClient Http = new();

    public bool HasTasks { get; init; } = true;
    public (string Name, string Value)[] Headers { get; init; } = [];

    public async Task<HttpResponseMessage> PostAsync(string body, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Url)
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        request.Headers.Accept.ParseAdd("application/json, text/event-stream");
        request.Headers.Authorization = Token is null ? null : new("Bearer", Token);
        foreach (var (name, value) in Headers.Concat(headers))
            request.Headers.Add(name, value);
        return await Http.SendAsync(request, TestContext.Current.CancellationToken);
    }

    public Task<HttpResponseMessage> PostAsync(string method, object parameters)
    {
        var members = JsonSerializer.SerializeToNode(parameters)!.AsObject();
        // csharpier-ignore
        members["_meta"] = JsonNode.Parse(
            $$"""
            {
              "io.modelcontextprotocol/protocolVersion": "2026-07-28",
              "io.modelcontextprotocol/clientInfo": { "name": "test", "version": "1" },
              "io.modelcontextprotocol/clientCapabilities": { "elicitation": {}, "extensions": { {{(HasTasks ? "\"io.modelcontextprotocol/tasks\": {}" : "")}} } }
            }
            """
        );
        (string, string)[] name = (members["name"] ?? members["taskId"]) is { } routed ? [("Mcp-Name", $"{routed}")] : [];
        var body = JsonSerializer.Serialize(
            new
            {
                jsonrpc = "2.0",
                id = 1,
                method,
                @params = members,
            }
        );
        return PostAsync(body, [("MCP-Protocol-Version", "2026-07-28"), ("Mcp-Method", method), .. name]);
    }

    /// <summary>Returns the response's result or error.</summary>
    public async Task<JsonNode> SendAsync(string method, object parameters)
    {
        using var response = await PostAsync(method, parameters);
        var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        var message = JsonNode.Parse(text[text.IndexOf('{', StringComparison.Ordinal)..])!;
        return message["result"] ?? message["error"]!;
    }

    public Task<JsonNode> CallAsync(string name, object arguments) => SendAsync("tools/call", new { name, arguments });

    public async Task<string> StartAsync(string name, object arguments)
    {
        var task = await CallAsync(name, arguments);
        return (string?)task["taskId"] ?? throw new InvalidOperationException($"No task: {task}");
    }

    public Task<JsonNode> GetAsync(string taskId) => SendAsync("tasks/get", new { taskId });

    public Task<JsonNode> AnswerAsync(string taskId, string key, object content, string action = "accept") =>
        SendAsync(
            "tasks/update",
            new { taskId, inputResponses = new Dictionary<string, object>(StringComparer.Ordinal) { [key] = new { action, content } } }
        );

    /// <summary>Polls a task until its status or status message contains the text.</summary>
    public async Task<JsonNode> UntilAsync(string taskId, string text)
    {
        JsonNode task = new JsonObject();
        await Eventually.Until(
            async () =>
            {
                task = await GetAsync(taskId);
                return Shown().Contains(text, StringComparison.Ordinal) || (string?)task["status"] is not ("working" or "input_required");
            },
            Deadline,
            $"the task to be {text}",
            TestContext.Current.CancellationToken
        );
        Shown().ShouldContain(text, customMessage: $"{task["message"]}");
        return task;

        string Shown() => $"{task["status"]} {task["statusMessage"]}";
    }

    /// <summary>Calls a tool as a task, and returns its result.</summary>
    public async Task<JsonNode> RunAsync(string name, object arguments) =>
        (await UntilAsync(await StartAsync(name, arguments), "completed"))["result"]!;
}

internal static class ToolResults
{
    public static string Text(this JsonNode result) => (string?)result["content"]?[0]?["text"] ?? $"{result}";

    public static string Error(this JsonNode result)
    {
        ((bool?)result["isError"]).ShouldBe(true, $"{result}");
        return result.Text();
    }

    public static void ShouldBeJson(this JsonNode? actual, string expected) =>
        JsonNode.DeepEquals(actual, JsonNode.Parse(expected)).ShouldBeTrue($"{actual}");
}
