using System.Collections.Concurrent;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public enum Change
{
    None,
    OptionalMember,
    Prompt,
    Amount,
    RemovedCall,
    Definition,
    OutsideCall,
}

/// <summary>One build of a worker, and the calls that it has really made.</summary>
internal sealed class Build(Change change) : IChatClient
{
    public Change Change => change;
    public ConcurrentQueue<(string Tool, int Ticket)> Calls { get; } = new();

    public Task Make(string tool, int ticket)
    {
        Calls.Enqueue((tool, ticket));
        return Task.CompletedTask;
    }

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Calls.Enqueue(("model", int.Parse(messages.Last().Text.Split('#')[1], System.Globalization.CultureInfo.InvariantCulture)));
        var usage = new UsageDetails { InputTokenCount = 100_000, OutputTokenCount = 0 };
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "Refund it.")) { ModelId = "judge", Usage = usage });
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata("test", defaultModelId: "judge") : null;

    public void Dispose() { }
}

/// <summary>Its number decides whether the step waits before its refund, and whether its replay is strict.</summary>
internal sealed record Ticket(int Number)
{
    public string AgentType => Number % 4 < 2 ? "refunder" : "lenient";
    public bool WaitsEarly => Number % 2 == 1;
}

internal sealed record RefundInput(int Number);

internal sealed record Refund(decimal Amount);

internal sealed record RefundWithNote(decimal Amount, string? Note = null);

internal sealed class Refunder(IChatClient model, [FromKeyedServices("cheap")] IChatClient cheap, IHttpClientFactory http, Build build)
    : IAgent<RefundInput, string>
{
    public async Task<string> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken)
    {
        var (ticket, change) = (new Ticket(input.Number), build.Change);
        List<ChatMessage> prompt = [new(ChatRole.User, $"{(change == Change.Prompt ? "Assess" : "Judge")} ticket #{ticket.Number}")];
        if (change == Change.OutsideCall)
        {
            // A caught refusal counts too.
            await Record.ExceptionAsync(() =>
                (ticket.Number % 3) switch
                {
                    0 => model.GetResponseAsync(prompt, cancellationToken: cancellationToken),
                    1 => cheap.GetResponseAsync(prompt, cancellationToken: cancellationToken),
                    _ => (Task)http.CreateClient("bank").GetAsync(new Uri("http://bank.test/"), cancellationToken),
                }
            );
        }

        await context.Ask(model, prompt);
        if (!ticket.WaitsEarly)
        {
            object refund =
                change == Change.OptionalMember ? new RefundWithNote(499.00m) : new Refund(change == Change.Amount ? 49.90m : 499.00m);
            await context.Effect("refund", EffectClass.Keyed, refund, (_, _) => build.Make("refund", ticket.Number));
            if (change != Change.RemovedCall)
                await context.Effect("notify", EffectClass.Keyed, input, (_, _) => build.Make("notify", ticket.Number));
        }

        await context.AskPersonAsync<bool>("close", new("Close the ticket?"), cancellationToken);
        return "closed";
    }
}

internal sealed class Bank(Build build) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        await build.Make("bank", 0);
        return new HttpResponseMessage();
    }
}

internal static class Refunds
{
    public static IServiceCollection AddRefunds(this IServiceCollection services, Build build) =>
        services
            .AddHttpClient("bank")
            .ConfigurePrimaryHttpMessageHandler(() => new Bank(build))
            .Services.AddSingleton(build)
            .AddKeyedSingleton<IChatClient>("cheap", (_, _) => build)
            .AddSingleton<IChatClient>(build)
            .AddModelPrice("judge", ModelPrice.FromUsd(input: 3, output: 15))
            .AddAgent<Refunder>("refunder", agent => Configure(agent, build, isStrict: true))
            .AddAgent<Refunder>("lenient", agent => Configure(agent, build, isStrict: false));

    private static void Configure(AgentOptions agent, Build build, bool isStrict) =>
        (agent.StrictReplay, agent.Concurrency, agent.Definition) = (isStrict, 100, build.Change == Change.Definition ? "second" : "first");
}
