using Claims.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Claims.Assessment;

/// <summary>Answers one message of a customer. The conversation keeps what a completed turn adds to the history.</summary>
public sealed class ChatAgent(IChatClient model, ChatPrompt prompt) : IAgent<Line, Line>
{
    public async Task<Line> ExecuteAsync(Line line, AgentContext context, CancellationToken cancellationToken)
    {
        var history = context.Conversation.History;
        history.Add(new(ChatRole.User, line.Text));
        var terms = context.ReadTool(FindTerms, "terms", "Finds the terms of the insurance for a kind of damage.");
        var options = new ChatOptions { Instructions = prompt.Text, Tools = [terms] };

        List<ChatResponseUpdate> parts = [];
        await foreach (var part in context.ToolLoop(model).GetStreamingResponseAsync(history, options, cancellationToken))
        {
            context.Publish(part.Text);
            parts.Add(part);
        }

        history.AddMessages(parts);
        return new(string.Concat(parts.Select(part => part.Text)));
    }

    /// <summary>Stands in for a search in the insurer's documents.</summary>
    private static string FindTerms(string damage) =>
        damage.Contains("window", StringComparison.OrdinalIgnoreCase) ? "Broken windows are covered."
        : damage.Contains("lock", StringComparison.OrdinalIgnoreCase) ? "Locks are covered after a burglary."
        : "Please send us the bill. An adjuster decides on claims above $500.";
}
