using System.Text.Json;
using Microsoft.Extensions.AI;
using TicketTriage.Models;
using TicketTriage.Tickets;

namespace TicketTriage.Runaway;

/// <summary>Everything that the two agents have said so far.</summary>
public sealed record Conversation(Guid Id, IReadOnlyList<string> Messages);

public sealed record Clarification(string Question);

/// <summary>
/// Has a bug that is easy to write: it replies to each message with a question to the other agent type, and nothing ends the exchange. Each question is a
/// detached run, so the limits of a run tree do not apply.
/// </summary>
public sealed class ClarifyingAgent(ScriptedModel model, RunClient runs) : IAgent<Conversation, Clarification>
{
    public static AgentContract<Conversation, Clarification> Analyst { get; } = new("analyst");

    public static AgentContract<Conversation, Clarification> Verifier { get; } = new("verifier");

    public async Task<Clarification> ExecuteAsync(Conversation input, AgentContext context, CancellationToken cancellationToken)
    {
        var reply = await context.Ask<Clarification>(
            model,
            [
                new(ChatRole.System, $"You are the {context.AgentType}. If anything is unclear, ask your colleague."),
                new(ChatRole.User, JsonSerializer.Serialize(input.Messages)),
            ],
            options: new ChatOptions { MaxOutputTokens = 200 }
        );

        // The id derives from the round, so a replay joins the run instead of submitting another.
        var next = new SubmitOptions
        {
            RunId = RunIds.Of($"{input.Id}/{input.Messages.Count}"),
            Requester = context.AgentType,
            Detached = true,
        };
        var other = context.AgentType == Analyst.AgentType ? Verifier : Analyst;
        await runs.SubmitAsync(other, input with { Messages = [.. input.Messages, reply.Question] }, next, plan: null, cancellationToken);
        return reply;
    }

    /// <summary>The scripted model's reply.</summary>
    public static Clarification ByRules(IReadOnlyList<string> messages) =>
        new($"Before I go on: in message {messages.Count}, do you mean the order's total, or only the damaged item?");
}
