using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway;

/// <summary>Surrounds each call of a program's function. Only a test host has one.</summary>
internal interface ICallInterceptor
{
    Task<JsonElement> CallAsync(string tool, AgentContext context, Func<Task<JsonElement>> call);
}

/// <summary>One request of a batch, and the ways to answer it.</summary>
internal sealed class RemoteRequest(RemoteScope scope, JsonElement json, CancellationTokenSource cancellation)
{
    public string Op { get; } = json.Text("op");
    public int Id { get; } = json.Count("id") ?? throw JsonMembers.Invalid("id", "a whole number");
    public int After { get; } = json.Count("after") ?? 0;
    public JsonElement Json => json;
    public RemoteScope Scope => scope;
    public RemoteExecution Execution => scope.Execution;
    public AgentContext Context => Execution.Context;

    /// <summary>Fires when the program cancels the request.</summary>
    public CancellationToken Token => cancellation.Token;

    /// <summary>The flow of the requests after this one. By default it is the one that the handler leaves.</summary>
    public ExecutionContext? Flow { get; set; }

    /// <summary>The body that the program has sent beside the request, which names only its <c>digest</c>.</summary>
    public byte[]? Body { get; set; }

    /// <summary>The recorded request that stands for the body.</summary>
    public Request? Recorded { get; set; }

    /// <summary>Whether the request only limits other requests.</summary>
    public bool IsTimeLimit { get; set; }

    /// <summary>Whether the program has been sent a part of the request's stream.</summary>
    public bool HasParts { get; set; }

    /// <summary>Whether the request was answered at once, and so does not advance its flow.</summary>
    public bool IsImmediate { get; private set; }

    public void Cancel() => cancellation.Cancel();

    /// <summary>Delivers the call's value or failure. The task must complete on the thread on which the scheduler delivers it.</summary>
    public void Await<T>(Task<T> call, Func<T, object?> value) => scope.Await(this, call, value);

    /// <summary>Delivers a value before any other result.</summary>
    public void Answer(object? value)
    {
        IsImmediate = true;
        Await(Task.FromResult(value), known => known);
    }

    /// <summary>Executes one of the request's functions in the program, as the body of its effect or read.</summary>
    public Task<JsonElement> CallAsync(string? key, CancellationToken cancellationToken, string function = "call", JsonObject? more = null)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromException<JsonElement>(ProgramErrors.NotStarted());
        }

        // The function's own requests are invisible here. Without this, a suspension inside it would count as proof that it has not acted.
        if (key is not null && Context.Session.Find(key)?.Class is EffectClass.Keyed or EffectClass.Probed or EffectClass.Irreversible)
        {
            EffectScope.Current?.Sent(HttpMethod.Post);
        }

        var call = more ?? [];
        (call["type"], call["of"], call["request"], call["function"], call["key"]) = ("call", scope.Id, Id, function, key);
        call["notAfter"] = (TimeProvider.System.GetUtcNow() + TimeToStart())?.ToUnixTimeMilliseconds();
        return function == "call" && Execution.Services.GetService<ICallInterceptor>() is { } interceptor
            ? interceptor.CallAsync(ToolOf(key), Context, RunAsync)
            : RunAsync();

        Task<JsonElement> RunAsync() => RemoteScope.RunAsync(Execution, call, isCall: true, cancellationToken);
    }

    private string ToolOf(string? key) =>
        json.Value("tool").TextOrNull("name") ?? (Context.Session.Find(key ?? "")?.Tool is { } id ? id[..id.LastIndexOf('@')] : "");

    /// <summary>Returns what has the program validate an answer or a payload before it is recorded; null if the request offers no check.</summary>
    public Func<JsonElement, Task<string?>>? Check() => json.Flag("check") ? CheckAsync : null;

    /// <summary>Returns what the program's check finds wrong with a model's answer; null if nothing.</summary>
    public async Task<string?> CheckAnswerAsync(JsonObject answer, CancellationToken cancellationToken) =>
        FaultIn(await RemoteScope.CheckAnswerAsync(Execution, CheckOf(answer), cancellationToken));

    private async Task<string?> CheckAsync(JsonElement value) =>
        FaultIn(
            await RemoteScope.RunAsync(
                Execution,
                CheckOf(JsonSerializer.SerializeToNode(value)),
                isCall: true,
                Context.Session.Settings.Stop
            )
        );

    private static string? FaultIn(JsonElement verdict) => verdict.TextOrNull("fault") is { } fault ? Text.Bounded(fault, 500) : null;

    private JsonObject CheckOf(JsonNode? value) =>
        new()
        {
            ["type"] = "call",
            ["of"] = scope.Id,
            ["request"] = Id,
            ["function"] = "check",
            ["value"] = value,
        };

    /// <summary>Sends a message about this request, which opens no activation.</summary>
    public void Send(string type, JsonObject members)
    {
        (members["type"], members["scope"], members["request"]) = (type, scope.Id, Id);
        Execution.Program.Send(members);
    }

    /// <summary>Once the lease, the call's timeout or the attempt's has passed, another worker may resolve the call, so a frozen program must not start it.</summary>
    private TimeSpan? TimeToStart()
    {
        var (journal, flow) = (Context.Session.Journal, Context.Session.Scheduler.Current);
        TimeSpan?[] limits =
        [
            journal.LeaseLeft,
            flow.Call is null ? flow.Scope.Timeout : null,
            // A stop can pause the attempt beyond its deadline.
            Context.Deadline > journal.Now
                ? Context.Deadline - journal.Now
                : null,
        ];
        return limits.Min();
    }
}
