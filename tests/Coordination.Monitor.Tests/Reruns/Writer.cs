using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Monitor.Tests.Reruns;

/// <summary>What a step does besides asking a model.</summary>
internal sealed record Chapter
{
    /// <summary>The text of the step before it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Before { get; init; }
    public bool Pays { get; init; }

    /// <summary>Fails as long as <see cref="Outside.IsBroken"/> is set.</summary>
    public bool Breaks { get; init; }
    public bool Asks { get; init; }
    public int Pad { get; init; }
    public Chapter? Child { get; init; }

    /// <summary>A shared record that the step has when it runs as a child.</summary>
    public string? Record { get; init; }

    /// <summary>Submits a payment for this time, and does not wait for it.</summary>
    public DateTimeOffset? PaysAt { get; init; }
}

internal sealed record Written(string Text);

/// <summary>The model and the payment service. They log every call that really reaches them.</summary>
internal sealed class Outside
{
    public ConcurrentQueue<(Guid Run, string Call)> Calls { get; } = new();
    public bool IsBroken { get; set; } = true;

    public string[] Of(Guid run) => [.. Calls.Where(call => call.Run == run).Select(call => call.Call)];
}

/// <summary>Several of these always agree.</summary>
internal sealed class Same : IAgent<Chapter, Written>
{
    public Task<Written> ExecuteAsync(Chapter input, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(new Written("same"));
}

/// <summary>Appends its step's id to the text before it.</summary>
internal sealed class Writer(Outside outside, RunClient runs) : ICompensatingAgent<Chapter, Written>
{
    private static readonly EffectTool Pay = new("pay", EffectClass.Keyed);

    public async Task<Written> ExecuteAsync(Chapter input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Asks)
            context.Ask<bool>("approve", "Is it right?");
        if (input.Breaks && outside.IsBroken)
            throw new PermanentFailure("It is broken.");
        using var provider = new Provider(() => Log(context, "model"));
        await context.Ask(provider, [new(ChatRole.User, "Go on")], new ChatOptions { ModelId = "small" });
        if (input.Pays)
            await context.Effect(Pay, 1, (_, _) => Task.FromResult(Log(context, "pay")));
        if (input.Child is { } child)
        {
            var plan = Plan.Named("part").Step("part", "writer", child, compensateWith: child.Pays ? "writer" : null);
            await context.CallAsync("part", child.Record is null ? plan : plan.Records(child.Record), cancellationToken);
        }
        if (input.PaysAt is { } time)
        {
            var payment = Plan.Named("later").Step("pay", "writer", new Chapter { Pays = true });
            await runs.SubmitAsync(payment, new SubmitOptions { StartAt = time }, cancellationToken);
        }
        return new Written($"{input.Before}{new string('.', input.Pad)}{context.StepId} ");
    }

    public Task CompensateAsync(Chapter input, Written output, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect(Pay, -1, (_, _) => Task.FromResult(Log(context, "refund")));

    private bool Log(AgentContext context, string call)
    {
        outside.Calls.Enqueue((context.RunId, $"{call} {context.StepId}"));
        return true;
    }

    private sealed class Provider(Action called) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            called();
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "Done")));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
