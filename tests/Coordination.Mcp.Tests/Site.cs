using System.Diagnostics;
using System.Text.Json.Nodes;
using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Mcp.Tests;

/// <summary>A folder with a lock file, in which <c>servers/mail.mjs</c> runs as the server <c>mail</c>.</summary>
internal sealed class Site : IAsyncDisposable
{
    public const string Token = "hunter2-hunter2";
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    public static readonly string Servers = Path.Combine(ManualBlock.Root, "tests", "Coordination.Mcp.Tests", "servers");
    public static readonly string Script = Path.Combine(Servers, "mail.mjs");

    private const string InitialTools = """
        [
          { "name": "send", "description": "Sends a mail.",
            "inputSchema": { "type": "object", "required": ["to"],
              "properties": { "to": { "type": "string" }, "text": { "type": "string" }, "requestId": { "type": "string" } } } },
          { "name": "status", "description": "Counts the mails.", "annotations": { "readOnlyHint": true }, "inputSchema": { "type": "object" } },
          { "name": "label", "annotations": { "idempotentHint": true },
            "inputSchema": { "type": "object", "properties": { "color": { "type": "string" } } } }
        ]
        """;

    private readonly List<PinnedServer> loaded = [];
    private Process? http;

    public Site() => File.WriteAllText(PathOf("tools.json"), InitialTools);

    public string Folder { get; } = Directory.CreateTempSubdirectory("coordination-mcp-").FullName;

    public string Lock => PathOf("mcp.lock.json");

    public IReadOnlyList<JsonNode> Calls => Log("calls");

    public static async Task<Site> PinnedAsync(string transport = "stdio", string? send = null)
    {
        var site = new Site();
        string[] address = ["--env", "MAIL_TOKEN", "--", "node", Script];
        if (transport == "http")
        {
            site.http = Process.Start(
                new ProcessStartInfo("node", [Script, "http"])
                {
                    WorkingDirectory = site.Folder,
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    UseShellExecute = false,
                }
            )!;
            var port = await site.http.StandardOutput.ReadLineAsync().WaitAsync(MaxWait);
            address = ["--url", $"http://127.0.0.1:{port}/mcp", "--header", "Authorization: Bearer ${MAIL_TOKEN}"];
        }

        var (exitCode, text) = await site.McpAsync(["pin", "mail", "--owner", "messaging", .. address]);
        exitCode.ShouldBe(0, text);
        site.Set("send", send ?? "{}");
        File.Delete(site.PathOf("starts.log"));
        return site;
    }

    public static async Task<(int ExitCode, string Text)> CommandAsync(params string[] arguments)
    {
        using var output = new StringWriter();
        var terminal = new Terminal(TextReader.Null, output, output)
        {
            Environment = new Dictionary<string, string?> { ["MAIL_TOKEN"] = Token, [TestDefaults.Variable] = TestDefaults.Newest },
        };
        return (await CoordinationCommand.RunAsync(arguments, terminal, CancellationToken.None), output.ToString());
    }

    /// <summary>Runs a conversation in which the model makes these calls, one list per turn, and returns what it was told.</summary>
    public static async Task<string[]> TalkAsync(AgentContext context, IEnumerable<AITool> tools, params ToolCallItem[][] turns)
    {
        await using var provider = Model(turns);
        var loop = context.ToolLoop(provider.Client(WireFormat.OpenAIChat));
        loop.AllowConcurrentInvocation = true;
        return (await loop.GetResponseAsync("Go on.", new ChatOptions { Tools = [.. tools] })).Text.Split('|');
    }

    public static ScriptedProvider Model(params ToolCallItem[][] turns) =>
        ScriptedProvider.Start(request =>
            request.AssistantTurns < turns.Length
                ? Reply.Of(turns[request.AssistantTurns])
                : Reply.Text(string.Join('|', request.ToolCalls.Select(call => call.Result)))
        );

    /// <summary>A process that has exited but has no parent to collect it counts as gone.</summary>
    public static bool IsRunning(JsonNode start)
    {
        try
        {
            using var process = Process.GetProcessById((int)start["pid"]!);
            return !OperatingSystem.IsLinux() || !File.ReadAllText($"/proc/{process.Id}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (Exception error) when (error is ArgumentException or IOException)
        {
            return false;
        }
    }

    public Task<(int ExitCode, string Text)> McpAsync(params string[] arguments) =>
        CommandAsync(["mcp", arguments[0], "--file", Lock, .. arguments[1..]]);

    public string PathOf(string file) => Path.Combine(Folder, file);

    public void Touch(string file) => File.WriteAllText(PathOf(file), "");

    /// <summary>The complete lines of one of the server's logs.</summary>
    public IReadOnlyList<JsonNode> Log(string name) =>
        File.Exists(PathOf($"{name}.log"))
            ? [.. File.ReadAllText(PathOf($"{name}.log")).Split('\n')[..^1].Select(line => JsonNode.Parse(line)!)]
            : [];

    public PinnedServer Load(Action<PinnedServerOptions>? configure = null, string name = "mail")
    {
        loaded.Add(
            PinnedServer.Load(
                Lock,
                name,
                options =>
                {
                    options.Variables = _ => Token;
                    configure?.Invoke(options);
                }
            )
        );
        return loaded[^1];
    }

    public JsonNode Pin(string tool) => JsonNode.Parse(File.ReadAllText(Lock))!["servers"]!["mail"]!["tools"]![tool]!;

    /// <summary>Edits a tool's settings in the lock file, as a reviewer does.</summary>
    public void Set(string tool, string settings)
    {
        var file = JsonNode.Parse(File.ReadAllText(Lock))!;
        foreach (var (name, value) in JsonNode.Parse(settings)!.AsObject())
        {
            file["servers"]!["mail"]!["tools"]![tool]![name] = value?.DeepClone();
        }

        if (settings != "{}")
        {
            File.WriteAllText(Lock, file.ToJsonString());
        }
    }

    public void ChangeTools(string from, string to) => Replace("tools.json", from, to);

    public void AddTool(string tool) => File.WriteAllText(PathOf("tools.json"), $"[{tool},{File.ReadAllText(PathOf("tools.json"))[1..]}");

    public void Replace(string file, string from, string to)
    {
        var text = File.ReadAllText(PathOf(file));
        text.ShouldContain(from, Case.Sensitive);
        File.WriteAllText(PathOf(file), text.Replace(from, to, StringComparison.Ordinal));
    }

    public async Task StopHttpAsync()
    {
        http?.Kill();
        await (http?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await StopHttpAsync();
        http?.Dispose();
        await Task.WhenAll(loaded.Select(server => server.DisposeAsync().AsTask()));
        Directory.Delete(Folder, recursive: true);
    }
}
