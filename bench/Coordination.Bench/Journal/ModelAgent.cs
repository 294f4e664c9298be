using System.Diagnostics;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Bench.Journal;

/// <summary>How many model calls a step makes, and how long the model takes on average.</summary>
internal sealed record Calls(int Count, int ModelMs);

/// <summary>The time of each call, without the time inside the model.</summary>
internal sealed record CallTimes(IReadOnlyList<double> Milliseconds);

/// <summary>Calls a model in the same process, one call after the other.</summary>
internal sealed class ModelAgent : IAgent<Calls, CallTimes>
{
    private static readonly ModelPrice Price = ModelPrice.FromUsd(input: 3, output: 15);

    public async Task<CallTimes> ExecuteAsync(Calls input, AgentContext context, CancellationToken cancellationToken)
    {
        using var model = new TimedModel(input.ModelMs);
        List<double> times = [];
        for (var number = 0; number < input.Count; number++)
        {
            var started = Stopwatch.GetTimestamp();
            await context.Ask(model, [new ChatMessage(ChatRole.User, $"{number}".PadRight(3_000, '.'))], price: Price);
            times.Add((Stopwatch.GetElapsedTime(started) - model.Took).TotalMilliseconds);
        }

        return new CallTimes(times);
    }

    private sealed class TimedModel(int milliseconds) : IChatClient
    {
        public TimeSpan Took { get; private set; }

        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var started = Stopwatch.GetTimestamp();
            await Task.Delay(Random.Shared.Next(milliseconds / 2, milliseconds * 3 / 2), cancellationToken);
            Took = Stopwatch.GetElapsedTime(started);
            return new ChatResponse(new ChatMessage(ChatRole.Assistant, "Done."))
            {
                ModelId = "bench",
                Usage = new() { InputTokenCount = 750, OutputTokenCount = 100 },
            };
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException("The agent does not stream.");

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
