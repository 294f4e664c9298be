using System.Text.Json;

namespace Coordination.Api;

/// <summary>Describes an entry as an A2A agent. Pure.</summary>
internal static class A2ACard
{
    public const string Version = "1.0";

    private const string PlainText = "text/plain";
    private const string Json = "application/json";

    /// <summary>An application may authenticate in any way, so the card names bearer tokens only if its reader has sent one.</summary>
    public static object Of(ResolvedTool agent, string url, bool usesBearer)
    {
        var tool = agent.Tool;
        var schema = agent.Input is { } input ? $" It must fit this JSON Schema: {JsonSerializer.Serialize(input, ToolJson.Options)}" : "";
        return new
        {
            tool.Name,
            tool.Description,
            version = (tool.IsAgent ? tool.Plan.Steps[0].Contract : null) ?? "1",
            supportedInterfaces = new[]
            {
                new
                {
                    url,
                    protocolBinding = "JSONRPC",
                    protocolVersion = Version,
                },
            },
            capabilities = new { streaming = true, pushNotifications = false },
            securitySchemes = usesBearer ? new { bearer = new { httpAuthSecurityScheme = new { scheme = "Bearer" } } } : null,
            securityRequirements = usesBearer ? new[] { new { schemes = new { bearer = new { list = Array.Empty<string>() } } } } : null,
            defaultInputModes = (string[])(tool.Chat is null ? [Json] : [PlainText, Json]),
            defaultOutputModes = (string[])[PlainText, Json],
            skills = new[]
            {
                new
                {
                    id = tool.Name,
                    tool.Name,
                    description = tool.Chat is null ? $"{tool.Description}\n\nSend the input as one data part.{schema}" : tool.Description,
                    tags = new[] { tool.Name },
                },
            },
        };
    }
}
