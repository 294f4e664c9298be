using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Batches;

public sealed record Errand(string Text, int Effects = 0, int FailedAttempts = 0, bool IsRefused = false);

public sealed record Receipt(string Text);

/// <summary>Does at once what its input says.</summary>
internal sealed class Courier : ICompensatingAgent<Errand, Receipt>
{
    public const string Type = "courier";

    private static readonly EffectTool Deliver = new("deliver", EffectClass.Idempotent) { Scope = ["parcel"] };

    public static RunPlan Chain(int steps, string name = "chain")
    {
        var plan = Plan.Named(name);
        for (var step = 1; step <= steps; step++)
            plan.Step($"s{step}", Type, new Errand(new string('x', 300)), after: step == 1 ? [] : [$"s{step - 1}"]);
        return plan.Build();
    }

    public async Task<Receipt> ExecuteAsync(Errand input, AgentContext context, CancellationToken cancellationToken)
    {
        for (var parcel = 0; parcel < input.Effects; parcel++)
            await context.Effect(Deliver, new { parcel }, (_, _) => Task.FromResult("delivered"));
        if (context.Attempt <= input.FailedAttempts)
            throw new TransientFailure("Nobody is at home.");
        return input.IsRefused ? throw new PermanentFailure("The address does not exist.") : new Receipt(input.Text);
    }

    public Task CompensateAsync(Errand input, Receipt output, AgentContext context, CancellationToken cancellationToken) =>
        Task.CompletedTask;
}
