using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Coordination.Api.Tests;

/// <summary>The class <c>Chat</c> of the AI SDK, which <c>useChat</c> wraps, in a Node.js process.</summary>
public sealed class ChatPage : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    internal static readonly string Clients = Path.Combine(ManualBlock.Root, "tests", "Coordination.Api.Tests", "clients");

    private readonly Process node;

    public ChatPage()
    {
        Directory.Exists(Path.Combine(Clients, "node_modules", "ai")).ShouldBeTrue($"Run `npm ci` in {Clients}.");
        node = Process.Start(
            new ProcessStartInfo("node", [Path.Combine(Clients, "chat.mjs")])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;
    }

    /// <summary>Executes a command of <c>chat.mjs</c>. It returns when the response has ended, or the last message has the text <c>shows</c>.</summary>
    internal async Task<Shown> DoAsync(string command, object? values = null)
    {
        var line = JsonSerializer.SerializeToNode(values ?? new object())!;
        line["command"] = command;
        await node.StandardInput.WriteLineAsync(line.ToJsonString());
        var shown = await node.StandardOutput.ReadLineAsync().WaitAsync(MaxWait);
        return JsonSerializer.Deserialize<Shown>(shown.ShouldNotBeNull("Node.js has exited."), JsonSerializerOptions.Web)!;
    }

    public void Dispose()
    {
        node.Kill();
        node.Dispose();
    }

    /// <summary>What the page shows, and how many requests and <c>reset-step</c> chunks it has had since it was loaded.</summary>
    internal sealed record Shown(string Status, string? Error, string[] Messages, JsonNode[] Questions, int Requests, int Resets)
    {
        /// <summary>The parts of all messages, each as its type or its tool, and its content.</summary>
        public string[] Parts { get; init; } = [];

        /// <summary>The status in the metadata of the last message.</summary>
        public string? Turn { get; init; }

        public void ShouldBeReadyWith(params string[] messages)
        {
            Status.ShouldBe("ready", Error);
            Messages.ShouldBe(messages);
        }
    }
}
