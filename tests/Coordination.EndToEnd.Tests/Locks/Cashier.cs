using System.Net;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Locks;

/// <summary>How a payment ends (<c>none</c>, <c>paid</c> or <c>unknown</c>), and what its step does next.</summary>
public sealed record Checkout(string Payment, string Then = "return");

internal sealed class Cashier : IAgent<Checkout, Checkout>
{
    private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { MostCostUsd = 2 };

    public async Task<Checkout> ExecuteAsync(Checkout input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Payment != "none")
        {
            var timeout = new HttpRequestException("No answer.", null, HttpStatusCode.GatewayTimeout);
            await context.Effect(Pay, input, (_, _) => input.Payment == "paid" ? Task.CompletedTask : Task.FromException(timeout));
        }
        switch (input.Then)
        {
            case "sleep":
                await context.SleepAsync(TimeSpan.FromHours(1), cancellationToken);
                break;
            case "ask":
                context.AskPerson<bool>("go", "Go on?", TimeSpan.FromMilliseconds(100));
                break;
            case "overspend":
                await context.Effect(Pay with { Name = "tip", MostCostUsd = 100 }, input, (_, _) => Task.CompletedTask);
                break;
            case "break":
                throw new TransientFailure("The printer is offline.");
            case "decline":
                throw new PermanentFailure("The bank declined the card.");
        }
        return input;
    }
}
