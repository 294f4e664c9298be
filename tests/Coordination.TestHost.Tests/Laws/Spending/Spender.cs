using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>What a spender does, in this order.</summary>
/// <param name="Account">Whom the provider bills.</param>
/// <param name="Calls">The number of its own calls, which follow its sleep.</param>
internal sealed record Errand(string Account, int Calls = 1)
{
    public int SleepsDays { get; init; }

    /// <summary>A child run that it awaits, of the other agent type.</summary>
    public Errand? Child { get; init; }

    /// <summary>A detached run that it starts, of the other agent type.</summary>
    public Errand? Detached { get; init; }

    /// <summary>The fairness key that the parent names when it starts this as a detached run.</summary>
    public string? Key { get; init; }

    /// <summary>The limit of a budget that the parent gives this run.</summary>
    public decimal? OwnUsd { get; init; }

    /// <summary>Whether it starts itself again as a detached run, for ever.</summary>
    public bool Loops { get; init; }
}

internal sealed class Spender(MeteredModel model, RunClient runs) : IAgent<Errand, int>
{
    public static readonly AgentContract<Errand, int> First = new("spender-a");
    private static readonly AgentContract<Errand, int> Second = new("spender-b");
    private static readonly ChatOptions Options = new() { ModelId = MeteredModel.Name, MaxOutputTokens = MeteredModel.OutputTokens };

    public static string[] Types => ["spender-a", "spender-b"];

    public static void AddTo(IServiceCollection services, MeteredModel model) =>
        services
            .AddSingleton(model)
            .AddModelPrice(MeteredModel.Name, ModelPrice.FromUsd(input: 0, output: 10_000))
            .AddAgent<Spender>(First)
            .AddAgent<Spender>(Second);

    public static PlanBuilder PlanOf(Errand errand, string agentType = "spender-a")
    {
        var plan = Plan.Named("errand").Step("spend", agentType, errand);
        return errand.OwnUsd is { } usd ? plan.Budget(usd) : plan;
    }

    public async Task<int> ExecuteAsync(Errand errand, AgentContext context, CancellationToken cancellationToken)
    {
        if (errand.SleepsDays > 0)
            await context.SleepAsync(TimeSpan.FromDays(errand.SleepsDays), cancellationToken);
        for (var call = 0; call < errand.Calls; call++)
            await context.Ask(model, [new(ChatRole.User, $"{errand.Account} {call}")], Options);
        var other = Types.First(type => type != context.AgentType);
        if (errand.Child is { } child)
            await context.CallAsync("child", PlanOf(child, other), cancellationToken);
        if ((errand.Loops ? errand : errand.Detached) is { } next)
        {
            var options = new SubmitOptions { Detached = true, FairnessKey = next.Key };
            await context.Effect(
                "submit",
                EffectClass.Idempotent,
                next,
                (_, token) => runs.SubmitAsync(PlanOf(next, other), options, token)
            );
        }

        return errand.Calls;
    }
}
