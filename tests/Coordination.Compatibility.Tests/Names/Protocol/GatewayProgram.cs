using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Threading.Channels;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>A program that speaks the version of the gateway protocol that its <c>hello</c> names, whichever version the SDKs speak. It notes each message in a transcript.</summary>
internal sealed class GatewayProgram : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>The requests whose value has members of the protocol.</summary>
    private static readonly string[] Structured = ["tool", "model", "receive", "budget", "now", "uuid", "random", "key", "vote", "kept"];

    private readonly Channel<JsonElement> others = Channel.CreateUnbounded<JsonElement>();
    private readonly Dictionary<long, ProgramScope> scopes = [];
    private readonly Lock writing = new();
    private readonly NetworkStream stream;
    private readonly ScopeCode agents;
    private readonly Task reading;
    private int tests;
    private int version;

    public GatewayProgram(string address, Transcript transcript, ScopeCode agents)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(IPEndPoint.Parse(address));
        (stream, Transcript, this.agents) = (new NetworkStream(socket, ownsSocket: true), transcript, agents);
        reading = ReadAsync();
    }

    public Transcript Transcript { get; }

    /// <summary>Completes when it has answered a <c>ping</c>.</summary>
    public TaskCompletionSource Pinged { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Send(string type, object members, string? listedAs = null)
    {
        var message = JsonSerializer.SerializeToNode(members)!;
        message["type"] = type;
        if (type == "hello")
            version = (int)message["protocol"]!;
        Transcript.Add($"program {listedAs ?? type}", JsonSerializer.SerializeToElement(message));
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(message), (byte)'\n'];
        lock (writing)
        {
            stream.Write(line);
        }
    }

    /// <summary>Returns the next message that belongs to no scope.</summary>
    public Task<JsonElement> ReceiveAsync() => others.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

    /// <summary>Makes an operation of the test mode, and returns the message <c>tested</c>.</summary>
    public async Task<JsonElement> TryAsync(string op, object? members = null)
    {
        var message = JsonSerializer.SerializeToNode(members ?? new { })!;
        (message["op"], message["id"]) = (op, ++tests);
        Send("test", message, $"test {op}");
        var answer = await ReceiveAsync();
        answer.GetProperty("id").GetInt32().ShouldBe(tests);
        Transcript.Add($"gateway tested {op}", answer, op is "submit" or "questions" ? [] : ["value"]);
        return answer;
    }

    /// <summary>Makes an operation of the test mode, and returns its value.</summary>
    public async Task<JsonElement> TestAsync(string op, object? members = null)
    {
        var answer = await TryAsync(op, members);
        answer.TryGetProperty("value", out var value).ShouldBeTrue($"{op} has failed: {answer}");
        return value;
    }

    public async ValueTask DisposeAsync()
    {
        await stream.DisposeAsync();
        await reading;
    }

    private async Task ReadAsync()
    {
        using var lines = new StreamReader(stream, leaveOpen: true);
        try
        {
            while (await lines.ReadLineAsync() is { } line)
                Dispatch(JsonElement.Parse(line));
            others.Writer.Complete();
        }
        catch (Exception error)
        {
            others.Writer.Complete(error);
        }
    }

    private void Dispatch(JsonElement message)
    {
        var type = message.GetProperty("type").GetString();
        var id = message.TryGetProperty("scope", out var number) ? number.GetInt64() : 0;
        // Whether a step has a trace depends on the listeners in this process.
        if (type != "tested")
            Transcript.Add($"gateway {type}", message, "value", "traceparent");
        switch (type)
        {
            case "ping" when version > 1:
                Send("pong", new { });
                Pinged.TrySetResult();
                break;
            case "start":
                if (version > 1)
                    Send("started", new { scope = id });
                _ = (scopes[id] = new ProgramScope(this, message)).RunAsync(agents);
                break;
            case "call":
                var function = scopes[message.GetProperty("of").GetInt64()]
                    .FunctionOf(message.GetProperty("request").GetInt32(), message.GetProperty("function").ValueEquals("probe"));
                _ = (scopes[id] = new ProgramScope(this, message)).RunAsync(function);
                break;
            case "deliver":
                var op = scopes[id].OpOf(message.GetProperty("request").GetInt32());
                if (Structured.Contains(op) && message.TryGetProperty("value", out var value))
                    Transcript.Add($"gateway value of {op}", value, "value");
                scopes[id].Deliver(message);
                break;
            case "abort":
                scopes[id].Aborted.TrySetResult();
                break;
            case "end":
                scopes[id].End();
                break;
            case "part":
                break;
            default:
                others.Writer.TryWrite(message);
                break;
        }
    }
}
