using System.Text.Json;
using Coordination.Mcp;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway;

/// <summary>Makes the requests <c>mcpTools</c> and <c>mcp</c>. The gateway has the lock file, the servers' secrets and the connections.</summary>
internal sealed class McpRequests : IRequestHandler
{
    /// <summary>The variables that any process needs, and that a lock file may pass to a server too.</summary>
    private static readonly string[] BasicVariables = ["PATH", "HOME", "LANG", "TZ", "TMPDIR"];

    /// <summary>Returns the options with this lock file, whose variables the program does not inherit.</summary>
    /// <exception cref="InvalidDataException">The file is missing or invalid.</exception>
    public static GatewayOptions WithLockFile(GatewayOptions options, string file)
    {
        var environment = options.Environment.ToDictionary(StringComparer.Ordinal);
        foreach (var name in LockReader.Read(file).SelectMany(server => server.Address.Variables).Except(BasicVariables))
        {
            environment[name] = null;
        }

        return options with
        {
            McpFile = file,
            Environment = environment,
        };
    }

    public bool TryMake(RemoteRequest request)
    {
        switch (request.Op)
        {
            case "mcpTools":
                var tools = request.Context.McpTools(ServerOf(request));
                request.Answer(
                    tools.Zip(
                        ServerOf(request).Pin.Included,
                        (function, pin) =>
                            new
                            {
                                Tool = pin.Name,
                                function.Name,
                                function.Description,
                                Parameters = function.JsonSchema,
                                IsGuarded = pin.Requires is not null,
                            }
                    )
                );
                return true;
            case "mcp" when request.Json.Flag("forModel"):
                request.Await(CallForModelAsync(request), text => text);
                return true;
            case "mcp":
                request.Await(CallAsync(request), Describe);
                return true;
            default:
                return false;
        }
    }

    private static PinnedServer ServerOf(RemoteRequest request)
    {
        var name = request.Json.Text("server");
        return request.Execution.Agent.Texts("mcp").Contains(name)
            ? request.Execution.Services.GetRequiredKeyedService<PinnedServer>(name)
            : throw new PermanentFailure(
                $"The agent uses the MCP server '{Text.Bounded(name, 100)}', but its option mcp does not list it."
            );
    }

    private static Task<McpResult> CallAsync(RemoteRequest request) =>
        request.Context.CallMcpAsync(
            ServerOf(request),
            request.Json.Text("tool"),
            request.Json.Member("args"),
            request.Json.Count("repetition") ?? 0,
            request.Json.Flag("decision") ? request.Context.Decision : null
        );

    private static async Task<string> CallForModelAsync(RemoteRequest request)
    {
        var (json, context) = (request.Json, request.Context);
        var approval = ToolRequests.ApprovalOf(json.Member("approval"));
        var function = context.McpTool(ServerOf(request), json.Text("tool"), approval, json.Flag("decision") ? context.Decision : null);
        var result = await ToolRequests.InvokeAsync(request, function);
        return result is IEnumerable<AIContent> contents ? string.Join('\n', contents.Select(TextOf)) : $"{result}";
    }

    /// <summary>The frameworks have no common form for a tool's media.</summary>
    private static string TextOf(AIContent content) =>
        content switch
        {
            TextContent text => text.Text,
            DataContent data => $"[{data.MediaType} omitted]",
            UriContent link => $"{link.Uri}",
            _ => "[content omitted]",
        };

    private static object Describe(McpResult result) =>
        new
        {
            result.Text,
            result.IsError,
            result.StructuredContent,
            Content = result.Json.Member("content") ?? JsonElement.Parse("[]"),
        };
}
