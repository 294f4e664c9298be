using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

/// <summary>The input of <c>call.v1</c>.</summary>
internal sealed record ClientCall(string Route, bool Streams = false)
{
    public bool UsesAiSdk { get; init; }
    public string Backend { get; init; } = "open";
    public string Model { get; init; } = "first";

    /// <summary>The provider's address, for a call without the gateway.</summary>
    public string? Url { get; init; }
    public Dictionary<string, string> Headers { get; init; } = [];
    public Dictionary<string, string> Query { get; init; } = [];
    public JsonObject Body { get; init; } = [];
    public string? Project { get; init; }
    public int? TimeoutMs { get; init; }

    /// <summary>The word at which the agent closes the stream.</summary>
    public string? StopsAt { get; init; }

    /// <summary>The client's own retries.</summary>
    public int Retries { get; init; }
    public bool Parses { get; init; }

    /// <summary>Whether a check rejects each answer that has the word "wrong", and quotes it.</summary>
    public bool Checks { get; init; }
    public bool Catches { get; init; } = true;

    /// <summary>Whether a read's function makes the call.</summary>
    public bool IsNested { get; init; }
}

/// <summary>What the agent and the provider have seen of a call.</summary>
internal sealed record ClientOutcome(RunInfo Run, ModelRequest[] Requests)
{
    public string? Answer => Output.At("answer").AsString();
    public string? Error => Output.At("error").AsString();
    public bool IsFailure => Output.At("isFailure").ValueKind == JsonValueKind.True;

    private JsonElement Output => Run.Outputs.Values.ShouldHaveSingleItem($"{Run.Reason}: {Run.Detail}");
}

/// <summary>The test classes that share the programs of <c>call.v1</c>.</summary>
[CollectionDefinition(nameof(ClientCalls))]
public sealed class ClientCalls : ICollectionFixture<ModelHosts>;

internal static class ClientCallExtensions
{
    public static Task<ModelHost> OfAsync(this ModelHosts hosts, string sdk, string defaults = TestDefaults.Newest) =>
        hosts.OfAsync(Sdk.Named(sdk).ModelCalls(defaults), _ => throw new InvalidOperationException("No call has begun."));

    /// <summary>The provider gives the replies in turn, and repeats the last one.</summary>
    public static Task<ClientOutcome> CallAsync(this ModelHost host, ClientCall call, params Reply[] replies) =>
        host.RunAsync(Plan.Named("call").Step("call", "call", call), replies);

    public static async Task<ClientOutcome> RunAsync(this ModelHost host, PlanBuilder plan, params Reply[] replies)
    {
        var (next, token) = (0, TestContext.Current.CancellationToken);
        host.Begin(_ => replies[Math.Min(Interlocked.Increment(ref next), replies.Length) - 1]);
        var run = await host.Test.Runs.SubmitAsync(plan.Within(TimeSpan.FromDays(1)), cancellationToken: token);
        return new(await host.Test.RunToEndAsync(run, token), host.Requests);
    }
}
