using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Pays its own refund, then waits for one child run for each of <see cref="Children"/>.</summary>
internal sealed class ParentAgent(Bank bank) : IAgent<Refund, Receipt>
{
    /// <summary>When the data is made, the first has completed and the others are in the middle of their step.</summary>
    public static readonly Refund[] Children =
    [
        new("child-completed", "keyed", ""),
        new("child-begun", "keyed", "begun"),
        new("child-recorded", "final", "recorded"),
    ];

    private static readonly EffectTool Transfer = new("transfer", EffectClass.Irreversible) { Scope = ["order"] };

    public async Task<Receipt> ExecuteAsync(Refund input, AgentContext context, CancellationToken cancellationToken)
    {
        await context.Effect(
            Transfer,
            input,
            (_, _) =>
            {
                bank.Refund(input.Order, key: null);
                return Task.CompletedTask;
            }
        );
        var children = await Task.WhenAll(
            Children.Select(child =>
                context.CallAsync(
                    child.Order,
                    Plan.Named(child.Order)
                        .Step("pay", "refund", child, timeout: TimeSpan.FromHours(2))
                        .Within(TimeSpan.FromDays(1))
                        .Build(),
                    cancellationToken
                )
            )
        );
        return new Receipt(string.Join(' ', children.Select(child => child.Outputs["pay"].GetProperty("order").GetString())));
    }
}
