using Claims.Contracts;
using Microsoft.Extensions.AI;

namespace Claims.Assessment;

/// <summary>Answers one message of a customer. The conversation keeps what a completed turn adds to the history.</summary>
public sealed class ChatAgent(IChatClient model, ChatPrompt prompt) : IAgent<Line, Line>
{
    private static readonly EffectTool Refund = new("refund", EffectClass.Idempotent) { Scope = ["cents"] };

    private static readonly ToolApproval AboveFiftyDollars = new((long cents) => cents > 5_000)
    {
        Assignee = "adjusters",
        Default = (TimeSpan.FromDays(2), false),
    };

    public async Task<Line> ExecuteAsync(Line line, AgentContext context, CancellationToken cancellationToken)
    {
        context.Conversation.IncludeInterrupted<Line>(earlier => earlier.Text);
        var history = context.Conversation.History;
        history.Add(new(ChatRole.User, line.Text));
        var terms = context.ReadTool(FindTerms, "terms", "Finds the terms of the insurance for a kind of damage.");
        var refund = context.Tool(AIFunctionFactory.Create(RefundAsync, "refund", "Refunds a premium."), Refund, AboveFiftyDollars);
        var options = new ChatOptions { Instructions = prompt.Text, Tools = [terms, refund] };

        List<ChatResponseUpdate> parts = [];
        await foreach (var part in context.ToolLoop(model).GetStreamingResponseAsync(history, options, cancellationToken))
        {
            context.Publish(part.Text);
            parts.Add(part);
        }

        history.AddMessages(parts);
        return new(string.Concat(parts.Select(part => part.Text)));

        // The payments team pays, in a child run. A real agent first checks what the customer has paid.
        async Task<string> RefundAsync(long cents, CancellationToken token)
        {
            if (cents <= 0)
                throw new PermanentFailure("The amount must be positive.");

            var payout = new Payout($"chat-{context.RunId}", context.Conversation.Key, cents);
            await context.CallAsync($"refund:{cents}", Agents.Payer, payout, token);
            return "Your refund is on its way.";
        }
    }

    /// <summary>Stands in for a search in the insurer's documents.</summary>
    private static string FindTerms(string damage) =>
        damage.Contains("window", StringComparison.OrdinalIgnoreCase) ? "Broken windows are covered."
        : damage.Contains("lock", StringComparison.OrdinalIgnoreCase) ? "Locks are covered after a burglary."
        : "Please send us the bill. An adjuster decides on claims above $500.";
}
