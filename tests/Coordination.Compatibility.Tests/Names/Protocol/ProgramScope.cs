using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading.Channels;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>The code of a step or of a call. It returns the members of its request <c>return</c>.</summary>
internal delegate Task<object> ScopeCode(ProgramScope scope);

/// <summary>One scope of a <see cref="GatewayProgram"/>. Its code has one task, so each wait for a result ends an activation.</summary>
internal sealed class ProgramScope(GatewayProgram program, JsonElement opening)
{
    private static readonly string[] Immediate = ["now", "uuid", "random", "record", "key", "state", "mcpTools"];

    private readonly Channel<JsonElement> delivered = Channel.CreateUnbounded<JsonElement>();
    private readonly List<(string Op, ScopeCode? Call, ScopeCode? Probe)> requests = [];
    private JsonArray batch = [];

    /// <summary>The message <c>start</c> or <c>call</c>.</summary>
    public JsonElement Opening => opening;

    /// <summary>The request that the next one follows.</summary>
    public int After { get; set; }

    public TaskCompletionSource Aborted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string OpOf(int request) => requests[request - 1].Op;

    public ScopeCode FunctionOf(int request, bool isProbe) => (isProbe ? requests[request - 1].Probe : requests[request - 1].Call)!;

    /// <summary>Adds a request to the next batch, and returns its id.</summary>
    public int Add(string op, object? members = null, ScopeCode? call = null, ScopeCode? probe = null, bool isListed = true)
    {
        requests.Add((op, call, probe));
        var request = JsonSerializer.SerializeToNode(members ?? new { })!.AsObject();
        (request["op"], request["id"], request["after"]) = (op, requests.Count, After);
        batch.Add(request);
        if (isListed)
            program.Transcript.Add($"program request {op}", JsonSerializer.SerializeToElement(request), op == "emit" ? "message" : "value");
        return requests.Count;
    }

    /// <summary>Makes a request, and returns its value.</summary>
    public async Task<JsonElement> AskAsync(string op, object? members = null, ScopeCode? call = null, ScopeCode? probe = null)
    {
        Add(op, members, call, probe);
        var message = await NextAsync();
        return message.TryGetProperty("value", out var value) ? value : throw new InvalidOperationException($"{op} has failed: {message}");
    }

    /// <summary>Ends the activation, and returns the next message <c>deliver</c>.</summary>
    /// <exception cref="ChannelClosedException">The gateway has ended the scope.</exception>
    public async Task<JsonElement> NextAsync()
    {
        EndActivation();
        var message = await delivered.Reader.ReadAsync();
        var request = message.GetProperty("request").GetInt32();
        After = Immediate.Contains(OpOf(request)) ? After : request;
        return message;
    }

    public async Task RunAsync(ScopeCode code)
    {
        try
        {
            Add("return", await code(this));
        }
        catch (ChannelClosedException)
        {
            return;
        }
        catch (Exception error)
        {
            // The run's failure shows it to the test.
            Add("return", new { error = new { kind = "permanent", message = $"{error}" } }, isListed: false);
        }
        EndActivation();
    }

    public void Deliver(JsonElement message) => delivered.Writer.TryWrite(message);

    public void End() => delivered.Writer.TryComplete();

    private void EndActivation()
    {
        var sent = batch;
        batch = [];
        program.Send(
            "batch",
            new
            {
                scope = opening.GetProperty("scope"),
                requests = sent,
                ends = true,
            }
        );
    }
}
