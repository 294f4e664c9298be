using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Simulation;

/// <summary>An agent that takes its time, does one outside effect under its effect key, and fails as its input says. It honours its token.</summary>
internal sealed class SimulatedAgent(Node node) : ICompensatingAgent<JsonElement, JsonElement>
{
    public async Task<JsonElement> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken)
    {
        var (calls, pivots) = (input.GetProperty("calls").GetInt32(), input.GetProperty("pivots").GetBoolean());
        await Task.WhenAll(
            Enumerable.Range(0, calls).Select(number => context.CallAsync($"c{number}", Plans.Called(number, pivots), cancellationToken))
        );
        for (var ask = 0; ask < input.GetProperty("asks").GetInt32(); ask++)
        {
            using var model = new SimulatedModel(node, context.RunId);
            await context.Ask(model, [new(ChatRole.User, $"Question {ask}")], new() { MaxOutputTokens = SimulatedModel.Tokens });
        }

        await WorkAsync("do", input, context, cancellationToken);
        return input.GetProperty("fails").GetBoolean()
            ? throw new PermanentFailure("The input says so.")
            : JsonSerializer.SerializeToElement(context.StepId);
    }

    public Task CompensateAsync(JsonElement input, JsonElement output, AgentContext context, CancellationToken cancellationToken) =>
        WorkAsync("undo", input, context, cancellationToken);

    private async Task WorkAsync(string tool, JsonElement input, AgentContext context, CancellationToken cancellationToken)
    {
        var world = node.World;
        using var locks = world.Runs.Shared.Enter(node, context.RunId, context.StepId, input.GetProperty("locks").Deserialize<string[]>()!);
        var working = world.Runs.Begin(node, context.RunId, context.StepId, context.Attempt, tool);
        try
        {
            await Task.Delay(
                TimeSpan.FromMilliseconds(input.GetProperty("ms").GetInt32() * (0.5 + world.Dice.Fraction())),
                node.Time,
                cancellationToken
            );
            await node.Step("effect");
            if (world.Dice.Falls(world.Faults.Transient))
            {
                throw new TransientFailure("The target is busy.");
            }

            world.Runs.Effect(context.RunId, context.StepId, tool, context.EffectKey(tool));
            await node.Step("effect done");
        }
        finally
        {
            working.Dispose();
        }
    }
}
