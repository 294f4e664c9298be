using System.Text;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Host.Tests.Isolation;

/// <summary>What a <see cref="PayingAgent"/> does.</summary>
/// <param name="Calls">Its model calls, which cost two cents each.</param>
/// <param name="Pause">Where it waits for its run's gate: <see cref="InCall"/>, <see cref="AtEnd"/> or nowhere.</param>
/// <param name="Effects">Unpaid effects that it makes first.</param>
public sealed record Purchase(int Calls, string Pause = "", int Effects = 0)
{
    public const string InCall = "in the call";
    public const string AtEnd = "at the end";
}

/// <summary>What the budget has left, and the round trips of each effect and model call.</summary>
public sealed record Purchased(decimal? UsdLeft, IReadOnlyList<int> RoundTrips);

/// <summary>Calls a model whose price is only in the installation's list.</summary>
internal sealed class PayingAgent(PayingTeams teams) : IAgent<Purchase, Purchased>
{
    public const string Model = "listed";

    public static readonly ModelPrice Price = ModelPrice.FromUsd(input: 10, output: 100);

    private static readonly EffectTool Note = new("note", EffectClass.Keyed) { Scope = ["number"] };

    public async Task<Purchased> ExecuteAsync(Purchase input, AgentContext context, CancellationToken cancellationToken)
    {
        var gate = teams.Gate(context.RunId).Task;
        using var model = new FixedModel(input.Pause == Purchase.InCall ? gate : Task.CompletedTask);
        List<int> trips = [];
        for (var number = 0; number < input.Effects; number++)
            trips.Add(await RoundTripsAsync(context, () => context.Effect(Note, new { number }, (_, _) => Task.FromResult(true))));
        for (var number = 0; number < input.Calls; number++)
        {
            // The estimate is 1,000 input tokens, like the usage.
            ChatMessage[] prompt = [new(ChatRole.User, $"{number}".PadRight(2_984))];
            trips.Add(await RoundTripsAsync(context, () => context.Ask(model, prompt, new ChatOptions { MaxOutputTokens = 100 })));
        }
        if (input.Pause == Purchase.AtEnd)
            await gate.WaitAsync(cancellationToken);
        return new Purchased((await context.BudgetLeftAsync()).Usd, trips);
    }

    /// <summary>Counts the requests that name the run or charge a budget. The worker's polls and lease renewals do neither.</summary>
    private async Task<int> RoundTripsAsync(AgentContext context, Func<Task> call)
    {
        string[] markers = [Encoding.Latin1.GetString(context.RunId.ToByteArray(bigEndian: true)), "coordination.charge("];
        return (await teams.Counter.RecordAsync(call)).Count(request =>
            markers.Any(marker => request.Contains(marker, StringComparison.Ordinal))
        );
    }

    private sealed class FixedModel(Task ready) : IChatClient
    {
        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            await ready.WaitAsync(cancellationToken);
            return new ChatResponse(new ChatMessage(ChatRole.Assistant, "Done."))
            {
                ModelId = Model,
                Usage = new() { InputTokenCount = 1_000, OutputTokenCount = 100 },
            };
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException("The agent does not stream.");

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata(defaultModelId: Model) : null;

        public void Dispose() { }
    }
}
