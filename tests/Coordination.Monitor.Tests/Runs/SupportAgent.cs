using System.Text.Json;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

/// <summary>A ticket for <see cref="SupportAgent"/>. With levels, it is passed down through that many child runs.</summary>
internal sealed record Ticket(string Text, int Levels = 0);

/// <summary>Talks to the scripted provider through a real SDK. A ticket that mentions a refund takes 19 model calls, any other takes one.</summary>
internal sealed class SupportAgent(IChatClient model) : IAgent<Ticket, Ticket>
{
    public const string Instructions = "You answer support tickets.";
    public const string Answer = "I have refunded order 17.";
    public const string Reasoning = "Order 17 was charged twice.";

    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Scope = ["order"] };

    /// <summary>Registers the agent as <c>support</c>, which keeps prompts, and as <c>discreet</c>, which does not.</summary>
    public static void AddTo(IServiceCollection services, IChatClient model)
    {
        services.AddSingleton(model);
        services.AddAgent<SupportAgent>("support", agent => agent.KeepPrompts = true);
        services.AddAgent<SupportAgent>("discreet");
    }

    public static Reply Script(ModelRequest request) =>
        (request.UserTexts.Any(text => text.Contains("refund", StringComparison.Ordinal)), request.AssistantTurns + 1) switch
        {
            (false, _) => Reply.Truncated("Dear customer, we"),
            (_, <= 17 and var order) => Reply.ToolCall("find", $$"""{"order":{{order}}}"""),
            (_, 18) => Reply.Of([
                .. request.Format == WireFormat.Anthropic ? [new ReasoningItem(Reasoning)] : Array.Empty<ReplyItem>(),
                new ToolCallItem("refund", """{"order":17,"cents":"4990"}"""),
            ]),
            _ => Reply.Text(Answer),
        };

    public async Task<Ticket> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Levels > 0)
        {
            var plan = Plan.Named("escalation").Step("one", "support", input with { Levels = input.Levels - 1 });
            await context.CallAsync($"level-{input.Levels}", plan, cancellationToken);
        }
        await context.Effect("log", EffectClass.Keyed, new { opened = true }, (_, _) => Task.FromResult("logged"));
        var find = context.ReadTool((int order) => JsonSerializer.SerializeToElement(new { state = $"<shipped {order}>" }), "find");
        var refund = context.Tool(AIFunctionFactory.Create((int order, int cents) => $"paid {cents} for {order}", "refund"), Refund);
        var options = new ChatOptions
        {
            Instructions = Instructions,
            Tools = [find, refund],
            MaxOutputTokens = 4_000,
        };
        using var loop = context.ToolLoop(model, new ModelPrice(3_000_000, 15_000_000));
        return new Ticket((await loop.GetResponseAsync(input.Text, options, cancellationToken)).Text);
    }
}
