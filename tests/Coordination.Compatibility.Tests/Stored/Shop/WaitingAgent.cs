using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// Makes a read, an effect and a model call, waits as its input says, and makes a last effect. Stored journals replay against this code, so the calls, arguments
/// and prompts of an existing case must never change.
/// </summary>
internal sealed class WaitingAgent(CallLog log, Pace pace) : IAgent<WaitCase, WaitOutput>
{
    public async Task<WaitOutput> ExecuteAsync(WaitCase input, AgentContext context, CancellationToken cancellationToken)
    {
        using var model = new PlanningModel(log, input);
        context.Publish("before ");
        var prepared = context.Kept("prepared", "");
        if (prepared.Length == 0)
        {
            var quote = await context.Read("quote", input, _ => Task.FromResult(log.Add(input, "quote")));
            var reservation = await context.Effect(
                "reserve",
                EffectClass.Keyed,
                new { quote },
                (key, _) => Task.FromResult(log.Add(input, "reserve", key))
            );
            var plan = await context.Ask(
                model.AtBackend("provider"),
                [new(ChatRole.System, "Plan the delivery."), new(ChatRole.User, $"Größe 杯 {quote}")],
                new ChatOptions { ModelId = PlanningModel.Name }
            );
            prepared = $"{quote} {reservation} {plan.Text}";
            if (input.Variant == WaitCase.Checkpoint)
            {
                // A replay that lost the checkpoint would log this again, although the calls above are recorded.
                prepared += " " + log.Add(input, "checkpoint");
                await context.KeepAsync("prepared", prepared);
            }
        }
        var values = $"{prepared} {context.Now():O} {context.NewId()} {context.NextRandom():R} {context.EffectKey("label", "a", "b")}";
        log.Add(input, CallLog.Seen + "values", values);

        var wait = new Interruption(input, context, log, pace);
        var result =
            input.Variant == WaitCase.Loop
                ? await LoopAsync(input, context, model, wait, cancellationToken)
                : await wait.RunAsync(cancellationToken);

        await context.Effect(
            "confirm",
            EffectClass.Keyed,
            new { values, result },
            (key, _) => Task.FromResult(log.Add(input, "confirm", key))
        );
        context.Publish("after");
        return new WaitOutput(values, result, context.FencingToken);
    }

    private async Task<string> LoopAsync(
        WaitCase input,
        AgentContext context,
        IChatClient model,
        Interruption wait,
        CancellationToken cancellationToken
    )
    {
        var deposit = context.Tool(
            AIFunctionFactory.Create((string order) => log.Add(input, "deposit"), "deposit"),
            new EffectTool("deposit", EffectClass.Irreversible) { Scope = ["order"] }
        );
        var deliver = context.Tool(
            AIFunctionFactory.Create(
                (string order, CancellationToken token) =>
                {
                    log.Add(input, CallLog.Seen + "in-tool", $"{context.NewId()} {context.Now():O}");
                    return wait.RunAsync(token);
                },
                "deliver"
            ),
            new EffectTool("deliver", EffectClass.Idempotent) { Scope = ["order"], Timeout = TimeSpan.FromHours(1) }
        );
        var options = new ChatOptions
        {
            ModelId = PlanningModel.Name,
            Tools = [deposit, input.Cause == "approval" ? new ApprovalRequiredAIFunction(deliver) : deliver],
        };
        using var loop = context.ToolLoop(model);
        return (await loop.GetResponseAsync("Deliver the order.", options, cancellationToken)).Messages[^1].Text;
    }
}

/// <summary>The agent of the child run that a <see cref="WaitingAgent"/> awaits.</summary>
internal sealed class SleepingAgent(CallLog log) : IAgent<WaitCase, Receipt>
{
    public async Task<Receipt> ExecuteAsync(WaitCase input, AgentContext context, CancellationToken cancellationToken)
    {
        await context.Effect("child", EffectClass.Keyed, input, (key, _) => Task.FromResult(log.Add(input, "child", key)));
        await context.SleepAsync(WaitCase.Delay, cancellationToken);
        return new Receipt($"child of {input}");
    }
}
